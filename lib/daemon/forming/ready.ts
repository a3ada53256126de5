import { etcdPeers } from "../../cluster/etcd";
import type { ProcessSpec } from "../../cluster/families";
import { hostPort, peerOf } from "../../cluster/host";
import { minioPeers } from "../../cluster/pool";
import { pulsarHealthUrl } from "../../cluster/queue";
import { rolesOf } from "../../cluster/roles";
import type { PeerAddress } from "../../cluster/spec";
import { MILVUS_SESSIONS, lostSessions } from "../../milvus/sessions";
import { containerName, etcdMemberName } from "../../render";
import { messageOf, until, within } from "../../util/wait";
import type { StepContext, StepExecutor } from "./step";

const CHECK_MS = 3_000;

interface Wait {
  /** What is waited for, as the start of a sentence. */
  readonly what: string;
  readonly deadlineMs: number;
  /** Services of this peer whose containers must run. Their problems are reported with what is missing. */
  readonly services?: (ctx: StepContext) => readonly string[];
  /** What is missing now, if anything. */
  readonly missing: (ctx: StepContext) => Promise<string | undefined>;
}

/** A step that waits until nothing is missing. */
export function waitStep({ what, deadlineMs, services = () => [], missing }: Wait): StepExecutor {
  const look = async (ctx: StepContext): Promise<string | undefined> => {
    const found = await missing(ctx);
    return found && [found, ...(await brokenContainers(ctx, services(ctx)))].join("; ");
  };
  return {
    isDone: async (ctx) => (await missing(ctx)) === undefined,
    run: (ctx) => until(() => look(ctx), { what, deadlineMs, signal: ctx.signal, onDetail: ctx.detail }),
  };
}

async function brokenContainers(ctx: StepContext, services: readonly string[]): Promise<string[]> {
  const containers = await ctx.adapters.docker.compose.containers();
  const broken = containers.filter(({ health }) => health === "stopped" || health === "unhealthy");
  return broken
    .filter(({ service }) => services.includes(service))
    .map(({ service, status }) => {
      return `${service} on ${ctx.identity.name} is "${status}": see docker logs ${containerName(service)} there`;
    });
}

/** Checks all at once: "2 of 3 members answer; peer-3 (198.18.0.13:2379): connection refused", or undefined if all are fine. */
export async function tally<T>(
  noun: string,
  all: readonly T[],
  check: (one: T) => Promise<string | undefined>,
): Promise<string | undefined> {
  const problems = (await Promise.all(all.map(check))).filter((problem) => problem !== undefined);
  if (problems.length === 0) return undefined;
  return `${all.length - problems.length} of ${all.length} ${noun}; ${problems.join("; ")}`;
}

async function problemAt(
  where: string,
  check: () => Promise<string | undefined>,
): Promise<string | undefined> {
  const problem = await check().catch(messageOf);
  return problem === undefined ? undefined : `${where}: ${problem}`;
}

/** Waits for all members, not just a quorum: a cluster that starts without one might not survive the loss of another. */
export const etcd = waitStep({
  what: "etcd",
  deadlineMs: 180_000,
  services: () => ["etcd"],
  missing: (ctx) => tally("members respond", etcdPeers(ctx.spec), (peer) => memberProblem(ctx, peer)),
});

function memberProblem({ adapters, spec }: StepContext, peer: PeerAddress): Promise<string | undefined> {
  const at = hostPort(peer.address, spec.ports.etcdClient);
  return problemAt(`${peer.name} (${at})`, async () => {
    const status = await within(CHECK_MS, "etcd", adapters.store.memberStatus(`https://${at}`));
    if (!status.hasLeader) return "it sees no leader";
    const unknown = etcdPeers(spec).filter((p) => !status.members.includes(etcdMemberName(p)));
    if (unknown.length === 0) return undefined;
    return `it does not know ${unknown.map((p) => p.name).join(", ")} yet`;
  });
}

/** /minio/health/cluster answers 200 when every erasure set has write quorum. Source: minio/minio cmd/healthcheck-handler.go. */
export const storage = waitStep({
  what: "MinIO",
  deadlineMs: 240_000,
  services: () => ["minio"],
  missing: ({ adapters, spec }) =>
    tally("nodes report write quorum", minioPeers(spec), ({ name, address }) => {
      const at = hostPort(address, spec.ports.minio);
      return problemAt(`${name} (${at})`, async () => {
        const { status } = await adapters.http.get(`https://${at}/minio/health/cluster`, CHECK_MS);
        return status === 200 ? undefined : `no write quorum yet (${status})`;
      });
    }),
});

/** The broker answers "ok" after it has written and read a message. Source: apache/pulsar broker/admin/impl/BrokersBase.java. */
export const queue = waitStep({
  what: "Pulsar",
  deadlineMs: 240_000,
  services: () => ["pulsar"],
  missing: ({ adapters, spec, secrets, identity }) =>
    problemAt(`Pulsar on ${identity.name}`, async () => {
      const { status, body } = await adapters.http.send({
        method: "GET",
        url: pulsarHealthUrl(spec),
        timeoutMs: 10_000,
        headers: { Authorization: `Bearer ${secrets.pulsarToken}` },
      });
      return status === 200 && body.trim() === "ok" ? undefined : `it is not ready (${status})`;
    }),
});

/** Waits for every role of this peer. A standby coordinator counts as healthy. Source: milvus-io/milvus internal/http/healthz. */
export const milvus = waitStep({
  what: "Milvus",
  deadlineMs: 300_000,
  services: (ctx) => ownRoles(ctx).map((role) => role.name),
  missing: async (ctx) => {
    const roles = ownRoles(ctx);
    const found = await tally("roles are healthy", roles, (role) => roleProblem(ctx, role));
    if (found !== undefined) await restartLost(ctx, roles);
    return found;
  },
});

function ownRoles({ spec, identity }: StepContext): readonly ProcessSpec[] {
  return rolesOf(spec, peerOf(spec, identity.name));
}

function roleProblem(
  { adapters, identity, spec }: StepContext,
  { name, metricsIndex }: ProcessSpec,
): Promise<string | undefined> {
  const at = `127.0.0.1:${spec.ports.milvusMetricsBase + metricsIndex}`;
  return problemAt(`${name} on ${identity.name} (${at})`, async () => {
    const { status, body } = await adapters.http.get(`http://${at}/healthz`, CHECK_MS);
    return status === 200 ? undefined : body.trim().slice(0, 200) || String(status);
  });
}

/**
 * Restarts unhealthy coordinators without a session. If a host is so busy that a lease expires while the cluster is being formed, Milvus 2.3.5
 * never creates a new one (see milvus/sessions.ts). The watchdog, which would notice, only starts later.
 */
async function restartLost(
  { adapters, identity }: StepContext,
  roles: readonly ProcessSpec[],
): Promise<void> {
  const sick = (await adapters.docker.compose.containers()).filter((c) => c.health === "unhealthy");
  const suspects = roles.filter(
    ({ name, activeStandby }) => activeStandby.length > 0 && sick.some(({ service }) => service === name),
  );
  if (suspects.length === 0) return;
  const sessions = await adapters.store.list(MILVUS_SESSIONS);
  const lost = suspects.filter((role) => lostSessions(role, sessions, identity.address).length > 0);
  for (const { name } of lost) await adapters.docker.components.restart(name);
}
