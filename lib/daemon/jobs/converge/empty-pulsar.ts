import { namesOf } from "../../../cluster/host";
import { pulsarHost } from "../../../cluster/queue";
import { rolesIn } from "../../../cluster/roles";
import { MILVUS_CHECKPOINTS, atBeginning } from "../../../milvus/checkpoints";
import { MILVUS_SESSIONS, rolesAt } from "../../../milvus/sessions";
import { awayPulsarHost, begunElsewhere, lostPulsarHost } from "../../../plan/queue";
import { until } from "../../../util/wait";
import { GIVEN_UP, keys } from "../../store/keys";
import { servicesOn, stopServices } from "../../tasks/containers";
import { adoptPulsarData, reportPulsarData } from "../../tasks/pulsar";
import { attempt } from "../steps";
import { recreateOn, STOP_MS, stopInLayers } from "./containers";
import { beginChange, type ChangeContext, type ChangeExecutor, steadyPeers } from "./context";
import { testService } from "./gate";
import { startPulsar } from "./move-pulsar";

/** A host that is up answers at once. */
const ALIVE_MS = 10_000;
/** Longer than the session of a process that has just died. */
const SILENT_MS = 60_000;
/** Fewer than etcd takes in one transaction (128). */
const BATCH = 64;

/** Starts an empty Pulsar on another peer, because its host is lost with its data. */
export const beginPulsar: ChangeExecutor = {
  run: async (ctx) => {
    const target = pulsarHost(ctx.params.to)!;
    const { unfinished } = ctx.params;
    const continues =
      ctx.result["pulsarBegins"] === target ||
      (unfinished !== undefined && pulsarHost(unfinished) === target);
    if (!continues) await refuseAlive(ctx);
    await refuseOtherData(ctx, target, continues);
    await refuseUnknownCheckpoints(ctx);
    await beginChange(ctx);
    await ctx.setResult({ pulsarBegins: target });
    ctx.safePoint();
    await takeRight(ctx);
    // The lost host may have come back while Milvus stopped.
    await restartEmpty(ctx, target, () => silent(ctx, lostPulsarHost(ctx.params)!.address));
  },
};

/** Starts an empty Pulsar where it was, because its data was removed there. */
export const emptyPulsar: ChangeExecutor = {
  run: async (ctx) => {
    const host = pulsarHost(ctx.params.to)!;
    const o = { deadlineMs: STOP_MS };
    const { inPlace } = await ctx.tasks.run(host, reportPulsarData, {}, o);
    if (inPlace && ctx.result["pulsarIsEmpty"] === undefined)
      return ctx.log(`${host} has Pulsar's data again: there is nothing to do`);
    await refuseUnknownCheckpoints(ctx);
    await beginChange(ctx);
    await ctx.setResult({ pulsarIsEmpty: true });
    ctx.safePoint();
    // Pulsar may still run with files that are deleted.
    await restartEmpty(ctx, host, () => ctx.tasks.run(host, stopServices, { services: ["pulsar"] }, o));
  },
};

/**
 * Milvus' roles stop before the checkpoints are reset, because a running data coordinator would overwrite them. If this is repeated after a
 * takeover, Milvus only reads the channels from the beginning once more, and skips what is older than a checkpoint's time.
 */
async function restartEmpty(
  ctx: ChangeContext,
  host: string,
  whileStopped: () => Promise<unknown>,
): Promise<void> {
  const { from } = ctx.params;
  const spec = begunElsewhere(ctx.params);
  const peers = namesOf(steadyPeers(ctx.params));
  await stopInLayers(ctx, from, ({ name }) => servicesOn(from, name, namesOf(rolesIn(from))));
  ctx.log("Milvus' roles are stopped");
  await whileStopped();
  await resetCheckpoints(ctx);
  await startPulsar(ctx, spec, host, peers);
  ctx.detail("starting Milvus' roles");
  // All at once, because they wait for each other.
  const started = peers.map(async (name) => {
    const own = servicesOn(spec, name, namesOf(rolesIn(spec)));
    if (own.length > 0) await recreateOn(ctx, spec, name, own);
  });
  await Promise.all(started);
  ctx.log("Milvus' roles run again, and load what was loaded");
  await testService(ctx, `with an empty Pulsar on ${host}`);
}

