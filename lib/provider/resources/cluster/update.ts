import { tokenSha256 } from "../../../api/token";
import { withDaemonOf } from "../../../cluster/same";
import { secretsId } from "../../../cluster/secrets";
import type { ClusterSpec } from "../../../cluster/spec";
import type { Change } from "../../../plan/change";
import { isLost } from "../../../plan/lost";
import { legsOf } from "../../../plan/route";
import { failure, type UNKNOWN, type UpdateContext } from "../../framework";
import { log } from "../../log";
import type { PeerReference } from "../peer-reference";
import { LOOK_SECONDS, soonest, withSessions, type PeerSession } from "../peer-session";
import { changeOf, driftOf, lastHeard, predates, problemsOf, startOf } from "./changes";
import { converge, repairPeers } from "./converge";
import { accessOf, described, knownOf, seen } from "./described";
import { compiled, refuse } from "./desired";
import { checkHosts, isUnformed, sessionsFor, settledStatus, unformed } from "./peers";
import { lookAtSpec } from "./read";
import { DEFAULT_UPDATE_SECONDS, type ClusterAttributes, type ClusterModel } from "./schema";
import { mustCheckOutsideSecrets, clusterSecrets, secretMarks, secretProblems } from "./secrets";
import { specInput } from "./spec-input";
import { warnOfSupervisor } from "./supervisor-warnings";

export async function updateCluster(c: UpdateContext<ClusterAttributes>): Promise<Partial<ClusterModel>> {
  const { planned, prior, signal } = c;
  const ids = planned.peers.map(({ peer_id }) => peer_id);
  const change = changeOf(c.private, prior, ids, wantedSpec(c));
  const spec = change.to;
  refuse(problemsOf({ refusals: change.refusals, warnings: [] }));
  const sessions = sessionsFor(prior, { signal, timeoutSeconds: LOOK_SECONDS });
  return withSessions(sessions, async () => {
    const rotates = planned.token !== prior.token;
    if (rotates) await rotateToken(sessions, planned.token);
    await mustBeFormed(c);
    if (change.steps.length > 0) await carryOut(c, spec);
    return {
      ...(rotates ? accessOf(planned) : {}),
      ...(planned.rollout === null ? { ...described(spec), rollout: lastRollout(change, prior) } : {}),
      ...(planned.rendered === null ? { rendered: described(spec).rendered } : {}),
      // Terraform refuses other values for what was planned.
      ...(planned.rollout === null || change.steps.length > 0 ? await changed(c) : {}),
    };
  });
}

function lastRollout({ steps }: Change, prior: ClusterModel): ClusterModel["rollout"] {
  return steps.length > 0 ? steps.map(({ title }) => title) : prior.rollout;
}

/** Attributes that the plan left open, after the change. */
async function changed(c: UpdateContext<ClusterAttributes>): Promise<Partial<ClusterModel>> {
  const { planned, signal } = c;
  const sessions = sessionsFor(planned, { signal, timeoutSeconds: LOOK_SECONDS });
  return withSessions(sessions, async () => {
    // Some peer may not know of the change yet, and then the state would record the old generation.
    const inForce = await lookAtSpec(sessions, c, { linearizable: true });
    const status = await settledStatus(sessions, signal, inForce?.generation);
    warnOfSupervisor(c.diagnostics, status);
    return seen(status);
  });
}

function wantedSpec({ planned, prior, private: kept }: UpdateContext<ClusterAttributes>): ClusterSpec {
  if (mustCheckOutsideSecrets(planned, prior)) refuse(secretProblems(planned, specInput(planned)));
  const marks = secretMarks(planned, prior, lastHeard(kept)?.spec);
  return compiled(planned, marks as Exclude<typeof marks, typeof UNKNOWN>, predates(kept, prior));
}

