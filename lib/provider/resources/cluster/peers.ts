import { setTimeout as sleep } from "node:timers/promises";
import { everyPeer as onEveryPeer, formCluster, FormingError } from "../../../api/forming";
import type { FormRequest, StatusReply } from "../../../api/wire";
import { DEFAULT_PORTS } from "../../../cluster/defaults";
import type { ClusterSpec } from "../../../cluster/spec";
import { DiagnosticsError } from "../../framework";
import { log } from "../../log";
import { sessionsOf } from "../peer-reference";
import { soonest, type PeerSession } from "../peer-session";
import { DEFAULT_DELETE_SECONDS, type ClusterModel } from "./schema";

export function sessionsFor(
  m: ClusterModel,
  o: { signal: AbortSignal; timeoutSeconds?: number; deleting?: boolean },
): PeerSession[] {
  const seconds = m.timeouts?.delete ?? DEFAULT_DELETE_SECONDS;
  return sessionsOf(m.peers, {
    caPem: m.ca_cert_pem,
    token: m.token,
    daemonPort: m.ports?.daemon ?? DEFAULT_PORTS.daemon,
    requestMs: o.deleting ? seconds * 1000 : undefined,
    ...o,
  });
}

const POLL_MS = 1_000;
/** For a new cluster to elect its first leader, and to pass all health checks once. */
const SETTLE_MS = 60_000;

/** Sends the request to all peers at once, and waits until they have formed the cluster. Idempotent. */
export function form(
  sessions: readonly PeerSession[],
  request: FormRequest,
  o: { timeoutSeconds: number; signal: AbortSignal },
): Promise<void> {
  return asDiagnostics(
    formCluster(sessions, request, {
      ...o,
      continues: "Completed steps stay: the next apply continues from here.",
      late: "If this is just slow, raise timeouts.create.",
      onProgress: (line) => log.info(line),
    }),
  );
}

/** Runs an action on all peers at once. The error names every peer on which it failed. */
export function everyPeer<R>(
  sessions: readonly PeerSession[],
  action: (session: PeerSession) => Promise<R>,
  failed: string,
): Promise<R[]> {
  return asDiagnostics(onEveryPeer(sessions, action, failed));
}

/** Turns a FormingError into diagnostics. */
function asDiagnostics<R>(work: Promise<R>): Promise<R> {
  return work.catch((error: unknown) => {
    if (!(error instanceof FormingError)) throw error;
    throw new DiagnosticsError(error.problems.map((p) => ({ severity: "error", ...p })));
  });
}

/** Waits, for a minute at most, until the cluster is healthy and has reached a generation. Returns its status. */
export async function settledStatus(
  sessions: readonly PeerSession[],
  signal: AbortSignal,
  generation = 0,
): Promise<StatusReply> {
  const deadline = performance.now() + SETTLE_MS;
  for (;;) {
    const status = await firstStatus(sessions);
    const settled =
      status.health === "ok" && status.leader && (status.cluster?.generation ?? 0) >= generation;
    if (settled || signal.aborted || performance.now() > deadline) return status;
    await sleep(POLL_MS, undefined, { signal }).catch(() => undefined);
  }
}

/** Status from the member that answers first. The answer of a peer without a cluster counts only if no member answers. */
export async function firstStatus(sessions: readonly PeerSession[]): Promise<StatusReply> {
  const replies: Promise<StatusReply>[] = [];
  const asMember = async ({ daemon }: PeerSession): Promise<StatusReply> => {
    const reply = daemon.status();
    replies.push(reply);
    const status = await reply;
    if (!status.cluster) throw new Error("not a member");
    return status;
  };
  return soonest(sessions, asMember).catch(() => Promise.any(replies));
}

/**
 * Checks, before anything is changed, that all VMs and daemons answer, and that the VMs fit together. Throws a DiagnosticsError that lists all
 * problems.
 */
export async function checkHosts(sessions: readonly PeerSession[], spec: ClusterSpec): Promise<void> {
  const { compareHosts, preflight } = await import("../../../host/index.js");
  const nothing = { requiredPorts: [], reachability: [] };
  const facts = await everyPeer(
    sessions,
    async (session) => {
      const host = await session.host();
      const look = preflight(host, { ...nothing, dataRoot: spec.dataRoot });
      const [found] = await Promise.all([look, session.daemon.health()]);
      return { name: session.name, facts: found.facts };
    },
    "cannot be reached",
  );
  const findings = compareHosts(facts).filter((f) => f.severity === "error");
  if (findings.length === 0) return;
  throw new DiagnosticsError(
    findings.map((f) => ({ severity: "error", summary: capitalised(f.what), detail: `${f.why}. ${f.fix}.` })),
  );
}

export const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** The message for a cluster whose peers all say that they belong to none. */
export const unformed = (name: string): { summary: string; detail: string } => ({
  summary: `The peers of ${name} report that they belong to no cluster`,
  detail:
    "Every VM was set up again, or the cluster was torn down by other means. Nothing is replaced automatically: " +
    "if it is really gone, remove it from the state (terraform state rm) and apply to form it again. " +
    "Then get its data back from a backup.",
});

/** Whether all peers say that they belong to no cluster. False if one of them is a member or doesn't answer. */
export function isUnformed(sessions: readonly PeerSession[]): Promise<boolean> {
  const mustBeAlone = async ({ name, daemon }: PeerSession): Promise<void> => {
    if ((await daemon.status()).cluster) throw new Error(`${name} is a member`);
  };
  return Promise.all(sessions.map(mustBeAlone)).then(
    () => true,
    () => false,
  );
}
