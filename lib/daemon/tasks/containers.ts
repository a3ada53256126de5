import { z } from "zod";
import { version } from "../../../package.json";
import type { ComponentStatus } from "../../api/wire";
import { DRAINED_SERVICES, longestDrainMs } from "../../cluster/drain";
import { peerOf } from "../../cluster/host";
import type { ClusterSpec } from "../../cluster/spec";
import { repairedServices } from "../../plan/lost";
import { containerName, fingerprints, peerServices } from "../../render";
import { NGINX_CONF } from "../../render/nginx";
import type { Service } from "../../render/service";
import { specDigest } from "../../util/digest";
import { until } from "../../util/wait";
import { drift } from "../../api/schemas/replies";
import { clusterSpec as spec } from "../../api/schemas/requests";
import { images } from "../forming/images";
import { makeDataDirs } from "../forming/start";
import { localDrift } from "../status/drift";
import { localComponent, localStatus, type LocalView } from "../status/local";
import { stopAndEndSessions } from "./former-sessions";
import { stopAfterHandover } from "./hand-over";
import { nothing, type Nothing, type PeerTask, type TaskContext } from "./task";

/** From the start of a new container until its component answers; none takes longer on a healthy host. */
const HEALTHY_MS = 240_000;
/** Includes the time to drain, stop, create and start. */
export const recreateMs = (...specs: readonly ClusterSpec[]): number =>
  HEALTHY_MS + longestDrainMs(...specs) + 200_000;
/** To drain a peer, and then stop its services one after the other. */
export const drainPeerMs = (...specs: readonly ClusterSpec[]): number => longestDrainMs(...specs) + 300_000;
/** To pull an image, to stop containers whose files are gone, and to start them. */
export const REPAIR_MS = 600_000;
/** How long the watchdog ignores a stopped service: until the spec without it is in force here, or the VM has rebooted. */
export const STOPPED_MS = 3_600_000;
/** For a query or streaming node that no other can take over from: all its data is in the log or the object store. */
const ALONE_SECONDS = 2;

/** One owner for all of these tasks, so that recreating a service ends the hold that stopping it has set. */
const OWNER = "change";

const files = z.strictObject({ spec, reload: z.boolean() });

/** Writes the configuration files of a spec. With `reload`, nginx reads its own again, without losing a connection. */
export const writeFiles: PeerTask<z.infer<typeof files>, void> = {
  name: "write-files",
  params: files,
  run: async ({ spec, reload }, ctx) => {
    await ctx.adapters.files.write(spec, (await ctx.secrets(spec)).cluster);
    if (reload) await reloadNginx(ctx);
  },
};

function reloadNginx({ adapters }: TaskContext): Promise<void> {
  return adapters.docker.components.signal("nginx", "SIGHUP");
}

const inSpec = z.strictObject({ spec });

export const pullImages: PeerTask<z.infer<typeof inSpec>, void> = {
  name: "pull-images",
  params: inSpec,
  run: async ({ spec }, { adapters, config, secrets, signal }) => {
    const { registryAuth, cluster } = await secrets(spec);
    await images.run({
      spec,
      specDigest: specDigest(spec),
      secrets: cluster,
      registryAuth,
      identity: config.identity,
      adapters,
      signal,
      detail: () => undefined,
    });
  },
};

const some = z.strictObject({
  spec,
  services: z.array(z.string().min(1)).min(1),
  /** Recreates also the containers that match the spec. */
  force: z.boolean().optional(),
});

interface Recreated {
  readonly changed: string[];
  /** How other query nodes took over from this one, if they did. */
  readonly handover?: string;
}

/** Recreates containers that don't match the spec, and waits until their components are healthy. */
export const recreateWithin = (healthyMs: number): PeerTask<z.infer<typeof some>, Recreated> => ({
  name: "recreate",
  params: some,
  run: async ({ spec, services, force }, ctx) => {
    const { adapters } = ctx;
    const all = ownServices(ctx, spec);
    const unknown = services.filter((service) => !all[service]);
    if (unknown.length > 0)
      throw new Error(`the spec has no ${unknown.join(", ")} on ${ctx.config.identity.name}`);
    const written = await adapters.files.write(spec, (await ctx.secrets(spec)).cluster);
    // Milvus reaches etcd and MinIO through nginx, so nginx needs its new configuration first.
    if (written.includes(NGINX_CONF) && !services.includes("nginx")) await reloadNginx(ctx);
    const changed = force ? services : await outdated(ctx, spec, services);
    return whileHeld(ctx, spec, services, "a change of the cluster recreates it", async () => {
      const handover = changed.length > 0 ? await replace(ctx, spec, changed) : undefined;
      await Promise.all(services.map((service) => healthy(ctx, spec, service, healthyMs)));
      return { changed, handover };
    });
  },
});

export const recreate = recreateWithin(HEALTHY_MS);

async function replace(ctx: TaskContext, spec: ClusterSpec, services: string[]): Promise<string | undefined> {
  const { adapters, signal } = ctx;
  await ctx.beforeStop(services);
  for (const service of services) await makeDataDirs(adapters, ownServices(ctx, spec)[service]!);
  const recreate = (): Promise<void> =>
    adapters.docker.compose.recreate(services, signal, longestDrainMs(ctx.spec, spec));
  return stopAfterHandover(ctx, spec, services, () => stopAndEndSessions(ctx, spec, services, recreate));
}

/** Those of some services that a spec has on a peer; none if it has no such peer. */
export function servicesOn(spec: ClusterSpec, name: string, services: readonly string[]): string[] {
  const peer = spec.peers.find((p) => p.name === name);
  const own = peer ? peerServices(spec, peer) : {};
  return services.filter((service) => own[service] !== undefined);
}

