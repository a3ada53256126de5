import type { Command } from "commander";
import type {
  ComponentStatus,
  OperationStatus,
  PeerStatus,
  StatusReply,
  StorageCapacity,
  VirtualIpStatus,
} from "../../api/wire";
import { parseVirtualIp } from "../../cluster/virtual-ip";
import { type Disk, diskText } from "../../plan/disk";
import { driveText } from "../../plan/resilience";
import { linkText, pauseText, unhealedText } from "../../plan/text";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { duration } from "../format";
import { print } from "../output";
import { tinted } from "../style";
import { facts, table } from "../table";

const DAY_MS = 86_400_000;

/**
 * What clients can do, in one line; undefined if no peer knows. With `nowMs`, it also says for how long they can't, so the text
 * changes all the time.
 */
export function serviceText(
  { service, peers }: Pick<StatusReply, "service" | "peers">,
  nowMs?: number,
): string | undefined {
  if (!service) return undefined;
  const { reads, writes } = service;
  if (reads.ok && writes.ok) return `clients can read and write${exceptions(peers)}`;
  const [sinceRead, sinceWrite] = [since(reads, nowMs), since(writes, nowMs)];
  if (reads.ok) return `clients can't write${sinceWrite}; they can read`;
  if (writes.ok) return `clients can't read${sinceRead}; they can write`;
  if (sinceRead === sinceWrite) return `clients can't read or write${sinceRead}`;
  return `clients can't read${sinceRead} or write${sinceWrite}`;
}

function exceptions(peers: StatusReply["peers"]): string {
  const names = peers.flatMap(({ name, service }) =>
    service && !(service.reads.ok && service.writes.ok) ? [name] : [],
  );
  return names.length === 0 ? "" : `, but not through the load balancer of ${names.join(", ")}`;
}

/** " since 12:03:10 UTC (48 s)"; with the date if it is longer ago than a day. */
function since({ since }: OperationStatus, nowMs: number | undefined): string {
  if (since === undefined) return "";
  const [date, time] = new Date(since).toISOString().slice(0, 19).split("T");
  const agoMs = (nowMs ?? Date.now()) - Date.parse(since);
  const when = agoMs < DAY_MS ? time : `${date} ${time}`;
  return ` since ${when} UTC${nowMs === undefined ? "" : ` (${duration(agoMs)})`}`;
}

/** Problems of disks and drives, one per line. If there are none, how full the fullest disk is. Empty while no peer knows. */
function diskLines(peers: readonly PeerStatus[]): string[] {
  const wrong = peers.flatMap(({ name, disks = [], drives = [] }) => [
    ...disks.filter(({ state }) => state !== "ok").map((disk) => `${name}: ${diskText(disk)}`),
    ...drives.map((drive) => `${name}: ${driveText(drive)}`),
  ]);
  if (wrong.length > 0) return wrong;
  const all = peers.flatMap(({ name, disks = [] }) => disks.map((disk) => ({ name, disk })));
  const [fullest] = all.sort((a, b) => share(a.disk) - share(b.disk));
  return fullest ? [`the fullest is on ${fullest.name}: ${diskText(fullest.disk)}`] : [];
}

const share = ({ freeBytes, totalBytes }: Disk): number => freeBytes / totalBytes;

export function addStatus(program: Command): void {
  const command = program.command("status").description("show every peer and component of the cluster");
  clusterCommand(command, async ({ cluster, o }) => {
    const reply = await cluster.ask((client) => client.status());
    print(o.output, reply, statusText);
    return statusExit(reply);
  });
}

export function statusExit({ health }: StatusReply): number {
  if (health === "degraded") return EXIT.degraded;
  return health === "ok" ? EXIT.ok : EXIT.failed;
}

/** For people. */
export function statusText(reply: StatusReply): string {
  const { cluster, leader, endpoints, virtualIp, waitingFor, health, peers, resilience, capacity } = reply;
  const service = serviceText(reply, Date.now()) ?? (health === "degraded" ? "not checked yet" : undefined);
  const name = cluster
    ? `${cluster.name}, Milvus ${cluster.version}, generation ${cluster.generation}`
    : "none";
  const head = facts([
    ["cluster", name],
    ["health", tinted(health)],
    ...(service === undefined ? [] : [["service", service] as const]),
    ...supervisorFacts(reply),
    ...(waitingFor === undefined ? [] : [["waits for", waitingFor] as const]),
    ["leader", leader ? `${leader.peer} (term ${leader.term})` : "none"],
    ...(virtualIp ? [["virtual IP", virtualIpText(virtualIp)] as const] : []),
    ["endpoints", endpoints.join(", ") || "none"],
    ...(capacity ? [["capacity", capacityText(capacity)] as const] : []),
    ...diskLines(peers).map((line, i) => [i === 0 ? "disks" : "", line] as const),
    ...errorFacts(peers),
    ...certificateFact(peers),
    ...resilience.map((line, i) => [i === 0 ? "survives" : "", line] as const),
  ]);
  return `${head}\n\n${table(["peer", "address", "state", "component", "health", "detail"], peers.flatMap(peerRows))}`;
}

