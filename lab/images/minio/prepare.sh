set -euo pipefail
. "$LAB_IMAGES/../install.sh"
mkdir -p bin

if conda_install "$PWD/conda" --no-deps "minio-server=$CONDA_VERSION"; then
  cp conda/bin/minio "bin/$PROGRAM"
  rm -rf conda
  exit
fi

