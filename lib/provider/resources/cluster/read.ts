import { setTimeout as sleep } from "node:timers/promises";
import type { DriftReply, StatusReply } from "../../../api/wire";
import type { ClusterSpec } from "../../../cluster/spec";
import type { Loaded } from "../../../plan/crowded";
import { driftText, type Drift } from "../../../plan/drift";
import { knownVulnerabilities } from "../../../plan/vulnerabilities";
import { lostWithoutDaemon, pathsToLookAt, renderedPaths } from "../../../plan/lost";
import { outdated } from "../../../plan/shown-files";
import { thinText } from "../../../plan/resilience";
import type { Context, StateContext } from "../../framework";
import { LOOK_SECONDS, soonest, withSessions, type PeerSession } from "../peer-session";
import { driftOf, lastHeard, remember, rememberLoaded, type InForce } from "./changes";
import { accessOf, described, rendered, seen } from "./described";
import { follow } from "./follow";
import { firstStatus, sessionsFor, unformed } from "./peers";
import { warnOfSupervisor } from "./supervisor-warnings";
import type { ClusterAttributes, ClusterModel } from "./schema";

export async function readCluster(c: StateContext<ClusterAttributes>): Promise<ClusterModel> {
  const { state } = c;
  const sessions = sessionsFor(state, { signal: c.signal, timeoutSeconds: LOOK_SECONDS });
  return withSessions(sessions, async () => {
    const status = await lastStatus(sessions, c);
    if (!status) return { ...state, ...(await lookWithoutAnswer(sessions, c)), ...accessOf(state) };
    if (status.health === "stopped") warnStopped(c);
    if (!status.cluster) warnUnformed(c);
    warnOfSupervisor(c.diagnostics, status);
    // Peers that say they are in no cluster have lost nothing that an apply should restore.
    const unformed = { ...state, drift: state.drift && [] };
    const found = status.cluster ? await lookAtCluster(sessions, c, status) : unformed;
    return {
      ...found,
      ...accessOf(found),
      ...seen(status),
      generation: status.cluster?.generation ?? state.generation,
    };
  });
}

async function lastStatus(sessions: readonly PeerSession[], c: Context): Promise<StatusReply | undefined> {
  try {
    return await firstStatus(sessions);
  } catch (error) {
    c.signal.throwIfAborted();
    const reasons =
      error instanceof AggregateError ? error.errors.map((e: Error) => e.message) : [String(error)];
    c.diagnostics.warning(
      "No peer of the cluster could be queried",
      `The state stays as it is.\n${reasons.join("\n")}`,
    );
    return undefined;
  }
}

function warnStopped({ diagnostics, state }: StateContext<ClusterAttributes>): void {
  diagnostics.warning(
    `Cluster ${state.name} is stopped`,
    "An operator has stopped it; its data is kept. Until you start it (milvus-onprem start), it can't be changed.",
  );
}

function warnUnformed({ diagnostics, state }: StateContext<ClusterAttributes>): void {
  const { summary, detail } = unformed(state.name);
  diagnostics.warning(summary, detail);
}

/** Stores the current spec for the next plan, and warns of an unfinished change. */
export async function lookAtSpec(
  sessions: readonly PeerSession[],
  c: Context,
  o: { linearizable?: boolean } = {},
): Promise<InForce | undefined> {
  const found = await soonest(sessions, ({ daemon }) => daemon.spec(o)).catch(() => undefined);
  if (!found) return undefined;
  remember(c.private, found);
  if (!found.unfinished) return found;
  c.diagnostics.warning(
    `A change of cluster ${found.spec.name} has not ended`,
    `Job ${found.unfinished.job} started it; see milvus-onprem jobs show ${found.unfinished.job}. ` +
      "The next apply continues it, or changes the cluster to what the program declares.",
  );
  return found;
}

