#!/usr/bin/env bash
# Works in a fresh clone: installs what is missing, and then runs the tests. Only plain `npm test` goes on without the lab.
set -euo pipefail
cd "$(dirname "$0")/.."
if [ $# -eq 0 ]; then bash lab/bootstrap.sh --tests --optional; else bash lab/bootstrap.sh --tests; fi
export PATH=$PWD/.cache/tools/bin:$PATH # programs that bootstrap.sh has downloaded
exec node_modules/.bin/tsx tools/test.ts "$@"
