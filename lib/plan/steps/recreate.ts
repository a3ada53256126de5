import { namesOf } from "../../cluster/host";
import { peersWith, rolesIn } from "../../cluster/roles";
import { familyOf } from "../../cluster/version";
import { peerServices } from "../../render";
import { recreateImpact } from "../impact";
import { movedPorts } from "../ports";
import { begunElsewhere, changesLog, lostPulsarHost, movesPulsar } from "../queue";
import { stepOf, type ChangeStep, type Impact } from "../step";
import { peersText } from "../text";
import { NEW, touched, type Touched } from "../touched";
import type { Transition } from "../transition";
import type { Ends } from "../turnover";
import { isFinal, startsStreaming } from "../versions";

/** One step for each service: first the stores, then Milvus' roles in the order of their line, and nginx last. */
export function recreateSteps(t: Transition): ChangeStep[] {
  if (movedPorts(t).length > 0) return [];
  const first = newCoordinatorsStep(t) ?? afterLogSwitchStep(t);
  const { roles, rollOrder, standalone } = familyOf(t.to.version);
  const processes = rollOrder.map((role) => roles.find((r) => r.role === role)!.name);
  const milvus = t.to.mode === "standalone" ? [standalone.name] : processes;
  if (t.backFrom !== undefined) milvus.reverse();
  const services = ["etcd", "minio", "pulsar", ...milvus, "nginx"];
  const others = services.filter((service) => !first?.services?.includes(service));
  return [...(first ? [first] : []), ...others.flatMap((service) => recreateStep(t, service) ?? [])];
}

function recreateStep(t: Transition, service: string): ChangeStep | undefined {
  const { to } = t;
  const found = touchedOf(t, service);
  if (found.length === 0) return undefined;
  // MinIO's nodes start only together with others that have the same arguments, environment and binary (minio/minio cmd/bootstrap-peer-server.go).
  const together = service === "minio";
  const started = together ? t.peers.joined.filter((peer) => peerServices(to, peer)[service]) : [];
  const having = [...found.map(({ peer }) => peer), ...namesOf(started)];
  const peers = namesOf(to.peers).filter((name) => having.includes(name));
  const why = [...new Set(found.flatMap((one) => one.why))];
  const verb = why.every((reason) => reason === NEW) ? "start" : "restart";
  const manner = together ? ", all at once" : `, one at a time${ORDERS[service] ?? ""}`;
  const more = why.length > 1 ? `, and ${why.length - 1} more` : "";
  return stepOf({
    name: `restart ${service}`,
    kind: together ? "restartTogether" : "restart",
    title: `${verb} ${service} on ${peersText(peers, to)}${peers.length > 1 ? manner : ""} (${why[0]}${more})`,
    why,
    peers,
    service,
    impact: recreateImpact(to, service),
    irreversible: service === "coord" ? noWayBack(t) : undefined,
  });
}

/** Which peer is next where that depends on who is active then. */
const ORDERS: Readonly<Record<string, string>> = {
  coord: ", standbys first",
  etcd: ", its leader last",
};

/** A Pulsar that moves gets its new definition on the way; one that has started empty elsewhere may have to be recreated. */
function touchedOf(t: Transition, service: string): Touched[] {
  const isMoving = service === "pulsar" && movesPulsar(t);
  const begun = isMoving && lostPulsarHost(t) ? touched(begunElsewhere(t), t.to) : [];
  return (isMoving ? begun : t.touched).filter((one) => one.service === service);
}

/**
 * The upgrade to Milvus' first line with streaming nodes. A new coordinator leads only once every old one has stopped, and streaming nodes
 * are healthy only once it leads (zilliztech/milvus-operator#446). So all of them start at the same time. Index nodes stop before that,
 * because both serve their health on the same port.
 */
function newCoordinatorsStep(t: Transition): ChangeStep | undefined {
  const { from, to } = t;
  if (!startsStreaming(from, to)) return undefined;
  const started = familyOf(to.version).roles.filter(({ role }) => role === "coord" || role === "streaming");
  const peers = namesOf(to.peers);
  return stepOf({
    name: "restart coord",
    kind: "restartTogether",
    title: `replace the coordinators on ${peersText(peers, to)}, all at once, and index nodes by streaming nodes (${from.version} → ${to.version})`,
    why: [`version: ${from.version} → ${to.version}`],
    peers,
    services: [...namesOf(started), ...formerServices(t)],
    impact: {
      reads: "stall",
      writes: "stop",
      detail:
        "from here until the last proxy has restarted, writes can wait, and collections can't be created, changed, loaded or flushed",
    },
    irreversible: noWayBack(t),
  });
}

/**
 * After a switch of the log, replicas on other streaming nodes than a channel's own keep asking for the old log (WALNAME_MISMATCH in
 * 2.6.22). No test of reads passes until all have restarted.
 */
function afterLogSwitchStep({ from, to }: Ends): ChangeStep | undefined {
  if (!changesLog({ from, to })) return undefined;
  const peers = namesOf(peersWith(to, "streaming"));
  return stepOf({
    name: "restart streamingnode",
    kind: "restartTogether",
    title: `restart streamingnode on ${peersText(peers, to)}, all at once, so that every replica reads from Woodpecker`,
    why: [`queue: ${from.queue.kind} → woodpecker`],
    peers,
    services: ["streamingnode"],
    impact: { reads: "stop", writes: "stop", detail: "about 40 s, until the channels are loaded again" },
  });
}

/** Services that only the old line has. newCoordinatorsStep stops them. */
export function formerServices({ from, to }: Ends): string[] {
  if (!startsStreaming(from, to)) return [];
  const names = namesOf(familyOf(to.version).roles);
  return namesOf(familyOf(from.version).roles).filter((name) => !names.includes(name));
}

/** Some lines change the metadata so that older ones can't read it. The first new coordinator does that. */
function noWayBack({ from, to }: Ends): string | undefined {
  if (!isFinal(from, to)) return undefined;
  return `the metadata, which ${from.version} can't read any more: a rollback requires the backup`;
}

/** nginx opens and closes ports when it reloads its configuration, so its container stays. */
const RELOADED = "nginx";

/** Containers find each other by their ports, so all that know a moved port stop, and start again together. */
export function portsStep(t: Transition): ChangeStep | undefined {
  const why = movedPorts(t);
  const services = [...new Set(t.touched.map(({ service }) => service))].filter((s) => s !== RELOADED);
  if (why.length === 0 || (services.length === 0 && t.files.size === 0)) return undefined;
  const moved = why.map((line) => line.slice("ports.".length)).join(", ");
  return stepOf({
    name: "move ports",
    kind: "movePorts",
    title: `move ports (${moved}): stop ${services.join(", ") || "nothing"} on all peers, reload nginx, and start all at once`,
    why,
    peers: namesOf(t.to.peers),
    services,
    impact: portsImpact(t, services),
  });
}

function portsImpact({ to }: Ends, services: readonly string[]): Impact {
  const needed = [...namesOf(rolesIn(to)), "pulsar"];
  if (!services.some((service) => needed.includes(service)))
    return recreateImpact(to, services[0] ?? RELOADED);
  return { reads: "stop", writes: "stop", detail: "all of them restart, about 60 s" };
}
