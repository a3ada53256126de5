import { readdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { dataDir } from "../../cluster/disks";
import { peerOf } from "../../cluster/host";
import { ETCD_LOG } from "../../plan/lost";
import { peerServices } from "../../render";
import { namesIn, unlessMissing } from "../../util/files";
import { clusterSpec as spec } from "../../api/schemas/requests";
import { makeDataDirs } from "../forming/start";
import type { PeerTask } from "./task";

const ETCD = "etcd";
const inSpec = z.strictObject({ spec });
type InSpec = z.infer<typeof inSpec>;

const membership = z.strictObject({
  spec,
  /** All members, including this peer's own. */
  members: z.array(z.strictObject({ name: z.string().min(1), peerUrl: z.string().min(1) })).min(2),
});

/** Starts this peer's member of etcd, which joins the others. A member that runs already is left alone. */
export const beginEtcd: PeerTask<z.infer<typeof membership>, void> = {
  name: "begin-etcd",
  params: membership,
  run: async ({ spec, members }, { config, adapters, secrets, signal }) => {
    const found = (await adapters.docker.compose.containers()).find((c) => c.service === ETCD);
    const isRunning = found !== undefined && found.health !== "stopped";
    // A container that runs without data is a former member's, whose data was deleted.
    if (isRunning && (await namesIn(dataDir(spec, ETCD))).length > 0) return;
    await adapters.files.write(spec, (await secrets(spec)).cluster, members);
    await makeDataDirs(adapters, peerServices(spec, peerOf(spec, config.identity.name))[ETCD]!);
    await adapters.docker.compose.recreate([ETCD], signal);
  },
};

/** Reports whether etcd's data directory holds anything. A new member must start without data. */
export const lookForEtcdData: PeerTask<InSpec, { path: string; holdsData: boolean }> = {
  name: "look-for-etcd-data",
  params: inSpec,
  run: async ({ spec }) => {
    const path = dataDir(spec, ETCD);
    return { path, holdsData: (await namesIn(path)).length > 0 };
  },
};

/** Reports whether this peer's member still has its write-ahead log. Without the log it can't continue. */
export const reportEtcdLog: PeerTask<InSpec, { there: boolean }> = {
  name: "report-etcd-log",
  params: inSpec,
  run: async ({ spec }) => {
    const names = await readdir(join(dataDir(spec, ETCD), ETCD_LOG)).catch(() => []);
    return { there: names.length > 0 };
  },
};

const forget = z.strictObject({
  spec,
  /** New name for the old member's data: after a start without its log, an empty database is there, too. */
  aside: z.string().regex(/^member\.old-[\w-]+$/),
});

/** Stops this peer's member and moves its remaining data aside, so that a new member can start. */
export const forgetEtcd: PeerTask<z.infer<typeof forget>, void> = {
  name: "forget-etcd",
  params: forget,
  run: async ({ spec, aside }, { adapters }) => {
    await adapters.docker.components.remove(ETCD);
    const path = dataDir(spec, ETCD);
    await rename(join(path, "member"), join(path, aside)).catch(unlessMissing);
  },
};