/** Updates the state to the cluster as it is. A plan then shows what was changed by other means. */
async function lookAtCluster(
  sessions: readonly PeerSession[],
  c: StateContext<ClusterAttributes>,
  status: StatusReply,
): Promise<ClusterModel> {
  const questions = [lookAtSpec(sessions, c), loadedNow(sessions), driftNow(sessions)] as const;
  const [found, loaded, seen] = await Promise.all(questions);
  rememberLoaded(c.private, loaded);
  if (!found) return c.state;
  const thin = thinText(found.spec, status);
  if (thin !== undefined)
    c.diagnostics.warning(
      `Cluster ${found.spec.name} has reduced fault tolerance`,
      `${thin}. See milvus-onprem status.`,
    );
  warnOpenPorts(c, found.spec, status);
  warnFailingProbe(c, found.spec, status);
  const { state, missed } = follow(c.state, found.spec);
  if (missed.length > 0) warnMissed(c, found, missed);
  const silent = sessions.filter(({ name }) => !seen || seen.missing.some(({ peer }) => peer === name));
  const reported = driftIn(found, seen) ?? driftOf(c.state);
  const known = [...reported, ...outdatedSince(c.state, found).filter((d) => !reported.some(isSame(d)))];
  const drift = found.unfinished
    ? known
    : withLost(known, await lookWithoutDaemon(silent, found.spec, status.health === "stopped"));
  if (drift.length > 0) warnDrift(c, drift);
  const otherwise = state === c.state ? {} : described(found.spec);
  return { ...state, ...otherwise, drift };
}

/** If no daemon answers, checks over SSH what peers lack of the last known spec. */
async function lookWithoutAnswer(
  sessions: readonly PeerSession[],
  c: StateContext<ClusterAttributes>,
): Promise<Pick<ClusterModel, "drift">> {
  const before = driftOf(c.state);
  const last = lastHeard(c.private);
  const stopped = c.state.status === "stopped";
  const drift = last ? withLost(before, await lookWithoutDaemon(sessions, last.spec, stopped)) : before;
  if (drift.length > 0) warnDrift(c, drift);
  return { drift };
}

/** Replaces the drift of those peers that were checked. */
function withLost(before: readonly Drift[], { peers, drift }: Looked): readonly Drift[] {
  return [...before.filter(({ peer }) => !peers.includes(peer)), ...drift];
}

function driftNow(sessions: readonly PeerSession[]): Promise<DriftReply | undefined> {
  return soonest(sessions, ({ daemon }) => daemon.drift()).catch(() => undefined);
}

/** Undefined if no peer with the current spec has answered. */
function driftIn(
  { unfinished, generation }: InForce,
  seen: DriftReply | undefined,
): readonly Drift[] | undefined {
  if (unfinished) return []; // differences come from the change, and are no drift
  return seen?.generation === generation ? seen.found : undefined;
}

/** Files that this release renders differently. If the cluster was changed by other means, the state's files are too old to compare. */
function outdatedSince(
  { generation, rendered: before }: ClusterModel,
  { spec, generation: now, unfinished }: InForce,
): Drift[] {
  return unfinished || generation !== now || !before ? [] : outdated(before, rendered(spec));
}

const isSame =
  (a: Drift) =>
  (b: Drift): boolean =>
    a.peer === b.peer && a.kind === b.kind && a.name === b.name;

/** Undefined if no peer's Milvus answers. */
async function loadedNow(sessions: readonly PeerSession[]): Promise<readonly Loaded[] | undefined> {
  const reply = await soonest(sessions, ({ daemon }) => daemon.loaded()).catch(() => undefined);
  return reply?.collections;
}

/** A plan leaves out the vulnerabilities that the firewall covers, so they are listed here if a peer hasn't loaded it. */
function warnOpenPorts({ diagnostics }: Context, spec: ClusterSpec, { peers }: StatusReply): void {
  const failed = peerErrors(peers, "firewallError");
  if (failed.length === 0) return;
  const exposed = knownVulnerabilities(
    { ...spec, security: { ...spec.security, internalPorts: "open" } },
    spec,
  );
  const effect =
    "Anyone who can reach these peers may be able to read and delete all data. See docs/guides/hardening.md.";
  const lines = [...failed, effect, ...exposed.map(({ message }) => message.replace(/ To fix them.*/, ""))];
  diagnostics.warning(`The firewall of cluster ${spec.name} is not loaded on every peer`, lines.join("\n"));
}

