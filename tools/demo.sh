#!/usr/bin/env bash
# From a fresh clone to a cluster: installs what is missing, starts the lab, and deploys the example.
# Standard output is the progress. Everything else only goes to the log.
set -euo pipefail
cd "$(dirname "$0")/.."
export PATH=$PWD/.cache/tools/bin:$PATH # programs that bootstrap.sh has downloaded
log=.cache/demo.log
mkdir -p .cache && : >$log
echo "The full log is in $log"
{ bash lab/bootstrap.sh --images && node_modules/.bin/tsx tools/demo.ts; } 2>>$log | tee -a $log && exit
printf '\nThe demo failed. The end of %s:\n\n' $log >&2
tail -n 25 $log >&2
exit 1
