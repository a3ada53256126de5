/** The definition of "safe to disrupt", for the health, `wait`, `reboot`, changes and `failover-test`. */
import type { PeerStatus, StatusReply } from "../../api/wire";
import { diskText } from "../../plan/disk";
import { driveOnPeerText } from "../../plan/resilience";
import { linkText, unhealedText } from "../../plan/text";

/** A reason not to take a peer out of service now. */
export interface Blocker {
  readonly kind: "peer" | "component" | "drive" | "network" | "healing" | "service";
  /** Empty if it concerns the whole cluster. */
  readonly peers: readonly string[];
  readonly text: string;
}

type Facts = Pick<StatusReply, "service" | "virtualIp" | "brokenLinks" | "outOfService" | "unhealed"> & {
  readonly peers: readonly PeerStatus[];
};

/** Empty if it is safe to disrupt the cluster. */
export function blockersOf(facts: Facts): Blocker[] {
  const { peers, service, virtualIp, brokenLinks = [], outOfService: out, unhealed = [] } = facts;
  return [
    ...(out ? blockers("network", [out.peer], `${out.peer} is out of service`) : []),
    ...brokenLinks.flatMap((link) => blockers("network", [link.from, link.to], linkText(link))),
    ...peers.flatMap(blockersOn),
    ...unhealed.flatMap((peer) => blockers("healing", [peer], unhealedText([peer]))),
    ...blockers(
      "service",
      [],
      !service && "reads and writes are not checked yet",
      virtualIp && !virtualIp.reachable && "no peer has reached the virtual IP",
    ),
  ];
}

/** A daemon of 0.3.0 reports `ok` while MinIO is unhealed. */
export function isSafeToDisrupt({ health, unhealed }: StatusReply): boolean {
  return health === "ok" && !unhealed?.length;
}

/** Undefined if it is safe. */
export function whyUnsafe(status: StatusReply): string | undefined {
  if (isSafeToDisrupt(status)) return undefined;
  const reasons = [...blockersOf(status).map(({ text }) => text), "see milvus-onprem status"];
  return `the cluster is ${status.health === "ok" ? "degraded" : status.health} (${reasons.join("; ")})`;
}

/** Whether everything has recovered except MinIO's redundancy, which can take hours. */
export function isOnlyHealing(status: StatusReply): boolean {
  const found = blockersOf(status);
  return found.length > 0 && found.every(({ kind }) => kind === "healing");
}

function blockersOn(peer: PeerStatus): Blocker[] {
  const { name, components, disks = [], drives = [], service } = peer;
  if (!peer.reachable) return blockers("peer", [name], `${name} is unreachable`);
  const fails = service && !(service.reads.ok && service.writes.ok);
  return [
    ...blockers(
      "peer",
      [name],
      peer.state !== "member" && `${name} is not a member`,
      components.length === 0 && `${name} reports no component`,
      peer.error !== undefined && `${name}: ${peer.error}`,
      peer.firewallError !== undefined && `the firewall is not loaded on ${name}`,
      peer.probeError !== undefined && `the probe can't run on ${name}`,
      ...disks.map((disk) => disk.state === "full" && `${name}: ${diskText(disk)}`),
    ),
    ...componentBlockers(name, components),
    ...blockers(
      "drive",
      [name],
      ...drives.map(driveOnPeerText),
      ...components.map((c) => lacksDrives(c.detail) && `${c.name} on ${name} has ${c.detail}`),
    ),
    ...blockers("service", [name], fails && `requests fail through the load balancer of ${name}`),
  ];
}

export function componentBlockers(peer: string, components: PeerStatus["components"]): Blocker[] {
  const texts = components
    .filter(({ health }) => health !== "healthy")
    .map(({ name, health, detail }) => `${name} on ${peer} is ${health}${detail ? ` (${detail})` : ""}`);
  return blockers("component", [peer], ...texts);
}

function blockers(
  kind: Blocker["kind"],
  peers: string[],
  ...texts: (string | false | undefined)[]
): Blocker[] {
  return texts.flatMap((text) => (text ? [{ kind, peers, text }] : []));
}

/** "3/4 drives" */
function lacksDrives(detail: string | undefined): boolean {
  const drives = /^(\d+)\/(\d+) drives$/.exec(detail ?? "");
  return drives !== null && drives[1] !== drives[2];
}
