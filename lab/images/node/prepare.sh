set -euo pipefail
. "$LAB_IMAGES/../install.sh"
mkdir node
conda_install "$PWD/conda" "nodejs=$NODE_VERSION" || exit 0 # the Dockerfile then installs Debian's
mkdir node/bin node/lib
cp conda/bin/node node/bin/
ldd conda/bin/node | awk -v own="$PWD/conda/" 'index($3, own) == 1 { print $3 }' | xargs -I{} cp -L {} node/lib/
rm -rf conda
