import { hostPort, peerOf } from "../../../cluster/host";
import type { PeerSpec } from "../../../cluster/spec";
import type { EtcdMemberInfo } from "../../../etcd/interface";
import { isSamePeer } from "../../../plan/turnover";
import { type EtcdMember, etcdMemberName, etcdPeerUrl } from "../../../render";
import { milvusAccess } from "../../forming/access";
import { asideOf } from "../../rescue/steps";
import { reportComponents, stopServices, writeFiles } from "../../tasks/containers";
import { beginEtcd, forgetEtcd, lookForEtcdData, reportEtcdLog } from "../../tasks/etcd";
import { leaveToNextLeader, attempt, waitFor } from "../steps";
import { certifyForEtcd } from "./certificates";
import { beginChange, type ChangeContext, type ChangeExecutor, steadyPeers } from "./context";

/** For a database of 8 GiB, the largest that etcd advises, over a slow line. */
const CATCH_UP_MS = 900_000;
/** A daemon restarts within seconds, so a peer that is silent for this long won't catch up. */
const LOST_MS = 60_000;
const ANSWER_MS = 5_000;
/**
 * etcd only adds or removes a member when all voters have been connected for 5 s, and one may just have got its vote, or have come back
 * (etcd v3.5 server/etcdserver/server.go, HealthInterval).
 */
const SETTLE_MS = 60_000;

/** Gives Milvus access to the etcd keys of its new version. Older versions run until the end of the change, so theirs stay allowed. */
export const allowMilvus: ChangeExecutor = {
  run: ({ adapters, params: { to } }) => adapters.store.limitAccess(milvusAccess(to)),
};

/** Adds new peers to etcd. After a failure, a peer may be a member already. */
export const joinEtcd: ChangeExecutor = {
  run: (ctx, { peers }) =>
    addMembers(ctx, peers, async (peer) => {
      if (await memberOf(ctx, peer)) return;
      await refuseOldData(ctx, peer.name);
      await addLearner(ctx, peer);
    }),
};

/** Replaces members that have lost their data. */
export const rejoinEtcd: ChangeExecutor = {
  run: async (ctx, { peers }) => {
    await addMembers(ctx, peers, (peer) => replaceMember(ctx, peer));
    const { to: spec } = ctx.params;
    // Their compose files still tell etcd to join as a new member.
    for (const peer of peers) await ctx.tasks.run(peer, writeFiles, { spec, reload: false }, { spec });
  },
};

async function replaceMember(ctx: ChangeContext, peer: PeerSpec): Promise<void> {
  const { to: spec } = ctx.params;
  const found = await memberOf(ctx, peer);
  const { there } = await ctx.tasks.run(peer.name, reportEtcdLog, { spec }, { spec });
  // A new member that has not started yet has neither a name nor a log.
  if (found && (there || found.name === "")) return;
  await ctx.tasks.run(peer.name, forgetEtcd, { spec, aside: asideOf(ctx.jobId) }, { spec });
  if (found) await removeMember(ctx, found.id, `an etcd without the old ${peer.name}`);
  await addLearner(ctx, peer);
}

/** One peer after the other: `add` makes it a member, then its etcd starts, catches up and gets its vote. */
async function addMembers(
  ctx: ChangeContext,
  names: readonly string[],
  add: (peer: PeerSpec) => Promise<void>,
): Promise<void> {
  await beginChange(ctx);
  await certifyForEtcd(ctx);
  for (const name of names) {
    const peer = peerOf(ctx.params.to, name);
    await add(peer);
    await startMember(ctx, peer);
    await promoteMember(ctx, peer);
  }
}

function addLearner(ctx: ChangeContext, peer: PeerSpec): Promise<void> {
  const url = etcdPeerUrl(ctx.params.to, peer);
  const add = (): Promise<void> => ctx.adapters.membership.addLearner(url);
  return onceSettled(ctx, `a member slot for ${peer.name} in etcd`, add);
}

function removeMember(ctx: ChangeContext, id: string, what: string): Promise<void> {
  return onceSettled(ctx, what, () => ctx.adapters.membership.remove(id));
}

function onceSettled(ctx: ChangeContext, what: string, change: () => Promise<void>): Promise<void> {
  return waitFor(ctx, what, () => change().then(() => undefined), { deadlineMs: SETTLE_MS, works: true });
}

/** Throws if etcd's data directory is not empty: a new member must not start with old data. */
export async function refuseOldData(ctx: ChangeContext, name: string): Promise<void> {
  const { to: spec } = ctx.params;
  const { path, holdsData } = await ctx.tasks.run(name, lookForEtcdData, { spec }, { spec });
  if (!holdsData) return;
  throw new Error(
    `${path} on ${name} holds data of another member: delete it there (milvus-onprem teardown --data) first`,
  );
}