/** The usual cause is drift: somebody has changed root's password in Milvus. */
function warnFailingProbe({ diagnostics }: Context, spec: ClusterSpec, { peers }: StatusReply): void {
  const failed = peerErrors(peers, "probeError");
  if (failed.length === 0) return;
  const advice = "Backups and changes may fail too. See PROBE_DOWN_ALERT in docs/guides/alerts.md.";
  diagnostics.warning(
    `The daemons of cluster ${spec.name} can't probe Milvus`,
    [...failed, advice].join("\n"),
  );
}

function peerErrors(peers: StatusReply["peers"], kind: "firewallError" | "probeError"): string[] {
  return peers.flatMap(({ name, [kind]: why }) => (why === undefined ? [] : [`${name}: ${why}`]));
}

function warnMissed(
  { state, diagnostics }: StateContext<ClusterAttributes>,
  now: InForce,
  missed: readonly string[],
): void {
  if (now.generation === state.generation) {
    diagnostics.warning(
      `This release has different defaults from the one that set up cluster ${state.name}`,
      `${missed.join("; ")}.\nThe next apply changes the cluster to them, as the plan shows. To keep an old value, set it in the program.`,
    );
    return;
  }
  diagnostics.warning(
    `Cluster ${state.name} has changed since this state was written`,
    `Generation ${now.generation} is current, and this state knows of ${state.generation ?? "none"}: ${missed.join("; ")}.\n` +
      "Add to the program what should stay. The next apply undoes the rest, as the plan shows.",
  );
}

function warnDrift({ state, diagnostics }: StateContext<ClusterAttributes>, drift: readonly Drift[]): void {
  diagnostics.warning(
    `Peers of ${state.name} have changed since the cluster set them up`,
    `${drift.map(driftText).join("\n")}\nThis was changed manually or created by another release, or certificates are about to expire. An apply fixes it, as the plan shows.`,
  );
}

/** A VM that is up accepts a login faster than this. A plan doesn't wait for the others. */
const LOGIN_MS = 4_000;

/** Drift on peers whose daemon doesn't answer. */
interface Looked {
  /** Names of the peers that could be checked. */
  readonly peers: readonly string[];
  readonly drift: readonly Drift[];
}

/** Finds out over SSH what these peers lack. A stopped cluster has no containers, so they don't count then. */
async function lookWithoutDaemon(
  sessions: readonly PeerSession[],
  spec: ClusterSpec,
  stopped: boolean,
): Promise<Looked> {
  const found = await Promise.all(
    sessions.map(async (session) => {
      const drift = await lostOn(session, spec).catch(() => undefined);
      const counts = drift?.filter(({ kind }) => !stopped || kind !== "container");
      return counts ? [{ name: session.name, drift: counts }] : [];
    }),
  );
  return { peers: found.flat().map(({ name }) => name), drift: found.flat().flatMap(({ drift }) => drift) };
}

/** Undefined if the VM is not a member, or is down. */
async function lostOn(session: PeerSession, spec: ClusterSpec): Promise<Drift[] | undefined> {
  const peer = spec.peers.find(({ name }) => name === session.name);
  const host = peer && (await Promise.race([session.host(), sleep(LOGIN_MS, undefined, { ref: false })]));
  if (!host) return undefined;
  const { lookFor } = await import("../../../host/index.js");
  const { paths, services } = await lookFor(host, [
    ...pathsToLookAt(spec, peer),
    ...renderedPaths(spec, peer),
  ]);
  const drift = lostWithoutDaemon(spec, peer, { paths, services: services ?? [] });
  // Without Docker, nothing is known about containers.
  return services ? drift : drift.filter(({ kind }) => kind !== "container");
}
