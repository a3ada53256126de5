set -euo pipefail
. "$LAB_IMAGES/../install.sh"
mkdir -p bin

if conda_install "$PWD/conda" --no-deps "minio-server=$CONDA_VERSION"; then
  cp conda/bin/minio "bin/$PROGRAM"
  rm -rf conda
  exit
fi

. "$LAB_IMAGES/go.sh"

# MinIO's nodes compare their release tags, so the tag is stamped as the project's own build does it.
constants=github.com/minio/minio/cmd
time=$(sed -E 's/^RELEASE\.(.*T..)-(..)-/\1:\2:/' <<<"$RELEASE")
commit=${MINIO_VERSION##*-}

go_build github.com/minio/minio "$MINIO_VERSION" . "bin/$PROGRAM" \
  "-X $constants.ReleaseTag=$RELEASE -X $constants.Version=$time -X $constants.CommitID=$commit -X $constants.ShortCommitID=$commit"
