import { longestDrainMs } from "../../../cluster/drain";
import { namesOf } from "../../../cluster/host";
import { hasMinio, nearestFirst } from "../../../cluster/pool";
import { rolesIn } from "../../../cluster/roles";
import { MinioAdapter } from "../../../minio/adapter";
import { REDISCOVERY_S } from "../../../minio/heal";
import { repairedServices, withoutData } from "../../../plan/lost";
import { REPAIR_MS, repairPeer, reportComponents } from "../../tasks/containers";
import { attempt, waitFor } from "../steps";
import type { JobContext } from "../type";
import { beginChange, type ChangeContext, type ChangeExecutor } from "./context";

/** From the start of containers until their components answer. */
const HEALTHY_MS = 300_000;
/** Time for Milvus' roles to recover once everything that they need is back. */
const RECOVERY_MS = 120_000;
/** Disks of some TiB take hours. */
export const HEAL_MS = 24 * 3_600_000;
/** A scan can miss an object because of a lock or a short outage. */
const HEAL_SCANS = 3;

/** Restores what is missing on all peers at once: nobody can use it now anyway. */
export const repair: ChangeExecutor = {
  run: async (ctx, { peers }) => {
    const { from: spec, drift = [] } = ctx.params;
    const repaired = peers.map(async (peer) => {
      const params = { spec, drift: [] };
      const { services } = await ctx.tasks.run(peer, repairPeer, params, {
        deadlineMs: REPAIR_MS + longestDrainMs(ctx.spec),
      });
      if (services.length > 0) ctx.log(`${peer}: ${services.join(", ")} are restored`);
    });
    await Promise.all(repaired);
    // Without Pulsar, no role of Milvus is healthy.
    const later = withoutData("pulsar", spec, drift).length > 0 ? namesOf(rolesIn(spec)) : [];
    const healthy = peers.map((peer) => {
      const services = repairedServices(spec, peer, drift).filter((service) => !later.includes(service));
      const missing = (): Promise<string | undefined> => unhealthyOn(ctx, peer, services);
      const limits = { deadlineMs: HEALTHY_MS, everyMs: 1_000 };
      return waitFor(ctx, `what was restored on ${peer}`, missing, limits);
    });
    await Promise.all(healthy);
    if (later.length === 0) await untilRecovered(ctx);
  },
};

/** While e.g. Pulsar is missing on one peer, Milvus' roles become unhealthy on all. The next step reports those that don't recover. */
async function untilRecovered(ctx: ChangeContext): Promise<void> {
  const { from: spec } = ctx.params;
  const roles = namesOf(rolesIn(spec));
  const recovered = spec.peers.map(({ name }) => {
    // Doesn't wait for a peer that can't be reached.
    const missing = async (): Promise<string | undefined> =>
      (await attempt(ctx, () => unhealthyOn(ctx, name, roles))).result;
    const limits = { deadlineMs: RECOVERY_MS, everyMs: 1_000 };
    return attempt(ctx, () => waitFor(ctx, `Milvus' roles on ${name}`, missing, limits));
  });
  await Promise.all(recovered);
}

/** Names the components of a peer that are not healthy: all, or those of some services. */
export async function unhealthyOn(
  { tasks }: Pick<JobContext, "tasks">,
  peer: string,
  services?: readonly string[],
): Promise<string | undefined> {
  const { components } = await tasks.run(peer, reportComponents, {});
  const found = components.filter((c) => c.health !== "healthy" && (services?.includes(c.name) ?? true));
  return found.length === 0 ? undefined : found.map((c) => `${c.name} is ${c.health}`).join(", ");
}

export const heal: ChangeExecutor = {
  run: async (ctx, { peers }) => {
    await beginChange(ctx);
    await healDrives(ctx, peers);
  },
};

/**
 * Waits until the drives of some peers are online and MinIO has rebuilt every object. If this daemon is already healing, the
 * attempt fails and is retried.
 */
export async function healDrives(ctx: ChangeContext, peers: readonly string[]): Promise<void> {
  const { identity, adapters, params, signal } = ctx;
  if (!hasMinio(params.to)) return;
  const minio = new MinioAdapter(adapters.http, params.to, (await ctx.secretsOf(params.to)).cluster);
  const [via] = nearestFirst(params.to, identity.name);
  let scans = 0;
  let incomplete: string | undefined;
  const missing = async (): Promise<string | undefined> => {
    ctx.safePoint();
    const nodes = await minio.nodes(via!);
    const offline = nodes.filter((n) => n.drivesOnline < n.drives);
    if (offline.length > 0) return `drives of ${offline.map((n) => n.peer).join(", ")} are offline`;
    const started = nodes.filter((n) => n.uptime < REDISCOVERY_S);
    if (started.length > 0)
      return `some MinIO nodes may not use the drives of ${started.map((n) => n.peer).join(", ")} yet`;
    incomplete = await minio.heal(via!, signal, () => ctx.safePoint());
    return ++scans < HEAL_SCANS ? incomplete : undefined;
  };
  const what = `the drives of ${peers.join(", ")}, rebuilt by MinIO`;
  await waitFor(ctx, what, missing, { deadlineMs: HEAL_MS, everyMs: 1_000 });
  if (incomplete !== undefined)
    throw new Error(
      `MinIO did not rebuild the drives of ${peers.join(", ")} in ${HEAL_SCANS} scans: ${incomplete}. ` +
        "Check the drives (milvus-onprem status) and docker logs milvus-minio, repair or delete these objects, and retry",
    );
  ctx.log(`MinIO has rebuilt the drives of ${peers.join(", ")}`);
}