function ownServices({ config }: TaskContext, spec: ClusterSpec): Record<string, Service> {
  return peerServices(spec, peerOf(spec, config.identity.name));
}

/** Keeps the watchdog away from some services while work on them lasts. */
async function whileHeld<T>(
  { holds, spec: current }: TaskContext,
  spec: ClusterSpec,
  services: readonly string[],
  why: string,
  work: () => Promise<T>,
): Promise<T> {
  for (const service of services) holds.set(OWNER, service, why, recreateMs(current, spec));
  try {
    return await work();
  } finally {
    for (const service of services) holds.release(OWNER, service);
  }
}

/** Reports which services have a running container that matches the spec. */
export const reportMade: PeerTask<Omit<z.infer<typeof some>, "force">, { made: string[] }> = {
  name: "report-made",
  params: some.omit({ force: true }),
  run: async ({ spec, services }, ctx) => {
    const others = await outdated(ctx, spec, services);
    return { made: services.filter((service) => !others.includes(service)) };
  },
};

/** A matching container that doesn't run counts as outdated: a daemon may have died between creating and starting it. */
async function outdated(ctx: TaskContext, spec: ClusterSpec, services: readonly string[]): Promise<string[]> {
  const wanted = fingerprints(spec, peerOf(spec, ctx.config.identity.name));
  const running = (await ctx.adapters.docker.compose.containers()).filter(
    ({ health }) => health !== "stopped",
  );
  return services.filter(
    (service) => !running.some((c) => c.service === service && c.fingerprint === wanted[service]),
  );
}

function healthy(ctx: TaskContext, spec: ClusterSpec, service: string, deadlineMs: number): Promise<void> {
  const problem = async (): Promise<string | undefined> => {
    const found = await localComponent(localView(ctx, spec), spec, service);
    if (found.health === "healthy" && !found.detail?.startsWith("no session")) return undefined;
    const detail = found.detail === undefined ? "" : ` (${found.detail})`;
    return `it is ${found.health}${detail}: see docker logs ${containerName(service)} there`;
  };
  const what = `${service} on ${ctx.config.identity.name}`;
  return until(problem, { what, deadlineMs, everyMs: 500, signal: ctx.signal });
}

/** Reports the health of this peer's components. */
export const reportComponents: PeerTask<Nothing, { components: readonly ComponentStatus[] }> = {
  name: "report-components",
  params: nothing,
  run: async (_, ctx) => {
    const { components, error } = await localStatus(localView(ctx, ctx.spec));
    if (error !== undefined) throw new Error(error);
    return { components };
  },
};

function localView({ config, adapters }: TaskContext, spec: ClusterSpec): LocalView {
  return { identity: config.identity, state: { state: "member", spec }, daemonVersion: version, adapters };
}

const repair = z.strictObject({
  spec,
  /** What was missing before: containers still have the removed files mounted, even if new ones are there again. */
  drift: z.array(drift).max(1_000),
});

/** Restores missing files, directories and containers. It doesn't wait until containers are healthy. */
export const repairPeer: PeerTask<z.infer<typeof repair>, { services: string[] }> = {
  name: "repair",
  params: repair,
  run: async ({ spec, drift: before }, ctx) => {
    const { adapters, signal } = ctx;
    const { name } = ctx.config.identity;
    const { cluster } = await ctx.secrets(spec);
    const lost = [...before, ...(await localDrift(name, spec, cluster, adapters, ctx.certificates))];
    await adapters.files.write(spec, cluster);
    const services = repairedServices(spec, name, lost);
    if (services.length === 0) return { services };
    await pullImages.run({ spec }, ctx);
    await whileHeld(ctx, spec, services, "it is restored, because part of it was missing", async () => {
      for (const service of services) await makeDataDirs(adapters, ownServices(ctx, spec)[service]!);
      await adapters.docker.compose.recreate(services, signal, longestDrainMs(spec));
    });
    return { services };
  },
};

const stop = z.strictObject({
  services: z.array(z.string().min(1)),
  /** Other query nodes take over first, if this version of Milvus has an API for it. */
  handOver: z.boolean().optional(),
  /** The containers stay, so that Docker starts them at the next boot. */
  keep: z.boolean().optional(),
});

/** Stops components one after the other, each within its grace period. */
export const stopServices: PeerTask<z.infer<typeof stop>, { handover?: string }> = {
  name: "stop-services",
  params: stop,
  run: async ({ services, handOver, keep }, ctx) => {
    const { adapters, holds } = ctx;
    const why = keep ? "its VM is about to be rebooted" : "it no longer belongs on this peer";
    for (const service of services) holds.set(OWNER, service, why, STOPPED_MS + longestDrainMs(ctx.spec));
    await ctx.beforeStop(services);
    const stopAll = async (): Promise<void> => {
      for (const service of services) {
        const seconds = DRAINED_SERVICES.includes(service) && !handOver ? ALONE_SECONDS : undefined;
        await stopAndEndSessions(ctx, ctx.spec, [service], () =>
          adapters.docker.components[keep ? "stop" : "remove"](service, seconds),
        );
      }
    };
    return { handover: await stopAfterHandover(ctx, ctx.spec, handOver ? services : [], stopAll) };
  },
};

/** Takes this peer out of the cluster once it has answered: its containers are removed, its data stays. */
export const dismissPeer: PeerTask<Nothing, void> = {
  name: "dismiss",
  params: nothing,
  run: async (_, { leave }) => leave(),
};