/** Makes the planned change. The sessions use the new token. */
async function carryOut(c: UpdateContext<ClusterAttributes>, spec: ClusterSpec): Promise<void> {
  const { planned, prior, signal } = c;
  const start = startOf(c.private, prior)!;
  const to = withDaemonOf(spec, start.spec);
  await checkNewHosts(c, spec);
  const reach = { ...planned, peers: members(c) };
  const sessions = sessionsFor(reach, { signal, timeoutSeconds: LOOK_SECONDS });
  const replacesSecrets = secretsId(to) !== secretsId(start.spec);
  const generation = lastHeard(c.private)?.generation ?? prior.generation ?? 1;
  await withSessions(sessions, async () => {
    await repairPeers(sessions, { spec: start.spec, generation }, knownOf(prior), driftOf(prior));
    const { legs } = legsOf(start.spec, to, start.unfinished?.spec, driftOf(prior));
    for (const leg of legs) {
      await converge(sessions, leg, {
        secrets: replacesSecrets ? { of: secretsId(to), cluster: clusterSecrets(planned) } : undefined,
        timeoutSeconds: planned.timeouts?.update ?? DEFAULT_UPDATE_SECONDS,
        signal,
        newSessions: () =>
          sessionsFor(reach, { signal: new AbortController().signal, timeoutSeconds: LOOK_SECONDS }),
      });
    }
  });
}

/** Peers that are members before and after the change; if there are none, those before. */
function members({ planned, prior }: UpdateContext<ClusterAttributes>): ClusterModel["peers"] {
  const found = planned.peers.filter((peer) => prior.peers.some((p) => isSameVm(p, peer)));
  return found.length > 0 ? found : prior.peers;
}

function isSameVm(a: Member, b: Member): boolean {
  return a.name === b.name && a.address === b.address && a.peer_id === b.peer_id;
}

type Member = Pick<PeerReference, "name" | "address" | "peer_id">;

/** If all VMs were replaced, no peer is left that could change the cluster. Peers that only lost their record of it will be repaired. */
async function mustBeFormed({ planned, prior, signal }: UpdateContext<ClusterAttributes>): Promise<void> {
  if (driftOf(prior).some(isLost)) return;
  const sessions = sessionsFor(planned, { signal, timeoutSeconds: LOOK_SECONDS });
  if (!(await withSessions(sessions, () => isUnformed(sessions)))) return;
  const { summary, detail } = unformed(planned.name);
  throw failure(summary, detail);
}

/** Compares new VMs with the others before anything is changed. */
async function checkNewHosts(c: UpdateContext<ClusterAttributes>, spec: ClusterSpec): Promise<void> {
  const { planned, prior, signal } = c;
  if (planned.peers.every((peer) => prior.peers.some((p) => isSameVm(p, peer)))) return;
  const sessions = sessionsFor(planned, { signal });
  await withSessions(sessions, () => checkHosts(sessions, spec));
}

const JOB_MS = 300_000;

/**
 * Introduces a new token on all peers. The command runs on a peer, any one that can be reached, with the peer's own certificate. So it works
 * even if the token in Terraform's state is outdated.
 */
async function rotateToken(sessions: readonly PeerSession[], token: string): Promise<void> {
  const problems: string[] = [];
  // Start with a peer that answers, because each one that doesn't takes a while.
  const there = await soonest(sessions, (session) => session.host().then(() => session)).catch(
    () => undefined,
  );
  for (const session of there ? [there, ...sessions.filter((s) => s !== there)] : sessions) {
    try {
      const host = await session.host();
      const command = `milvus-onprem rotate-token --sha256 ${tokenSha256(token)}`;
      await host.check(command, { what: "rotate the token", deadlineMs: JOB_MS });
      log.info(`${session.name}: the new token is active`);
      return;
    } catch (error) {
      problems.push((error as Error).message);
    }
  }
  const detail = `${problems.join("\n")}\nThe old token stays valid; apply again when a peer is reachable and etcd has a quorum.`;
  throw failure("The token was not rotated", detail);
}
