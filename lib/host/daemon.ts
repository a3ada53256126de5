import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import {
  CONFIG_DIR,
  DAEMON_CONTAINER,
  KEEPER_CONTAINER,
  MOUNT_FOLDER,
  MOUNT_PARENT,
  RENDER_DIR,
  RUN_DIR,
} from "../cluster/paths";
import { PRIORITY_CPU_SHARES } from "../cluster/shares";
import { NFTABLES_CONF } from "../render/nftables";
import { messageOf } from "../util/wait";
import { HostError } from "./errors";
import { quote, type Machine } from "./machine";
import { DATA_ROOT_MARKER, holderOf, NEEDS_DISK, PLACES_FILE, refuseSystemDirectory } from "./places";
import { hostWrapper, PLACE_COMMAND } from "./wrapper";

export interface DaemonOptions {
  /** Full reference of the daemon's image; the host must have it (see ensureImage). */
  readonly image: string;
  readonly dataRoot: string;
  /** Mount points of drives; see ensureMountFolders. */
  readonly mountPoints?: readonly string[];
  /** Data directories outside of `dataRoot`; see ensureDataDirs. */
  readonly dataDirs?: readonly string[];
  /** Restart the daemon even if its container stays: files that it reads at its start have changed. @default false */
  readonly restart?: boolean;
}

type DaemonAction = "created" | "started" | "restarted" | "unchanged";

/** Label of the container: a digest of the arguments that it was created with. */
const ARGUMENTS_LABEL = "milvus-onprem.arguments";
const STOP_SECONDS = 10;
const DOCKER_MS = 120_000;

/**
 * Limits the daemon's memory, whatever passes through it. Without a limit, Node uses the machine's
 * memory before it frees any. Of the 96 MiB, the code needs 37, and planning a change of 50 peers less than 32.
 */
export const DAEMON_ENVIRONMENT = {
  NODE_OPTIONS: "--max-old-space-size=96 --max-semi-space-size=4",
  // Of glibc (mallopt(3)): threads share what is freed, and a large buffer goes back to the system.
  MALLOC_ARENA_MAX: "2",
  MALLOC_MMAP_THRESHOLD_: "131072",
} as const;

/** Arguments of `docker run` before the label and the image. */
export function daemonArguments({ dataRoot, mountPoints = [], dataDirs = [] }: DaemonOptions): string[] {
  const own = ["/var/run/docker.sock", CONFIG_DIR, RUN_DIR, dataRoot];
  const paths = [...new Set([...own, ...mountPoints, ...dataDirs.map(holderOf)])];
  // prettier-ignore
  return [
    "--detach", "--name", DAEMON_CONTAINER, "--network", "host", "--restart", "always",
    ...paths.flatMap((path) => ["--volume", `${path}:${path}`]),
    ...Object.entries(DAEMON_ENVIRONMENT).flatMap(([name, value]) => ["--env", `${name}=${value}`]),
    "--cap-add", "NET_ADMIN", // to reset connections to peers that don't answer: lib/daemon/supervisor
    "--cpu-shares", String(PRIORITY_CPU_SHARES),
    "--security-opt", "label=disable", // SELinux would keep it from Docker's socket
    "--log-driver", "json-file", "--log-opt", "max-size=10m", "--log-opt", "max-file=3",
  ];
}

/**
 * Starts the daemon's container and installs the `milvus-onprem` command, in one round trip. Recreates the container only if its image or
 * arguments differ. Whether the daemon works is another question: see daemonAnswers.
 */
export async function startDaemon(host: Machine, o: DaemonOptions): Promise<DaemonAction> {
  refuseSystemDirectory(host.target, o.dataRoot);
  const run = daemonArguments(o);
  const digest = createHash("sha256").update(JSON.stringify(run)).digest("hex");
  const script = [
    `image=${quote(o.image)}`,
    `data=${quote(o.dataRoot)}`,
    `want=${digest}`,
    `restart=${o.restart ? "yes" : "no"}`,
    `wrapper=${quote(hostWrapper(o.image))}`,
    `create() { docker run ${run.map(quote).join(" ")} "$shares" --label ${ARGUMENTS_LABEL}=${digest} "$image" daemon; }`,
    START_SCRIPT,
  ];
  const { stdout } = await host.check(script.join("\n"), {
    what: `start the daemon from image ${o.image}`,
    deadlineMs: DOCKER_MS,
    fix: "See docker logs milvus-onprem and journalctl -u docker on the host",
  });
  return stdout.trim() as DaemonAction;
}

