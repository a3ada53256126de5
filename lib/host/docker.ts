import { PROXY_SCRIPT, proxyInput, type ProxyOptions, withoutSecrets } from "./docker-proxy";
import { HostError } from "./errors";
import type { CheckOptions, Machine } from "./machine";
import { isRecentEnough, missing, notInstallable, PODMAN, tooOld } from "./preflight/assess-docker";
import type { HostFacts } from "./preflight/facts";

export interface DockerOptions {
  /** Install Docker if it is missing: docker-ce if the VM's repositories have it, otherwise the distribution's package. */
  readonly install: boolean;
  /** Proxy for installing Docker, and for the installed engine. An engine that was there before is never changed. @default - none */
  readonly proxy?: ProxyOptions;
  /** Facts of a preflight. They spare a round trip if Docker runs. */
  readonly facts?: Pick<HostFacts, "docker">;
}

/** Packages over a slow mirror, and the lock of a first-boot upgrade. */
const INSTALL_MS = 15 * 60_000;

/** Exit codes by which the script says what is wrong. */
const MISSING = 10;
const IS_PODMAN = 11;
const NO_PACKAGE = 12;

/**
 * Makes sure that a Docker engine runs and is new enough, in at most one round trip. Starts a stopped engine, and installs a missing one if
 * that is allowed. Returns the engine's version. Throws a HostError of kind "docker".
 */
export async function ensureDocker(host: Machine, o: DockerOptions): Promise<string> {
  const known = o.facts?.docker;
  const version = known?.state === "running" && known.version ? known.version : await start(host, o);
  if (isRecentEnough(version)) return version;
  throw dockerError(host, tooOld(version));
}

async function start(host: Machine, { install, proxy }: DockerOptions): Promise<string> {
  const o: CheckOptions = {
    what: install ? "install and start Docker" : "start Docker",
    deadlineMs: INSTALL_MS,
    kind: "docker",
    fix: "See journalctl -u docker on the host, or install Docker Engine yourself",
  };
  const script = `install=${install ? "yes" : "no"}\n${PROXY_SCRIPT}${LIVE_RESTORE}${ENSURE_SCRIPT}`;
  const result = withoutSecrets(await host.run(script, { ...o, input: proxyInput(proxy) }), proxy?.url);
  const system = result.stdout.trim();
  if (result.code === MISSING) throw dockerError(host, missing(system));
  if (result.code === IS_PODMAN) throw dockerError(host, PODMAN);
  if (result.code === NO_PACKAGE) throw dockerError(host, notInstallable(system));
  return host.mustSucceed(result, o).stdout.trim();
}

function dockerError(host: Machine, [what, why, fix]: [string, string, string]): HostError {
  return new HostError("docker", host.target, { what, why, fix });
}

/** Settings of the Docker engine. */
const SETTINGS = "/etc/docker/daemon.json";

/**
 * For an engine that is about to be installed: its containers keep running while it restarts, e.g. for an unattended upgrade. Settings that
 * are there already stay. An engine that was there before is never changed.
 */
const LIVE_RESTORE = `
live_restore() {
  mkdir -p ${SETTINGS.slice(0, SETTINGS.lastIndexOf("/"))} || return
  if ! grep -qs '"' ${SETTINGS}; then echo '{ "live-restore": true }' > ${SETTINGS}
  elif ! grep -q '"live-restore"' ${SETTINGS}; then sed -i '0,/{/s//{\\n  "live-restore": true,/' ${SETTINGS}
  fi
}
`;

/**
 * docker-ce comes from Docker's own repository, if the VM has that one. RHEL and its relatives have nothing else: their package docker is
 * Podman. The package is docker on Amazon Linux, and moby-engine on Fedora. A VM often upgrades itself at its first boot, so the script waits
 * for apt's lock. Debian 13's docker.io only recommends the CLI, certificates and AppArmor's parser. Minimal RHEL 10 lacks a kernel module
 * that the engine needs (docker/docker-ce-packaging#1340). The script prints the version to standard output, and everything else to standard error.
 */
const ENSURE_SCRIPT = `
has() { command -v "$1" >/dev/null 2>&1; }
os() { (ID=; [ ! -r /etc/os-release ] || . /etc/os-release; echo "$ID"); }
answers() {
  said=$(timeout 15 docker version --format '{{.Server.Version}} {{range .Server.Components}}{{.Name}} {{end}}' 2>/dev/null) || return
  case $said in
    *[Pp]odman*) exit ${IS_PODMAN} ;;
    "") return 1 ;;
  esac
  echo "\${said%% *}"
}

UPSTREAM="docker-ce docker-ce-cli containerd.io"
available() { apt-cache policy "$1" 2>/dev/null | grep -q 'Candidate: [0-9]'; }
apt_install() {
  export DEBIAN_FRONTEND=noninteractive
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    said=$(apt-get update -qq 2>&1) && break
    case $said in *"Could not get lock"*) sleep 10 ;; *) echo "$said" >&2; break ;; esac
  done
  if available docker-ce; then packages=$UPSTREAM
  elif available docker-cli; then packages="docker-cli docker.io"
  else packages=docker.io
  fi
  [ -e /etc/ssl/certs/ca-certificates.crt ] || packages="ca-certificates $packages"
  if grep -qs Y /sys/module/apparmor/parameters/enabled && ! has apparmor_parser; then packages="apparmor $packages"; fi
  apt-get install -qq -y --no-install-recommends -o DPkg::Lock::Timeout=300 $packages >&2
}
dnf_install() { # dnf|yum
  if said=$("$1" -q list docker-ce 2>&1); then packages=$UPSTREAM
  else
    case "$(os) $said" in
      "amzn "*) packages=docker ;;
      "fedora "*) packages=moby-engine ;;
      *"o matching"*) return ${NO_PACKAGE} ;;
      *) echo "$said" >&2; return 1 ;;
    esac
  fi
  if has modinfo && ! modinfo xt_addrtype >/dev/null 2>&1; then "$1" install -q -y "kernel-modules-extra-$(uname -r)" >&2; fi
  "$1" install -q -y $packages >&2
}
zypper_install() {
  zypper --non-interactive --quiet install docker >&2
  code=$?
  [ $code -ne 104 ] || return ${NO_PACKAGE} # ZYPPER_EXIT_INF_CAP_NOT_FOUND of zypper(8)
  return $code
}
install_docker() {
  if has apt-get; then apt_install
  elif has dnf; then dnf_install dnf
  elif has yum; then dnf_install yum
  elif has zypper; then zypper_install
  else return ${NO_PACKAGE}
  fi
}
start_docker() {
  if has systemctl; then systemctl daemon-reload; systemctl enable --now docker >&2
  else service docker start >&2
  fi
}

if ! has docker; then
  [ "$install" = yes ] || { os; exit ${MISSING}; }
  installed=
  use_proxy || exit 1
  live_restore || exit 1
  install_docker
  code=$?
  [ $code -ne ${NO_PACKAGE} ] || { os; exit $code; }
  [ $code -eq 0 ] || exit $code
  installed=yes
fi
! docker --version 2>&1 | grep -qi podman || exit ${IS_PODMAN}
answers && exit
start_docker || exit 1
for _ in $(seq 60); do
  answers && exit
  sleep 1
done
echo "the engine does not respond within 60 s: $(docker version 2>&1 | tail -n 1)" >&2
exit 1
`;