function virtualIpText({ address, peer, reachable, error }: VirtualIpStatus): string {
  const vacant = reachable ? "on a peer whose daemon is down" : "which no peer has now";
  const where = peer === undefined ? vacant : error ? `unreachable: ${error}` : `now on ${peer}`;
  return `${parseVirtualIp(address).address}, ${where}`;
}

function supervisorFacts({
  brokenLinks = [],
  outOfService: out,
  unhealed,
  paused,
}: StatusReply): (readonly [string, string])[] {
  return [
    ...brokenLinks.map((link, i) => [i === 0 ? "network" : "", linkText(link)] as const),
    ...(out ? [["out of service", `${out.peer}, until its links recover (${out.reason})`] as const] : []),
    ...(unhealed ? [["storage", `${unhealedText(unhealed)}: keep all other peers running`] as const] : []),
    ...(paused ? [["paused", pauseText(paused)] as const] : []),
  ];
}

function errorFacts(peers: readonly PeerStatus[]): (readonly [string, string])[] {
  return peers.flatMap(({ name, firewallError, probeError, pressure }) => [
    ...(pressure ? [["pressure", `${pressure.join(" and ")} on ${name}`] as const] : []),
    ...(firewallError ? [["firewall", `not loaded on ${name}: ${firewallError}`] as const] : []),
    ...(probeError ? [["probe", `can't run on ${name}: ${probeError}`] as const] : []),
  ]);
}

/** When the first certificate expires, and on which peer. */
function certificateFact(peers: readonly PeerStatus[]): (readonly [string, string])[] {
  const ends = peers.flatMap(({ name, certificatesEnd: end }) => (end === undefined ? [] : [{ name, end }]));
  const first = ends.sort((a, b) => a.end.localeCompare(b.end))[0];
  return first ? [["certificates", `valid until ${first.end.slice(0, 10)} (${first.name} first)`]] : [];
}

/** `used` includes parity, so only a part of it is data. */
function capacityText({ raw, usable, used }: StorageCapacity): string {
  const share = raw === 0 ? 0 : usable / raw;
  return `${gib(used * share)} of ${gib(usable)} usable (${gib(raw)} raw)`;
}

const gib = (bytes: number): string => `${(bytes / 2 ** 30).toFixed(1)} GiB`;

function peerRows(peer: PeerStatus): string[][] {
  const state = tinted(peer.reachable ? (peer.state ?? "") : "unreachable");
  const components = peer.components.map((c) => [c.name, tinted(c.health), c.detail ?? ""]);
  const rows =
    peer.error !== undefined || components.length === 0
      ? [["", "", peer.error ?? ""], ...components]
      : components;
  return rows.map((row, i) => [...(i === 0 ? [peer.name, peer.address, state] : ["", "", ""]), ...row]);
}

interface Listed {
  readonly components: (ComponentStatus & { readonly peer: string; readonly address: string })[];
  /** Peers that did not report their components. */
  readonly unreachable: { readonly peer: string; readonly address: string; readonly error?: string }[];
}

export function addPs(program: Command): void {
  const command = program.command("ps").description("list the components of all peers, with their images");
  clusterCommand(command, async ({ cluster, o }) => {
    const reply = await cluster.ask((client) => client.status());
    print(o.output, listed(reply), psText);
    return EXIT.ok;
  });
}

function listed({ peers }: StatusReply): Listed {
  const lost = peers.filter((p) => !p.reachable);
  return {
    components: peers.flatMap(({ name, address, components }) =>
      components.map((c) => ({ peer: name, address, ...c })),
    ),
    unreachable: lost.map(({ name, address, error }) => ({ peer: name, address, error })),
  };
}

function psText({ components, unreachable }: Listed): string {
  const rows = [
    ...components.map((c) => [c.peer, c.name, tinted(c.health), c.image ?? "", c.detail ?? ""]),
    ...unreachable.map((u) => [u.peer, "", tinted("unreachable"), "", u.error ?? ""]),
  ];
  return table(["peer", "component", "health", "image", "detail"], rows);
}
