import { withoutPort } from "../../cluster/host";
import { IDENTITY_FILE, MOUNT_FOLDER } from "../../cluster/paths";
import { quote } from "../machine";
import { DATA_ROOT_MARKER, PLACES_FILE } from "../places";

export interface Probe {
  readonly dataRoot: string;
  readonly mountPoints: readonly string[];
  readonly dataDirs: readonly string[];
  readonly ports: readonly number[];
  /** "host:port" to try to reach. */
  readonly targets: readonly string[];
  /** Seconds to keep trying a target that doesn't answer. */
  readonly targetSeconds: number;
  /** Names to resolve. */
  readonly names: readonly string[];
}

/**
 * The script that collects all facts. It prints tab-separated lines that start with a key. The clock comes first: the time at which its line
 * arrives says when the clock was read. Targets are tried in the background.
 */
export function preflightScript(p: Probe): string {
  const targets = p.targets.map((t) => `probe ${quote(withoutPort(t))} ${quote(portOf(t))} ${quote(t)} &`);
  return [
    `printf 'clock\\t%s\\n' "$(date +%s.%N)"`,
    `ports=${quote(` ${p.ports.join(" ")} `)}`,
    `target_seconds=${p.targetSeconds}`,
    FUNCTIONS,
    DISKS,
    ...targets,
    MACHINE,
    DOCKER,
    `disk data ${quote(p.dataRoot)}`,
    `data_root ${quote(p.dataRoot)}`,
    ...p.mountPoints.map((mount) => `mount_point ${quote(mount)}`),
    ...p.dataDirs.map((dir) => `data_dir ${quote(dir)}`),
    `disk docker "\${docker_root:-/var/lib/docker}"`,
    LISTENERS,
    ...p.names.map((name) => `resolve ${quote(name)}`),
    `[ ! -r ${IDENTITY_FILE} ] || fact identity "$(base64 ${IDENTITY_FILE} | tr -d '\\n')"`,
    `wait`,
    `fact end yes`,
  ].join("\n");
}

function portOf(target: string): string {
  return target.slice(target.lastIndexOf(":") + 1);
}

const FUNCTIONS = `
has() { command -v "$1" >/dev/null 2>&1; }
fact() { # KEY VALUE... in one write, so that lines of background jobs don't mix
  line=$1
  shift
  for value; do line="$line\t$value"; done
  printf '%s\\n' "$line"
}

resolve() { # NAME
  fact name "$1" "$(getent ahosts "$1" 2>/dev/null | awk '{ print $1 }' | sort -u | tr '\\n' ' ')"
}

probe() { # HOST PORT LABEL
  has bash && has timeout || { fact reach "$3" unknown; return; }
  until=$(($(date +%s) + target_seconds))
  while :; do
    said=$(timeout 3 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>&1)
    case "$?:$said" in
      0:*) result=open ;;
      *refused*) result=refused ;;
      124:*) result=timeout ;;
      *) result=unreachable ;;
    esac
    case $result in open | refused) break ;; esac
    [ "$(date +%s)" -lt "$until" ] || break
    sleep 1
  done
  fact reach "$3" "$result"
}
`;

const MACHINE = `
fact hostname "$(uname -n)"
fact machine_id "$(cat /etc/machine-id 2>/dev/null)"
(ID= VERSION_ID= PRETTY_NAME=; [ ! -r /etc/os-release ] || . /etc/os-release
fact os "$(uname -s)" "$ID" "$VERSION_ID" "$PRETTY_NAME")
fact arch "$(uname -m)"
fact kernel "$(uname -r)"
fact cpus "$(nproc 2>/dev/null || grep -c ^processor /proc/cpuinfo)"
fact cpu_flags "$(sed -n -e '/^flags/{s/.*: //p;q' -e '}' -e '/^Features/{s/.*: //p;q' -e '}' /proc/cpuinfo)"
fact memory "$(sed -n 's/^MemTotal: *\\([0-9]*\\) kB/\\1/p' /proc/meminfo)"
fact addresses "$(ip -o addr 2>/dev/null | awk '{ sub("/.*", "", $4); print $4 }' | tr '\\n' ' ')"
case $(cat /sys/fs/selinux/enforce 2>/dev/null) in
  1) fact selinux enforcing ;;
  0) fact selinux permissive ;;
  *) fact selinux disabled ;;
esac
! has timedatectl || fact clock_synchronised "$(timeout 3 timedatectl show -p NTPSynchronized --value 2>/dev/null)"
`;

/** A process in a container has the container's id in its cgroup path. */
const LISTENERS = `
if has ss; then
  fact listeners known
  ss -ltnp | while read -r _ _ _ local _ process; do
    case $ports in *" \${local##*:} "*) ;; *) continue ;; esac
    pid=\${process#*pid=}
    pid=\${pid%%,*}
    fact listen "$local" "$process" "$(sed -n 's/.*\\([0-9a-f]\\{64\\}\\).*/\\1/p' "/proc/$pid/cgroup" 2>/dev/null | head -n 1)"
  done
fi
`;

