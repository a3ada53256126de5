import type { ChangeParams } from "../../../api/wire";
import { hasEtcd } from "../../../cluster/etcd";
import { clientAddress, namesOf, peerOf } from "../../../cluster/host";
import { rolesIn } from "../../../cluster/roles";
import { lineNumber } from "../../../cluster/version";
import { MILVUS_SESSIONS } from "../../../milvus/sessions";
import { planChange } from "../../../plan/change";
import { allowsFewerReplicas, crowdedRefusals } from "../../../plan/crowded";
import { touchedByDrift } from "../../../plan/drift";
import { withoutData } from "../../../plan/lost";
import { lostPulsarHost, lostWord, pulsarSources } from "../../../plan/queue";
import { canSpare, driveOnPeerText } from "../../../plan/resilience";
import { bytesText, fewOf } from "../../../plan/text";
import { etcdClientUrl } from "../../../render";
import { componentBlockers } from "../../status/disruption";
import { loadedAt } from "../../status/loaded";
import { reportComponents } from "../../tasks/containers";
import { reportFullDisks } from "../../tasks/vm";
import { attempt } from "../steps";
import { type ChangeContext, type ChangeExecutor, refuseStale, rootPassword, steadyPeers } from "./context";
import { ServiceGate } from "./gate";
import { refuseTakenPorts } from "./network";
import { awaitRecovery, minioNodes, PEER_MS } from "./recovery";
import { handOutSecrets } from "./replace-secrets";

const MIB = 2 ** 20;
/** etcd and MinIO stop when a disk is full, and a change writes snapshots, logs and new containers. */
const FREE_BYTES = 512 * MIB;
/** Part of a lower etcd quota that may be in use already: Milvus and the change itself go on writing. */
const QUOTA_PART = 0.8;

/** Refuses to start unless the cluster is healthy, apart from what this change fixes. */
export const check: ChangeExecutor = {
  run: async (ctx) => {
    const { from } = ctx.params;
    await refuseOlderMilvus(ctx);
    const going = from.peers.filter((peer) => !steadyPeers(ctx.params).includes(peer));
    await requireSafe(ctx, namesOf(going));
    await refuseTakenPorts(ctx);
    await refuseSmallQuota(ctx);
    await handOutSecrets(ctx);
    await refuseOutage(ctx);
  },
};

/** The same checks before one peer is taken out of service for a while. */
export async function checkWithout(ctx: ChangeContext, peer: string): Promise<void> {
  await requireSafe(ctx, [peer]);
  await refuseOutage(ctx);
}

/** A repair or a Pulsar failover doesn't wait, because clients may depend on it. */
async function requireSafe(ctx: ChangeContext, going: readonly string[]): Promise<void> {
  const refuseFaults = async (): Promise<void> => {
    await refuseUnhealthy(ctx);
    if (!isRepair(ctx.params)) await refuseLostDrives(ctx, going);
  };
  await refuseFaults();
  if (isRepair(ctx.params) || lostPulsarHost(ctx.params) !== undefined) return;
  if (await awaitRecovery(ctx)) await refuseFaults();
}

/** An interrupted upgrade can only be undone before a newer coordinator has led. */
async function refuseOlderMilvus({ adapters, params: { to } }: ChangeContext): Promise<void> {
  const led = await adapters.store.get(`${MILVUS_SESSIONS}version`);
  if (led === undefined || lineNumber(to.version) >= lineNumber(`v${led.value}`)) return;
  throw new Error(
    `Milvus ${led.value} has changed the metadata already, and ${to.version} can't read it any more. Finish the upgrade ` +
      "(milvus-onprem resume), or create a new cluster and restore the backup that was created before it. Nothing was changed",
  );
}

async function refuseUnhealthy(ctx: ChangeContext): Promise<void> {
  await refuseStale(ctx);
  const isExcused = excusedServices(ctx.params);
  const found = steadyPeers(ctx.params).map(({ name }) => problemsOn(ctx, name, isExcused));
  const problems = (await Promise.all(found)).flat();
  if (problems.length > 0)
    throw new Error(
      `the cluster is not healthy: ${problems.join("; ")}. Fix that first; nothing was changed`,
    );
}

type IsExcused = (peer: string, service: string) => boolean;

