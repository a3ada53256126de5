/** The status in words. */
import type { OpenAlert, PeerStatus, StatusReply } from "../../api/wire";
import { diskText } from "../../plan/disk";
import { fewOf, linkText, pauseText, unhealedText } from "../../plan/text";

export function verdictOf({ health, service, virtualIp }: StatusReply): string {
  if (health === "stopped") return "The cluster is stopped";
  if (health === "unformed") return "The cluster is not formed yet";
  const failing = [service?.reads.ok === false && "read", service?.writes.ok === false && "write"].filter(
    Boolean,
  );
  if (failing.length > 0) return `Clients can't ${failing.join(" or ")}`;
  if (virtualIp?.reachable === false) return "Clients can't connect to the virtual IP";
  if (health === "down") return "The cluster is down";
  if (!service) return "It is unknown whether clients can read and write";
  return health === "ok" ? "Clients can read and write" : "Degraded, but clients can read and write";
}

/** Likely causes before their symptoms. */
export function causesOf(status: StatusReply, pulsarHost: string | undefined): string[] {
  const { health, peers, brokenLinks = [], outOfService: out, virtualIp, paused, waitingFor } = status;
  if (health === "stopped") return ["An operator has stopped it. To start it, run milvus-onprem start"];
  const names = (has: (peer: PeerStatus) => unknown): string[] => peers.filter(has).map(({ name }) => name);
  const lost = names((peer) => !peer.reachable);
  const returned = names((peer) => peer.reachable && status.unhealed?.includes(peer.name));
  const failing = names(({ service }) => service && !(service.reads.ok && service.writes.ok));
  const each = (texts: (peer: PeerStatus) => (string | undefined)[]): string[] =>
    peers.flatMap((peer) => texts(peer).flatMap((text) => (text ? [`${peer.name}: ${text}`] : [])));
  return [
    waitingFor,
    lost.length > 0 && `${fewOf(lost)} ${lost.length === 1 ? "is" : "are"} unreachable`,
    pulsarHost && lost.includes(pulsarHost) && `${pulsarHost} runs the only Pulsar broker`,
    ...brokenLinks.map(linkText),
    out && `${out.peer} is out of service until its links recover`,
    ...each(({ disks = [] }) => disks.filter(({ state }) => state !== "ok").map(diskText)),
    health !== "unformed" &&
      !status.leader &&
      "There is no leader: etcd has no quorum, or an election is in progress",
    ...componentCauses(peers),
    ...each(({ drives = [] }) => drives.map(({ path, state }) => `drive ${path} is ${state}`)),
    returned.length > 0 && unhealedText(returned),
    ...each((peer) => [
      peer.reachable ? peer.error : undefined,
      peer.pressure && `under ${peer.pressure.join(" and ")} pressure`,
      peer.probeError && `the probe can't run: ${peer.probeError}`,
      peer.firewallError && `the firewall isn't loaded: ${peer.firewallError}`,
    ]),
    virtualIp?.error && `The virtual IP is unreachable: ${virtualIp.error}`,
    health !== "down" && failing.length > 0 && `Requests fail through the load balancer of ${fewOf(failing)}`,
    paused && `Paused: ${pauseText(paused)}`,
  ].filter((text) => typeof text === "string");
}

/** One line for each state and set of peers: "proxy, coord on peer-1, peer-2: unhealthy". */
function componentCauses(peers: readonly PeerStatus[]): string[] {
  const all = peers.flatMap((peer) => peer.components.map((c) => ({ ...c, peer: peer.name })));
  const lines = new Map<string, Set<string>>();
  // A component that is starting is usually a symptom.
  const faulty = all
    .filter((c) => c.health !== "healthy")
    .sort((a, b) => Number(a.health === "starting") - Number(b.health === "starting"));
  for (const { name, health } of faulty) {
    const where = all.filter((c) => c.name === name && c.health === health).map(({ peer }) => peer);
    const key = `${health} on ${fewOf(where)}`;
    lines.set(key, (lines.get(key) ?? new Set<string>()).add(name));
  }
  return [...lines].map(
    ([key, names]) => `${[...names].join(", ")} ${names.size === 1 ? "is" : "are"} ${key}`,
  );
}

/** Each once, although several peers may report it. Critical ones first. */
export function alertsOf({ peers }: StatusReply): OpenAlert[] {
  const all = peers.flatMap(({ alerts = [] }) => alerts);
  const byKey = new Map(all.map((alert) => [JSON.stringify([alert.name, alert.labels]), alert]));
  const rank = ({ severity, since }: OpenAlert): string => `${severity === "critical" ? 0 : 1}${since}`;
  return [...byKey.values()].sort((a, b) => rank(a).localeCompare(rank(b)));
}
