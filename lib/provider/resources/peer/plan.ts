import { withoutPort } from "../../../cluster/host";
import { type Draft, hasUnknown, type PlanContext, UNKNOWN, type Value } from "../../framework";
import type { peerAttributes, PeerModel } from "./schema";
import { planCreation, wasReinstalled } from "./membership";

type Peer = typeof peerAttributes;
type Name = keyof Peer & string;

/** A member's daemon, and all other members, are configured with these. */
const OF_THE_MEMBERSHIP: readonly Name[] = ["name", "address", "daemon_port", "data_root"];
/** The files of the peer's identity depend on these. */
export const OF_THE_IDENTITY: readonly Name[] = ["ca_cert_pem", "ca_key_pem", "cluster_id"];

/**
 * A new address means a new VM, which replaces the old one. So does a new name, as long as the VM is not a member. A member can't be renamed,
 * because its data and the other members depend on the name. Missing parts are restored. A VM that has a new host key
 * and no data was reinstalled, and counts as new.
 */
export async function planPeer(c: PlanContext<Peer>): Promise<void> {
  const { prior, planned } = c;
  if (prior === null) return planCreation(c);
  refuseTaken(c, prior);
  keepFirstLook(c, prior);
  if (planned.cluster_id !== prior.cluster_id) refuseOtherCluster(c);
  for (const name of OF_THE_MEMBERSHIP.filter((n) => c.changed(n))) {
    const isMember = c.private.member === true;
    if (name === "address" && !(isMember && planned.address === UNKNOWN)) c.replace([name]);
    else if (name === "name" && !isMember) c.replace([name]);
    else if (isMember && name !== "address" && planned[name] !== UNKNOWN) refuseMembershipChange(c, name);
  }
  const lost = (prior.missing ?? []).length > 0;
  if (lost) planned.missing = [];
  if (lost || prior.daemon_version === null || c.changed("daemon_image")) planned.daemon_version = UNKNOWN;
  if (c.private.due === true) planRenewal(c);
  else if (c.changed("virtual_ip")) planned.certificates_end = UNKNOWN;
  if (endpointChanged(c)) {
    planned.recorded_host_key = UNKNOWN;
    if (!c.changed("address") && (await wasReinstalled(c))) c.replace(["ssh"]);
  }
  if (isUnknown(planned.ssh) || jumpChangedBetween(prior, planned as PeerModel))
    planned.recorded_jump_host_key = UNKNOWN;
}

/** These are checked only when the VM is prepared or gets other disks. Otherwise, each new peer would change all others. */
function keepFirstLook({ changed, planned }: PlanContext<Peer>, prior: PeerModel): void {
  if (changed("mount_points") || changed("data_dirs")) return;
  planned.required_ports = sameOr(prior.required_ports, planned.required_ports);
  planned.reachability = sameOr(prior.reachability, planned.reachability);
}

/** Keeps the old value, unless one of the two is null: Terraform would refuse that. */
function sameOr<T>(
  before: readonly T[] | null,
  after: Draft<readonly T[] | null>,
): Draft<readonly T[] | null> {
  return before === null || after === null ? after : ([...before] as Draft<readonly T[] | null>);
}

/** The last refresh found the certificates due. */
function planRenewal({ prior, planned, diagnostics }: PlanContext<Peer>): void {
  planned.certificates_end = UNKNOWN;
  diagnostics.warning(
    `Certificates of ${prior?.name} are renewed`,
    `They are valid until ${prior?.certificates_end}, and the peer lacks the CA's key to renew them itself. Only Milvus' roles are restarted ` +
      "for it, one at a time, as the rollout of the milvus_cluster shows.",
  );
}

const isUnknown = (value: unknown): boolean => value === UNKNOWN || hasUnknown(value as Value);

/** Another server, or another pin, means another host key. */
function endpointChanged({ prior, planned }: PlanContext<Peer>): boolean {
  if (prior === null) return false;
  const { ssh, address } = planned;
  return (
    isUnknown(ssh) ||
    address === UNKNOWN ||
    endpointChangedBetween(prior, { ssh: ssh as PeerModel["ssh"], address })
  );
}

export function endpointChangedBetween(
  prior: Pick<PeerModel, "ssh" | "address">,
  next: Pick<PeerModel, "ssh" | "address">,
): boolean {
  if (SERVER.some((key) => prior.ssh[key] !== next.ssh[key])) return true;
  return prior.ssh.host === null && prior.address !== next.address;
}

export function jumpChangedBetween(prior: Pick<PeerModel, "ssh">, next: Pick<PeerModel, "ssh">): boolean {
  return SERVER.some((key) => (prior.ssh.jump?.[key] ?? null) !== (next.ssh.jump?.[key] ?? null));
}

/** Attributes that identify an SSH server. */
const SERVER = ["host", "port", "host_key"] as const;

function refuseOtherCluster({ diagnostics, prior }: PlanContext<Peer>): void {
  diagnostics.error(
    `${prior?.name} belongs to cluster ${prior?.cluster_id}`,
    "A prepared VM stays in its cluster, but this change would give it new credentials, or those of another cluster. " +
      "Keep the credentials. To use the VM in another cluster, destroy this milvus_peer first.",
    ["cluster_id"],
  );
}

function refuseMembershipChange({ diagnostics, prior }: PlanContext<Peer>, name: Name): void {
  const before = prior?.[name] as string | number;
  diagnostics.error(
    `Cannot change ${name} of ${prior?.name}`,
    `It is a member of a formed cluster, which is configured with the old value. Put ${name} back to ${JSON.stringify(before)}.`,
    [name],
  );
}

type PeerPlan = PlanContext<typeof peerAttributes>;

/**
 * Refuses to give a VM to another peer in a single change. The plan of the cluster refuses that, too, but `-target` may exclude that plan, and
 * then a member's VM would be prepared as another peer.
 */
function refuseTaken(c: PeerPlan, prior: PeerModel): void {
  const { address } = c.planned;
  if (!c.changed("address") || address === UNKNOWN) return;
  const reason = othersBefore(c, prior).includes(address)
    ? `${address} is the address of another peer`
    : hostsOf(c.config.reachability).includes(prior.address)
      ? `another peer gets ${prior.address}`
      : undefined;
  if (reason === undefined) return;
  c.diagnostics.error(
    `Cannot change address of ${prior.name}`,
    `${reason}, and a VM can't go from one peer to another in one change. Put address back to "${prior.address}". To use a VM for another ` +
      "peer, first remove the peer that has it, and apply that. If you have removed a VM from a list, and the peers' names come from " +
      "their positions, the names have shifted: give each Peer a fixed id, the one that it has now.",
    ["address"],
  );
}

/** Addresses of the other peers, as the VM last reported them. Earlier releases only recorded those that it had to reach. */
function othersBefore({ private: { others } }: PeerPlan, { reachability }: PeerModel): readonly string[] {
  return Array.isArray(others) ? (others as string[]) : hostsOf(reachability);
}

function hostsOf(endpoints: readonly Draft<string>[] | null | typeof UNKNOWN): string[] {
  if (endpoints === null || endpoints === UNKNOWN) return [];
  return endpoints.flatMap((endpoint) => (endpoint === UNKNOWN ? [] : [withoutPort(endpoint)]));
}