/** Removes the daemon's container, if there is one. The components that it started keep running. */
export async function stopDaemon(host: Machine): Promise<void> {
  await host.check(`command -v docker >/dev/null 2>&1 || exit 0\n${REMOVE}\nremove`, {
    what: "stop the daemon",
    deadlineMs: DOCKER_MS,
  });
}

export interface DaemonState {
  /** As Docker calls it; "missing" if there is no such container. */
  readonly status:
    | "missing"
    | "created"
    | "running"
    | "paused"
    | "restarting"
    | "removing"
    | "exited"
    | "dead";
  /** How often Docker has restarted it because it ended. */
  readonly restarts: number;
  readonly exitCode: number;
  /** Id of the image that it was created from. */
  readonly image: string;
  /** The last lines that it logged. */
  readonly log: string;
}

/** The state of the daemon's container. */
export async function daemonState(host: Machine): Promise<DaemonState> {
  const format = "{{.State.Status}} {{.RestartCount}} {{.State.ExitCode}} {{.Image}}";
  // Docker prints an empty line if there is no container.
  const inspect = `state=$(docker inspect --type container --format ${quote(format)} ${DAEMON_CONTAINER} 2>/dev/null)`;
  const script = `${inspect} || state=missing\necho "$state"\ndocker logs --tail 20 ${DAEMON_CONTAINER} 2>&1 || true`;
  const { stdout } = await host.check(script, { what: "inspect the daemon's container" });
  const [first = "", ...log] = stdout.split("\n");
  const [status = "missing", restarts, exitCode, image = ""] = first.trim().split(" ");
  return {
    status: status as DaemonState["status"],
    restarts: Number(restarts ?? 0),
    exitCode: Number(exitCode ?? 0),
    image,
    log: status === "missing" ? "" : log.join("\n").trim(),
  };
}

/** False also while Docker restarts the container again and again. */
export async function daemonRunning(host: Machine): Promise<boolean> {
  return (await daemonState(host)).status === "running";
}

interface AnswerOptions {
  /** Name of the peer, for errors. */
  readonly name: string;
  /** Asks the daemon for its /health. */
  readonly ask: () => Promise<unknown>;
  /** The VM of the daemon. May log in again. */
  readonly machine: () => Promise<Machine>;
  /** What to do after correcting the problem: "apply again". */
  readonly again: string;
}

const START_MS = 60_000;
const POLL_MS = 250;

/** Waits until the daemon answers. After a minute, throws a HostError with the end of the daemon's log. */
export async function daemonAnswers(o: AnswerOptions): Promise<void> {
  const deadline = performance.now() + START_MS;
  for (;;) {
    try {
      await o.ask();
      return;
    } catch (error) {
      if (performance.now() > deadline) throw await silent(o, error);
    }
    const machine = await o.machine(); // throws if the operation was cancelled or the VM is gone
    await machine.run("true", { what: "check that the VM is still reachable" });
    await sleep(POLL_MS);
  }
}

async function silent(o: AnswerOptions, last: unknown): Promise<HostError> {
  const machine = await o.machine();
  const state = await daemonState(machine);
  const restarts = state.restarts > 0 ? `, restarted ${state.restarts} times` : "";
  const explanation = {
    what: `the daemon of ${o.name} does not respond`,
    why: `no /health within ${START_MS / 1000} s (${messageOf(last)}); its container is ${state.status}${restarts}. Its log ends with:\n${state.log}`,
    fix: `Fix what the log reports, and ${o.again}`,
  };
  return new HostError("deadline", machine.target, explanation, { cause: last });
}

/**
 * Starts a daemon that was killed. Docker restarts a container that ends on its own, but not one that `docker kill` ended. A daemon that was
 * asked to stop (SIGTERM) stays off: its exit code is 0, or 143 if it had just started.
 */
const KEEP = `while sleep 2; do
  case $(docker wait ${DAEMON_CONTAINER} 2>/dev/null || echo 0) in
    0 | 143) ;;
    *) docker start ${DAEMON_CONTAINER} ;;
  esac
done`;

// prettier-ignore
const KEEPER_ARGUMENTS = [
  "--detach", "--name", KEEPER_CONTAINER, "--restart", "always", "--network", "none",
  "--volume", "/var/run/docker.sock:/var/run/docker.sock", "--security-opt", "label=disable",
  // It has nothing to clean up, and a VM that shuts down would wait for it.
  "--stop-signal", "KILL", "--entrypoint", "sh",
];

