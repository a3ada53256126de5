# A slim Debian root file system that every image but etcd's starts from, so that a VM pulls it once.
set -euo pipefail

root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT

# The host's own mirror, if the host is Debian.
mirror=$(apt-get indextargets --format '$(LABEL)|$(COMPONENT)|$(REPO_URI)' 2>/dev/null |
  awk -F'|' '!found && $1 == "Debian" && $2 == "main" && $3 ~ /^http/ { found = 1; print $3 }')
wanted=(--variant=minbase --include=ca-certificates,curl,tini "$DEBIAN_SUITE" "$root")

# mmdebstrap is several times as fast, but needs a recent Debian keyring, which Ubuntu may lack.
if ! mmdebstrap --quiet --dpkgopt=force-unsafe-io "${wanted[@]}" "${mirror:-http://deb.debian.org/debian}"; then
  rm -rf --one-file-system "$root"
  debootstrap "${wanted[@]}" ${mirror:+"$mirror"} >/dev/null
fi
chmod 0755 "$root"
echo "deb ${mirror:-http://deb.debian.org/debian} $DEBIAN_SUITE main" >"$root/etc/apt/sources.list"
echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/no-fsync"

# What apt needs to know about this network (proxies, clocks) holds inside the images too.
{ apt-config dump | grep -E '^Acquire::(http|https|Check)' || true; } >"$root/etc/apt/apt.conf.d/90host"

# As in the official images of Debian, apt keeps nothing of what it fetched: that would be 77 MB in each layer with packages.
cat >"$root/etc/apt/apt.conf.d/docker-clean" <<'END'
Acquire::Languages "none";
Dir::Cache::pkgcache "";
Dir::Cache::srcpkgcache "";
DPkg::Post-Invoke { "rm -f /var/cache/apt/archives/*.deb"; };
END

rm -rf "$root"/usr/share/{doc,man,info,locale,lintian} "$root"/var/cache/apt/* "$root"/var/lib/apt/lists/* "$root"/var/log/*
tar -C "$root" -c . >rootfs.tar
