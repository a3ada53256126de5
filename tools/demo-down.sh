#!/usr/bin/env bash
# Removes the VMs of `npm run demo`, and their Terraform state. Images stay cached.
set -euo pipefail
cd "$(dirname "$0")/.."
bash lab/run.sh down --name demo
rm -rf examples/{three-peers,woodpecker}/{cdktf.out,terraform.*.tfstate*} .cache/lab/demo/inventory.json
echo "the demo was removed; images and build caches stay for the next run (delete .cache/ and dist/ to remove them, too)"