/**
 * Facts of the Docker engine. Podman may have taken docker's name (podman-docker) or its socket (podman.socket). Credentials in the URL of a
 * proxy stay on the VM.
 */
const DOCKER = `
containerd_root() { # With containerd's image store, images are in the root of the host's containerd, whatever data-root is.
  case $(docker info --format '{{.DriverStatus}}' 2>/dev/null) in *io.containerd.snapshotter*) ;; *) return ;; esac
  root=$(containerd config dump 2>/dev/null | sed -n 's/^root = .\\(.*\\).$/\\1/p')
  [ ! -d "\${root:=/var/lib/containerd}" ] || docker_root=$root
}
docker_root=
docker_config=\${DOCKER_CONFIG:-$HOME/.docker}/config.json
if ! has docker; then
  fact docker missing "$(has podman && echo podman)"
elif docker --version 2>&1 | grep -qi podman; then
  fact docker podman
elif version=$(timeout 15 docker version --format '{{.Server.Version}} {{range .Server.Components}}{{.Name}} {{end}}' 2>/dev/null) && [ -n "$version" ]; then
  case $version in
    *[Pp]odman*) fact docker podman ;;
    *)
      info=$(docker info --format '{{.Driver}}\t{{.DockerRootDir}}\t{{.SecurityOptions}}\t{{.CgroupVersion}}\t{{.HTTPProxy}}\t{{.HTTPSProxy}}\t{{.NoProxy}}\t{{.LiveRestoreEnabled}}' 2>/dev/null | sed 's|://[^[:space:]]*@|://|g')
      docker_root=$(printf '%s' "$info" | cut -f 2)
      containerd_root
      fact docker running "\${version%% *}" "$info"
      docker ps --no-trunc --format 'container\t{{.ID}}\t{{.Names}}\t{{.Label "com.docker.compose.project"}}' ;;
  esac
else
  fact docker stopped
fi
if grep -qs '"https*Proxy"' "$docker_config"; then
  fact container_proxy "$(tr -d '\\n' < "$docker_config" | sed -n 's/.*"noProxy" *: *"\\([^"]*\\)".*/\\1/p')"
fi
`;

/** Functions for disks and directories. */
const DISKS = `
disk() { # NAME DIRECTORY
  dir=$2
  while [ ! -d "$dir" ]; do dir=$(dirname "$dir"); done
  df -PTk "$dir" 2>/dev/null | tail -n 1 | while read -r device type total _ free _ mount; do
    block=/sys/dev/block/$(mountpoint -d "$mount" 2>/dev/null)
    rotational=$(cat "$block/queue/rotational" 2>/dev/null || cat "$block/../queue/rotational" 2>/dev/null)
    fact "disk.$1" "$dir" "$device" "$mount" "$type" "$total" "$free" "$rotational"
  done
}

holds_files() { [ -n "$(find "$1" ! -type d 2>/dev/null | head -n 1)" ]; } # DIRECTORY
yes_if() { if "$@"; then echo yes; else echo no; fi; } # COMMAND...

data_root() { # DIRECTORY
  if [ -e "$1/${DATA_ROOT_MARKER}" ]; then fact data_root own
  elif holds_files "$1"; then fact data_root foreign
  else fact data_root empty
  fi
}

mount_state() { # DIRECTORY
  if [ ! -e "$1" ]; then echo missing
  elif [ ! -d "$1" ]; then echo file
  elif ! mountpoint -q "$1"; then echo plain
  elif [ "$(stat -c %d "$1")" = "$(stat -c %d /)" ]; then echo root
  else echo mounted
  fi
}

mount_point() { # DIRECTORY
  fact mount "$1" "$(mount_state "$1")" "$(stat -c %d "$1" 2>/dev/null)" "$(yes_if test -w "$1")" \\
    "$(yes_if holds_files "$1/${MOUNT_FOLDER}")" "$(cat "$1/${DATA_ROOT_MARKER}" 2>/dev/null | head -n 1)"
  disk "mount:$1" "$1"
}

data_dir_state() { # DIRECTORY
  if [ -d "$1" ]; then
    if mountpoint -q "$1"; then echo mount; else echo directory; fi
  elif [ -e "$1" ]; then echo file
  elif [ -d "$(dirname "$1")" ]; then echo absent
  else echo orphan
  fi
}

data_dir() { # DIRECTORY
  content=empty
  ! holds_files "$1" || content=foreign
  ! grep -qsxF -e "dir $1" ${PLACES_FILE} || content=own
  existing=$1
  [ -e "$existing" ] || existing=$(dirname "$1")
  fact data_dir "$1" "$(data_dir_state "$1")" "$(yes_if test -w "$existing")" "$content"
  disk "data_dir:$1" "$1"
}
`;