/** Makes sure that the keeper, which restarts a killed daemon, runs from the daemon's image. Throws HostError. */
export async function ensureKeeper(host: Machine, image: string): Promise<void> {
  const script = `image=${quote(image)}
id=$(docker image inspect --format '{{.Id}}' "$image") || exit
have=$(docker inspect --type container --format '{{.Image}} {{.State.Running}}' ${KEEPER_CONTAINER} 2>/dev/null)
[ "$have" != "$id true" ] || exit 0
docker rm --force ${KEEPER_CONTAINER} >/dev/null 2>&1
docker run ${KEEPER_ARGUMENTS.map(quote).join(" ")} "$image" -c ${quote(KEEP)} >/dev/null`;
  await host.check(script, { what: "start the container that restarts the daemon", deadlineMs: DOCKER_MS });
}

const REMOVE = `
remove() {
  docker stop --time ${STOP_SECONDS} ${DAEMON_CONTAINER} >/dev/null 2>&1
  said=$(docker rm --force ${DAEMON_CONTAINER} 2>&1) && return
  case $said in *"No such container"*) ;; *) echo "$said" >&2; return 1 ;; esac
}
`;

/**
 * Shell function `label DIRECTORY…`: lets containers use the directories under SELinux; without SELinux it does nothing. New files take the
 * label of their directory, so a directory that has the label is skipped: relabelling a full drive would take hours. The rule makes the
 * label survive a relabelling of the whole system.
 */
const LABEL = `
label() {
  command -v selinuxenabled >/dev/null 2>&1 && selinuxenabled || return 0
  for dir do
    [ -d "$dir" ] || continue
    case $(stat -c %C "$dir") in *:container_file_t:*) continue ;; esac
    ! command -v semanage >/dev/null 2>&1 || semanage fcontext -a -t container_file_t "$dir(/.*)?" >/dev/null 2>&1 || :
    chcon -R -t container_file_t "$dir" || return
  done
}
label_for_host() { # FILE that a service of the host reads
  command -v selinuxenabled >/dev/null 2>&1 && selinuxenabled || return 0
  case $(stat -c %C "$1" 2>/dev/null) in *:etc_t:*) return 0 ;; esac
  ! command -v semanage >/dev/null 2>&1 || semanage fcontext -a -t etc_t "$1" >/dev/null 2>&1 || :
  [ ! -e "$1" ] || chcon -t etc_t "$1"
}
`;

/** A data directory without files (drives may be mounted in it) is marked as ours. Only a marked one is ever deleted. */
const START_SCRIPT = `
${REMOVE}
${LABEL}
${NEEDS_DISK}
mkdir -p ${CONFIG_DIR} ${MOUNT_PARENT} "$data" || exit
label ${CONFIG_DIR} "$data" || exit
label_for_host ${RENDER_DIR}/${NFTABLES_CONF} || exit
[ ! -e ${PLACES_FILE} ] || while read -r kind path; do
  [ "$kind" = dir ] || path=$path/${MOUNT_FOLDER}
  label "$path" || exit
done < ${PLACES_FILE}
[ -n "$(find "$data/" ! -type d | head -n 1)" ] || : > "$data/${DATA_ROOT_MARKER}" || exit

${PLACE_COMMAND}

# Docker only accepts "rslave" if the host shares its mounts, as it does with systemd. Otherwise, a restart shows new mounts.
shares=--volume=${MOUNT_PARENT}:${MOUNT_PARENT}
case $(findmnt -n -o PROPAGATION --target ${MOUNT_PARENT} 2>/dev/null) in
  *shared* | *slave*) shares=$shares:rslave ;;
esac

id=$(docker image inspect --format '{{.Id}}' "$image") || exit
have=$(docker inspect --type container --format '{{.Image}} {{index .Config.Labels "${ARGUMENTS_LABEL}"}} {{.State.Running}}' ${DAEMON_CONTAINER} 2>/dev/null)
case $have in
  "$id $want true")
    [ "$restart" = yes ] || { echo unchanged; exit; }
    docker restart --time ${STOP_SECONDS} ${DAEMON_CONTAINER} >/dev/null && echo restarted ;;
  "$id $want "*) docker start ${DAEMON_CONTAINER} >/dev/null && echo started ;;
  *) remove && create >/dev/null && echo created ;;
esac
`;