/** Data on a host that is up is not given up, because Pulsar can move with it. */
async function refuseAlive(ctx: ChangeContext): Promise<void> {
  const { from: spec } = ctx.params;
  const { name, address } = lostPulsarHost(ctx.params)!;
  const { result } = await attempt(ctx, () =>
    ctx.tasks.run(name, reportPulsarData, {}, { spec, deadlineMs: ALIVE_MS }),
  );
  if (result?.inPlace)
    throw new Error(
      `${name} (${address}) is not lost: it responds, and has Pulsar's data. Remove lostHost and keep the peer, so that Pulsar ` +
        "moves with its data; nothing was changed",
    );
  await silent(ctx, address);
}

/** Waits until no role of Milvus lives on the lost VM. A data coordinator there would overwrite the reset checkpoints. */
async function silent(ctx: ChangeContext, address: string): Promise<void> {
  const living = async (): Promise<string | undefined> => {
    const names = rolesAt(await ctx.adapters.store.list(MILVUS_SESSIONS), address);
    return names.length === 0 ? undefined : `Milvus' ${names.join(", ")} still run there: switch that VM off`;
  };
  const what = `the shutdown of Milvus on the lost VM at ${address}`;
  await until(living, { what, deadlineMs: SILENT_MS, everyMs: 1_000, signal: ctx.signal });
}

/** Refuses data that was there before this change, because somebody may need it. A complete copy from an unfinished move is used. */
async function refuseOtherData(ctx: ChangeContext, target: string, continues: boolean): Promise<void> {
  const { inPlace, arrived } = await ctx.tasks.run(target, reportPulsarData, {});
  if (inPlace && !continues)
    throw new Error(`${target} already has Pulsar data: move it away, and try again; nothing was changed`);
  if (inPlace || !arrived || !continues) return;
  await ctx.tasks.run(target, adoptPulsarData, {});
  ctx.log(`${target} uses its copy of the lost host's data, which is complete`);
}

/** Throws before Milvus stops if this version stores its checkpoints in an unknown format. */
async function refuseUnknownCheckpoints(ctx: ChangeContext): Promise<void> {
  for (const { value } of await ctx.adapters.store.bytes(MILVUS_CHECKPOINTS)) atBeginning(value);
}

/** Takes the right to run Pulsar from a lost host, so that it doesn't start Pulsar if it comes back before it knows the new spec. */
async function takeRight(ctx: ChangeContext): Promise<void> {
  const away = awayPulsarHost(ctx.params);
  if (away === undefined) return;
  const key = keys(ctx.identity.clusterId).pulsar;
  const held = async (): Promise<string | undefined> => {
    const { pulsar } = await ctx.records.read();
    if (pulsar?.value === GIVEN_UP) return undefined;
    if (pulsar) return `${pulsar.value} has it`;
    await ctx.records.commit([{ key, value: GIVEN_UP, expected: "0" }]);
    return undefined;
  };
  const what = `the expiry of ${away.name}'s Pulsar lease`;
  await until(held, { what, deadlineMs: SILENT_MS, everyMs: 1_000, signal: ctx.signal });
}

/** Sets Milvus' checkpoints to the beginning of their channels. Fails if somebody changes one meanwhile. */
async function resetCheckpoints(ctx: ChangeContext): Promise<void> {
  const found = await ctx.adapters.store.bytes(MILVUS_CHECKPOINTS);
  const changes = found.map(({ key, value, modRevision: expected }) => {
    return { key, value: atBeginning(value), expected };
  });
  for (let i = 0; i < changes.length; i += BATCH) await ctx.records.commit(changes.slice(i, i + BATCH));
  ctx.log(`${found.length} Milvus checkpoints are set to the beginning of their channels`);
}
