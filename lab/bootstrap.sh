#!/usr/bin/env bash
# Prepares a Debian or Ubuntu machine for the lab, and installs only what is missing. The lab needs root and Docker.
#   --tests     also installs what only tests need
#   --images    also builds the images
set -euo pipefail
cd "$(dirname "$0")/.."
. lab/install.sh

cache=$PWD/.cache
options=" $* "
wants() { [[ $options == *" $1 "* ]]; }

# Prints the elapsed time before each stage, so that you can see a slow one while it runs.
say() { printf '[bootstrap %4d s] %s\n' "$SECONDS" "$*"; }

# no_lab REASON
no_lab() {
  echo "the lab can't start: $1" >&2
  exit 1
}

install_packages() {
  local missing=() pair
  local wanted=(dockerd:docker.io iptables:iptables nft:nftables ip:iproute2 debootstrap:debootstrap ssh-keygen:openssh-client
    mmdebstrap:mmdebstrap xz:xz-utils curl:curl pgrep:procps pip:python3-pip losetup:mount mkfs.ext4:e2fsprogs)
  ! wants --tests || wanted+=(chromium:chromium age:age puttygen:putty-tools tcsh:tcsh fish:fish)
  for pair in "${wanted[@]}"; do have "${pair%:*}" || missing+=("${pair#*:}"); done
  ! wants --tests || python3 -c 'import ensurepip' 2>/dev/null || missing+=(python3-venv)
  [ -e /etc/ssl/certs/ca-certificates.crt ] || missing+=(ca-certificates)
  [ ${#missing[@]} -eq 0 ] || say "apt: ${missing[*]}"
  apt_install "${missing[@]}"
  # Debian 13 has the command in a package of its own.
  have docker || apt_install docker-cli
}

install_terraform() {
  have terraform && return
  say "Terraform"
  conda_install "$tools/terraform" terraform=1.11.2 && link_tool "$tools/terraform/bin/terraform" && return
  say "without micromamba, Terraform is compiled (some minutes)"
  bash lab/terraform.sh 1.11.4 "$tools/bin/terraform"
}

start_docker() {
  docker info >/dev/null 2>&1 && return
  say "Docker engine"
  mkdir -p "$cache/lab"
  pgrep -x dockerd >/dev/null || rm -f /var/run/docker.pid # left by a machine that lost power; the pid may be another's now
  setsid dockerd >"$cache/lab/dockerd.log" 2>&1 </dev/null &
  echo $! >"$cache/lab/dockerd.pid"
  for _ in $(seq 150); do
    docker info >/dev/null 2>&1 && return
    sleep 0.2
  done
  no_lab "timed out after 30 s waiting for the Docker engine; see .cache/lab/dockerd.log"
}

install_node_modules() {
  node tools/install.js
  # The only install script that is needed: cdktf runs Terraform in a pseudo-terminal.
  local pty=@cdktf/node-pty-prebuilt-multiarch
  node --require $pty --eval '' 2>/dev/null || npm rebuild --loglevel=error $pty >&2
  node_modules/.bin/tsx tools/build.ts >&2
  say "npm packages and dist/ are ready"
}

# With a tsx of its own, because node_modules may be incomplete.
build_images() {
  local tsx=$tools/tsx/node_modules/.bin/tsx
  [ -x "$tsx" ] || npm install --silent --ignore-scripts --prefix "$tools/tsx" "tsx@$(node -p 'require("./package.json").devDependencies.tsx')"
  say "images"
  "$tsx" lab/prebuild.ts "$@" 2>&1
}

[ "$(id -u)" = 0 ] || no_lab "it needs root, to install packages and to run VMs as containers"
install_node_modules &
node_modules=$!
trap 'wait $node_modules' EXIT
install_packages
start_docker
install_terraform
! wants --images || build_images "$@"
trap - EXIT
wait $node_modules
say "machine ready"
