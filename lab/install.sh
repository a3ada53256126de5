# Sourced by the lab's scripts: how they get programs that the machine lacks.

tools=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)/.cache/tools
export PATH=$tools/bin:$PATH

have() { command -v "$1" >/dev/null 2>&1; }

# at_least WANTED ACTUAL: compares dotted versions.
at_least() { [ "$(printf '%s\n%s\n' "$1" "$2" | sort -V | head -1)" = "$1" ]; }

# apt_install PACKAGE...
apt_install() {
  [ $# -gt 0 ] || return 0
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends -o DPkg::Lock::Timeout=300 "$@" >&2
}

# conda_install PREFIX [OPTION...] PACKAGE=VERSION: fails without micromamba, and then the caller has a slower way.
conda_install() {
  have micromamba && micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$@" >&2
}

# link_tool FILE: puts it on the PATH.
link_tool() { mkdir -p "$tools/bin" && ln -sf "$1" "$tools/bin/" && hash -r; }

need_go() {
  have go && at_least 1.25 "$(go env GOVERSION 2>/dev/null | sed 's/^go//')" && return
  if conda_install "$tools/go" go-nocgo=1.26.3; then link_tool "$tools/go/bin/go"; else debian_go; fi
}

# Debian's stable releases have an older Go than etcd needs. This unpacks the one of testing, and leaves the machine's apt alone.
debian_go() {
  local root=$tools/debian-go keys=/usr/share/keyrings/debian-archive-keyring.gpg compiler
  local apt=(-qq -o "Dir::Etc::SourceList=$root/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$root/lists"
    -o "Dir::Cache=$root" -o APT::Sandbox::User=root)
  [ -e $keys ] || apt_install debian-archive-keyring
  rm -rf "$root" && mkdir -p "$root/lists/partial"
  echo "deb [signed-by=$keys] http://deb.debian.org/debian forky main" >"$root/sources.list"
  apt-get "${apt[@]}" update
  compiler=$(apt-cache "${apt[@]}" depends golang-go | grep -oE 'golang-1\.[0-9]+' | sort -V | tail -1)
  (cd "$root" && apt-get "${apt[@]}" download "$compiler-go" "$compiler-src" && for deb in *.deb; do dpkg -x "$deb" .; done)
  link_tool "$root"/usr/lib/go-*/bin/go
}