async function startMember(ctx: ChangeContext, peer: PeerSpec): Promise<void> {
  const { to: spec } = ctx.params;
  const own = etcdPeerUrl(spec, peer);
  const members = (await ctx.adapters.membership.members()).flatMap((m): EtcdMember[] =>
    m.peerUrls.map((peerUrl) => ({ name: peerUrl === own ? etcdMemberName(peer) : m.name, peerUrl })),
  );
  await ctx.tasks.run(peer.name, beginEtcd, { spec, members }, { spec });
}

/** Waits until a member has caught up and votes, as long as its peer is there. */
async function promoteMember(ctx: ChangeContext, peer: PeerSpec): Promise<void> {
  const { membership } = ctx.adapters;
  const lost = new AbortController();
  const signal = AbortSignal.any([ctx.signal, lost.signal]);
  const watch = silenceWatch(ctx, peer.name, (reason) => lost.abort(reason));
  const missing = async (): Promise<string | undefined> => {
    await watch();
    const found = await memberOf(ctx, peer);
    if (!found) throw new Error(`${peer.name} is no longer an etcd member`);
    if (!found.isLearner && found.name !== "") return undefined;
    await membership.promote(found.id);
    return "it is promoted, and is checked again";
  };
  const what = `${peer.name} (${hostPort(peer.address, ctx.params.to.ports.etcdPeer)}) in etcd`;
  const limits = { deadlineMs: CATCH_UP_MS, everyMs: 1_000 };
  await waitFor({ signal, detail: ctx.detail }, what, missing, limits);
  ctx.log(`${peer.name} is a voting etcd member`);
}

/** Asks the peer's daemon at each call, and reports once it has been silent for too long. */
function silenceWatch(ctx: ChangeContext, name: string, onLost: (why: Error) => void): () => Promise<void> {
  const o = { spec: ctx.params.to, deadlineMs: ANSWER_MS };
  let heardMs = performance.now();
  return async () => {
    const { problem } = await attempt(ctx, () => ctx.tasks.run(name, reportComponents, {}, o));
    if (problem === undefined) heardMs = performance.now();
    else if (performance.now() - heardMs > LOST_MS)
      onLost(new Error(`${problem}; it has been unreachable for ${LOST_MS / 1000} s while it joined etcd`));
  };
}

export async function memberOf(ctx: ChangeContext, peer: PeerSpec): Promise<EtcdMemberInfo | undefined> {
  return (await ctx.adapters.membership.members()).find((found) => isMember(ctx, peer, found));
}

/** Whether a member belongs to this very VM. Only a member that has not started yet has no name. */
function isMember({ params }: ChangeContext, peer: PeerSpec, { name, peerUrls }: EtcdMemberInfo): boolean {
  return peerUrls.includes(etcdPeerUrl(params.to, peer)) && (name === "" || name === etcdMemberName(peer));
}

/** Removes a peer's member from etcd. If another VM has the peer's place now, its member stays. */
export const leaveEtcd: ChangeExecutor = {
  run: async (ctx, { peers: [name], address }) => {
    const { to } = ctx.params;
    const successor = to.peers.find((peer) => peer.name === name);
    if (!successor) await leaveToNextLeader(ctx, name!);
    await beginChange(ctx);
    const url = etcdPeerUrl(to, { address: address! });
    const stays = successor !== undefined && steadyPeers(ctx.params).some((p) => isSamePeer(p, successor));
    const replaced = stays ? undefined : successor;
    const gone = (await ctx.adapters.membership.members()).filter((m) => {
      const isOld = m.peerUrls.includes(url) && !(replaced && isMember(ctx, replaced, m));
      return isOld || (replaced !== undefined && isFormerMember(ctx, replaced, m));
    });
    for (const { id } of gone) await removeMember(ctx, id, `an etcd without ${name}`);
    if (stays) await ctx.tasks.run(name!, stopServices, { services: ["etcd"] });
    ctx.log(`${name} (${address}) is no longer an etcd member`);
  },
};

/** Whether a member belongs to a VM that had this peer's place, or was about to get it, and is in no spec any more. */
function isFormerMember(
  { params }: ChangeContext,
  { name, address }: PeerSpec,
  member: EtcdMemberInfo,
): boolean {
  const { from, to, unfinished = to } = params;
  const others = [from, to, unfinished].flatMap(({ peers }) => peers.filter((p) => p.name !== name));
  const hasName = member.name === "" || member.name === name || member.name.startsWith(`${name}.`);
  return hasName && ![...others, { address }].some((p) => member.peerUrls.includes(etcdPeerUrl(to, p)));
}
