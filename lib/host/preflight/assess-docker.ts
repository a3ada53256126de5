import { compareVersions } from "../../cluster/compare-versions";
import { withoutPort } from "../../cluster/host";
import { isDirect, isPrivate, splitHostPort } from "../network";
import type { HostFacts } from "./facts";
import { error, type Finding, note, warning } from "./finding";
import { MIN_DOCKER, type Requirements } from "./requirements";

/** Checks that Docker is installed, new enough, and of a supported kind. A stopped engine is fine: it will be started. */
export function assessDocker({ docker, os }: HostFacts, r: Requirements): Finding[] {
  if (docker.state === "podman") return [error("docker-podman", ...PODMAN)];
  if (docker.state === "missing")
    return r.installDocker ? [] : [error("docker-missing", ...missing(os.id, docker.podman))];
  if (docker.state === "stopped") return [];
  if (docker.version !== undefined && !isRecentEnough(docker.version)) {
    return [error("docker-old", ...tooOld(docker.version))];
  }
  return [...security(docker.securityOptions ?? ""), ...storage(docker.storageDriver), ...restarts(docker)];
}

type Words = [what: string, why: string, fix: string];

export const PODMAN: Words = [
  "Podman is not supported, not even as root",
  "docker is Podman on this VM, and the daemon needs Docker's API, Compose, and restart policies that survive a reboot",
  "Install Docker Engine instead of podman-docker, and disable podman.socket if it listens at /var/run/docker.sock",
];

export function missing(osId: string, podman = false): Words {
  const on = `this ${osId || "Linux"} VM`;
  const why = podman
    ? `there is no docker command on ${on}, only Podman, which is not supported`
    : `there is no docker command on ${on}`;
  const fix = `Install Docker Engine${sourceOf(osId)}, or set install_docker = true (installDocker: true) to have it installed`;
  return ["Docker is missing", why, fix];
}

/** Systems that have Podman instead of Docker, by ID of /etc/os-release. */
const WITHOUT_DOCKER = ["rhel", "centos", "rocky", "almalinux", "ol"];
const SUSE = /^(sles|sled|suse)/;

/** Why the package manager has no Docker, and where to get it. */
export function notInstallable(osId: string): Words {
  const what = "cannot install Docker";
  if (WITHOUT_DOCKER.includes(osId)) {
    const why = `${osId} has no Docker of its own, and Docker's package repository is not set up on the VM; nothing has been installed`;
    return [what, why, `Set up that repository as ${guide(osId)} says (its first step), and run this again`];
  }
  if (SUSE.test(osId)) {
    const why = `none of the VM's repositories has the package docker; nothing has been installed`;
    const fix = "Activate the Containers Module (SUSEConnect --list-extensions names it), and run this again";
    return [what, why, fix];
  }
  const why = `none of apt-get, dnf, yum and zypper has it on ${osId || "this system"}`;
  return [what, why, "Install Docker Engine yourself, see docs.docker.com/engine/install"];
}

function sourceOf(osId: string): string {
  return WITHOUT_DOCKER.includes(osId) ? ` from Docker's own repository (${guide(osId)})` : "";
}

const guide = (osId: string): string =>
  `docs.docker.com/engine/install/${osId === "rhel" ? "rhel" : "centos"}`;

export function tooOld(version: string): Words {
  const why = `the engine is ${version}, at least ${MIN_DOCKER} is needed`;
  return ["Docker is too old", why, "Upgrade Docker Engine"];
}

/** Debian 11's 20.10.5 stays accepted, as in earlier releases: Debian patches its packages without changing their version. */
export function isRecentEnough(version: string): boolean {
  // A suffix such as "-ce" names a build, not a pre-release. A development build has no number.
  const release = /^[\d.]+/.exec(version)?.[0] ?? MIN_DOCKER;
  return version.startsWith("20.10.5+dfsg") || compareVersions(release, MIN_DOCKER) >= 0;
}

function security(options: string): Finding[] {
  const mode = /name=(rootless|userns)/.exec(options)?.[1];
  if (mode === undefined) return [];
  const why = `it runs with ${mode === "rootless" ? "rootless mode" : "user namespace remapping"}, which rules out host networking and root's files`;
  const fix = "Run Docker Engine as root without userns-remap";
  return [error("docker-mode", "Docker runs in a mode that does not work here", why, fix)];
}

/** Only a note: we never change an engine that we didn't install. */
function restarts({ liveRestore }: HostFacts["docker"]): Finding[] {
  if (liveRestore !== false) return [];
  const why = "live-restore is off, so a Docker upgrade takes this VM out of service for about half a minute";
  const fix =
    'To avoid that, set "live-restore": true in /etc/docker/daemon.json and run systemctl reload docker';
  return [note("docker-restarts", "a Docker restart stops all containers", why, fix)];
}

const SLOW_DRIVERS = ["vfs", "devicemapper", "aufs", "overlay"];

function storage(driver: string | undefined): Finding[] {
  if (driver === undefined || !SLOW_DRIVERS.includes(driver)) return [];
  const what = "Docker's storage driver is slow or obsolete";
  return [warning("docker-storage", what, `it is ${driver}`, "Use overlay2")];
}

/** Proxies that Docker would use for hosts in the peers' own network. */
export function assessProxy({ docker }: HostFacts, r: Requirements): Finding[] {
  return [...registries(docker.proxy, r), ...containers(docker.containerProxy, r)];
}

function registries(proxy: HostFacts["docker"]["proxy"], r: Requirements): Finding[] {
  if (proxy === undefined) return [];
  const near = (host: string): boolean => isPrivate(host) || peersOf(r).includes(host);
  return (r.registries ?? [])
    .filter((registry) => {
      const { host, port } = splitHostPort(registry);
      return near(host) && !isDirect(host, port ?? 443, proxy.noProxy);
    })
    .map((registry) =>
      warning(
        "registry-proxy",
        `Docker would use a proxy for registry ${registry}`,
        `the engine pulls through ${proxy.https || proxy.http}, and its NO_PROXY (${proxy.noProxy || "empty"}) lacks this address of a private network`,
        `Add ${splitHostPort(registry).host} to NO_PROXY of the engine (systemctl edit docker, or "proxies" in /etc/docker/daemon.json), and restart it`,
      ),
    );
}

function containers(proxy: HostFacts["docker"]["containerProxy"], r: Requirements): Finding[] {
  const through = proxy ? peersOf(r).filter((host) => !isDirect(host, undefined, proxy.noProxy)) : [];
  if (through.length === 0) return [];
  return [
    warning(
      "container-proxy",
      "containers would use a proxy to reach other peers",
      `"proxies" in root's .docker/config.json has no noProxy for ${through.join(", ")}`,
      'Add the addresses of all peers to "noProxy" there, or remove "proxies"',
    ),
  ];
}

/** Addresses of this peer and of the others, each once. */
function peersOf(r: Requirements): string[] {
  return [...new Set([...(r.address === undefined ? [] : [r.address]), ...r.reachability.map(withoutPort)])];
}