async function problemsOn(ctx: ChangeContext, peer: string, isExcused: IsExcused): Promise<string[]> {
  const space = { spec: ctx.params.from, bytes: FREE_BYTES };
  const { result, problem } = await attempt(ctx, () =>
    Promise.all([
      ctx.tasks.run(peer, reportComponents, {}, { deadlineMs: PEER_MS }),
      ctx.tasks.run(peer, reportFullDisks, space, { deadlineMs: PEER_MS }),
    ]),
  );
  if (!result) {
    const hadPulsar = pulsarSources(ctx.params).includes(peer);
    return [`${problem}${hadPulsar ? ` (if its VM is permanently lost: ${lostWord(peer)})` : ""}`];
  }
  const [{ components }, { full }] = result;
  const required = components.filter(({ name }) => !isExcused(peer, name));
  return [
    ...componentBlockers(peer, required).map(({ text }) => text),
    ...full.map((d) => `the disk of ${d.path} on ${peer} is full (${bytesText(d.freeBytes)} left)`),
  ];
}

/** Services that this change fixes: an earlier change has left them unfinished, or something was removed on a VM. */
function excusedServices({ from, to, unfinished, drift = [] }: ChangeParams): IsExcused {
  const drifted = touchedByDrift(to, drift);
  const steps = unfinished === undefined ? [] : planChange(from, to, unfinished).steps;
  const lacksPulsar =
    steps.some(({ kind }) => kind === "movePulsar") ||
    lostPulsarHost({ from, to }) !== undefined ||
    withoutData("pulsar", to, drift).length > 0;
  // Without Pulsar, no role of Milvus stays healthy for long.
  const withoutPulsar = lacksPulsar ? namesOf(rolesIn(to)) : [];
  return (peer, name) =>
    withoutPulsar.includes(name) ||
    steps.some((s) => s.service === name || (s.services?.includes(name) && s.peers.includes(peer))) ||
    drifted.some((touched) => touched.peer === peer && touched.service === name);
}

function isRepair({ unfinished, drift = [] }: ChangeParams): boolean {
  return unfinished !== undefined || drift.length > 0;
}

/** A member of etcd that starts with a quota below its size raises the alarm NOSPACE for all members, and Milvus stops. */
async function refuseSmallQuota({ params, adapters }: ChangeContext): Promise<void> {
  const { from, to } = params;
  if (to.etcdQuotaMb >= from.etcdQuotaMb) return;
  const members = steadyPeers(params).filter((peer) => hasEtcd(from, peer));
  const sizes = members.map(async (peer) => {
    const { dbSizeBytes } = await adapters.store.memberStatus(etcdClientUrl(from, peer));
    return { name: peer.name, dbSizeBytes };
  });
  const large = (await Promise.all(sizes)).filter((m) => m.dbSizeBytes > QUOTA_PART * to.etcdQuotaMb * MIB);
  if (large.length === 0) return;
  const taken = large.map(({ name, dbSizeBytes }) => `${bytesText(dbSizeBytes)} on ${name}`).join(", ");
  throw new Error(
    `etcdQuotaMb: etcd's database takes ${taken}, so a quota of ${to.etcdQuotaMb} MiB leaves no free space. Choose a higher one, or ` +
      "free the space that old revisions take (milvus-onprem rescue nospace --force); nothing was changed",
  );
}

/** MinIO's layout may allow that these peers are away, but not if other drives have failed already. */
async function refuseLostDrives(ctx: ChangeContext, going: readonly string[]): Promise<void> {
  const { from: spec } = ctx.params;
  if (going.length === 0) return;
  const nodes = await minioNodes(ctx, going);
  const lost = nodes.flatMap((node) => node.lost);
  // A peer whose drives are all offline takes nothing more away.
  const here = nodes.filter((node) => going.includes(node.peer) && node.drivesOnline > 0);
  const needed = here.map(({ peer }) => peer).filter((peer) => !canSpare(spec, lost, peer));
  if (needed.length === 0) return;
  const drives = lost.filter(({ peer }) => !needed.includes(peer)).map(driveOnPeerText);
  throw new Error(
    `MinIO can't do without ${needed.join(", ")} right now: ${fewOf(drives)}. Replace what has failed, wait until MinIO has healed ` +
      "it (milvus-onprem status), and try again; nothing was changed",
  );
}

/** Not for a repair: what it fixes may be why reads and writes fail. */
async function refuseOutage(ctx: ChangeContext): Promise<void> {
  if (isRepair(ctx.params) || lostPulsarHost(ctx.params) !== undefined) return;
  await new ServiceGate(ctx).pass("before the change");
  await refuseTooManyReplicas(ctx);
}

/** The plan has checked this, too, but more may have been loaded since. */
async function refuseTooManyReplicas(ctx: ChangeContext): Promise<void> {
  const { from, to } = ctx.params;
  if (!allowsFewerReplicas(from, to)) return;
  const address = clientAddress(from, peerOf(from, ctx.identity.name).address, from.ports.lb);
  const loaded = await loadedAt(ctx.adapters.milvus, address, await rootPassword(ctx, address));
  const [refusal] = crowdedRefusals(from, to, loaded);
  if (refusal) throw new Error(`${refusal.message}; nothing was changed`);
}
