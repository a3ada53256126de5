import { z } from "zod";
import { ownMember } from "../../../cluster/own-member";
import { pulsarHost } from "../../../cluster/queue";
import type { ClusterSpec } from "../../../cluster/spec";
import { stopLayers } from "../../../plan/layers";
import { drainPeerMs, servicesOn, STOPPED_MS, stopServices } from "../../tasks/containers";
import { rebootVm, reportBoot } from "../../tasks/vm";
import { checkWithout } from "../converge/check";
import { refuseUnfinished, type ChangeContext } from "../converge/context";
import { ServiceGate } from "../converge/gate";
import { awaitRecovery } from "../converge/recovery";
import { healDrives, unhealthyOn } from "../converge/repair";
import { clusterStatus, leaveToNextLeader, waitFor } from "../steps";
import { BadJob, type JobContext, type JobStep, type JobType } from "../type";

/** From the boot of a VM until everything there is healthy. */
const HEALTHY_MS = 900_000;

const params = z.strictObject({
  peers: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe("Names of the peers whose VMs are rebooted, one at a time; by default all"),
});
type Params = z.infer<typeof params>;
type Context = JobContext<Params>;

/** Takes one peer after the other out of service, waits until its VM has rebooted, and until the cluster is healthy again. */
export const reboot: JobType<Params> = {
  name: "reboot",
  title: "Drain one peer after the other for a reboot of its VM, and wait until it is back and healthy",
  params,
  lock: "topology",
  steps: ({ peers }, spec) =>
    chosen(peers, spec).flatMap((name) => [drain(name), wait(name, spec), rejoin(name)]),
};

function chosen(names: Params["peers"], { peers }: ClusterSpec): string[] {
  const all = peers.map(({ name }) => name);
  const unknown = names?.filter((name) => !all.includes(name)) ?? [];
  if (unknown.length > 0)
    throw new BadJob(
      `/params/peers: the cluster has no ${unknown.join(", ")}; its peers are ${all.join(", ")}`,
    );
  return names ? [...new Set(names)] : all;
}

const drain = (name: string): JobStep<Params> => ({
  name: `drain ${name}`,
  title: `Check that the cluster is healthy, and stop what runs on ${name}`,
  isDone: (ctx) => isRebooted(ctx, name),
  run: async (ctx) => {
    ctx.safePoint();
    const begun = ownMember(boots(ctx), name) !== undefined;
    if (!begun) {
      await refuseUnfinished(ctx, "rebooted");
      await checkWithout(unchanged(ctx), name);
    }
    await leaveItToOthers(ctx, name);
    if (!begun) {
      const { boot } = await ctx.tasks.run(name, reportBoot, {});
      await ctx.setResult({ boots: { ...boots(ctx), [name]: boot } });
    }
    const order = stopLayers(ctx.spec).flatMap((layer) => layer.services);
    const params = { services: servicesOn(ctx.spec, name, order), handOver: true, keep: true };
    const { handover } = await ctx.tasks.run(name, stopServices, params, {
      deadlineMs: drainPeerMs(ctx.spec),
    });
    if (handover !== undefined) ctx.log(`${name}: querynode: ${handover}`);
  },
});

const wait = (name: string, spec: ClusterSpec): JobStep<Params> => ({
  name: `reboot ${name}`,
  title: `Wait until the VM of ${name} has been rebooted${pulsarHost(spec) === name ? "; writes wait for its Pulsar meanwhile" : ""}`,
  isDone: (ctx) => isRebooted(ctx, name),
  run: async (ctx) => {
    await leaveItToOthers(ctx, name);
    let request: string | undefined;
    const missing = async (): Promise<string | undefined> => {
      ctx.safePoint();
      if (await isRebooted(ctx, name)) return undefined;
      return (request ??= await requestReboot(ctx, name));
    };
    await waitFor(ctx, `the reboot of ${name}`, missing, { deadlineMs: STOPPED_MS, everyMs: 2_000 });
    ctx.log(`the VM of ${name} has been rebooted`);
  },
});

const rejoin = (name: string): JobStep<Params> => ({
  name: `rejoin ${name}`,
  title: `Wait until the components and drives of ${name} are healthy, and reads and writes work`,
  run: async (ctx) => {
    const unhealthy = async (): Promise<string | undefined> => {
      ctx.safePoint();
      return unhealthyOn(ctx, name);
    };
    const limits = { deadlineMs: HEALTHY_MS, everyMs: 1_000 };
    await waitFor(ctx, `the components of ${name}`, unhealthy, limits);
    await healDrives(unchanged(ctx), [name]);
    // So that the health is ok when the job ends. While paused, the record of unhealed peers stays.
    if (!(await clusterStatus(ctx)).paused) await awaitRecovery(unchanged(ctx));
    const gate = new ServiceGate(unchanged(ctx));
    await gate.pass(`after the reboot of ${name}`);
    await gate.close();
  },
});

/** The next leader watches the reboot. In a cluster of one peer, the job continues when that peer is back. */
async function leaveItToOthers(ctx: Context, name: string): Promise<void> {
  if (ctx.spec.peers.length > 1) await leaveToNextLeader(ctx, name);
}

/** Reboots the VM if the daemon may do that; otherwise a person has to. Returns what the job waits for. */
async function requestReboot(ctx: Context, name: string): Promise<string> {
  const { mayReboot } = await ctx.tasks.run(name, reportBoot, {});
  if (mayReboot) await ctx.tasks.run(name, rebootVm, {});
  ctx.log(mayReboot ? `${name} reboots its VM` : `reboot the VM of ${name} now`);
  return mayReboot ? "it is under way" : "reboot it now";
}

async function isRebooted(ctx: Context, name: string): Promise<boolean> {
  const before = ownMember(boots(ctx), name);
  return before !== undefined && (await ctx.tasks.run(name, reportBoot, {})).boot !== before;
}

/** The boot id that each VM had before. */
function boots({ result }: Context): Readonly<Record<string, string>> {
  return (result.boots as Record<string, string> | undefined) ?? {};
}

/** A change that does nothing, to run the same checks as before a change. */
function unchanged(ctx: Context): ChangeContext {
  return { ...ctx, params: { from: ctx.spec, to: ctx.spec } };
}
