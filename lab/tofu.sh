#!/usr/bin/env bash
# tofu.sh VERSION OUTPUT: installs OpenTofu. Without micromamba it is compiled, which takes up to ten minutes.
set -euo pipefail
version=$1 output=$2
lab=$(cd "$(dirname "$0")" && pwd)
. "$lab/install.sh"

mkdir -p "$(dirname "$output")"
cd "$(dirname "$output")"
conda_install "$PWD/conda" --no-deps "opentofu=$version" && ln -s conda/bin/tofu "$output" && exit

. "$lab/images/go.sh"
go_build github.com/opentofu/opentofu "v$version" ./cmd/tofu tofu.part "-X github.com/opentofu/opentofu/version.dev=no"
mv tofu.part "$(basename "$output")" # so that an interrupted build leaves no incomplete program
