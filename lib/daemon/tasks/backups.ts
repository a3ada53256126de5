import { z } from "zod";
import { probeTarget, refuseAnother } from "../../backups/check-target";
import { beyond, SNAPSHOT_NAME, SnapshotDir } from "../../backups/etcd-snapshots";
import { TEST_RETRY_BUDGET_MS } from "../../backups/stores";
import type { Digest } from "../../backups/target";
import { peerOf } from "../../cluster/host";
import { clusterSpec as spec } from "../../api/schemas/requests";
import { askPeer } from "./peer-request";
import { nothing, type Nothing, type PeerTask, type TaskContext } from "./task";

const probe = z.strictObject({
  spec,
  /** A word that another peer has written to its target: finding it proves that both use the same place. */
  written: z.strictObject({ peer: z.string().min(1), word: z.string().min(1) }).optional(),
});

export interface Probed {
  /** Problems that don't prevent a backup. Earlier releases don't report them. */
  readonly warnings?: readonly string[];
}

/** Tests a spec's backup target from this peer, with the keys of that spec. */
export const probeBackups: PeerTask<z.infer<typeof probe>, Probed> = {
  name: "probe-backups",
  params: probe,
  run: async ({ spec, written }, { adapters, config, secrets, signal }) => {
    const { cluster } = await secrets(spec);
    const target = adapters.backups.target(spec, cluster, { retryBudgetMs: TEST_RETRY_BUDGET_MS });
    const warnings = await probeTarget(target, config.identity.name, signal);
    if (written) await refuseAnother(target, written, signal);
    return { warnings };
  },
};

const snapshot = z.strictObject({
  /** The peer that has it. */
  from: z.string(),
  file: z.string().regex(SNAPSHOT_NAME),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  bytes: z.number().int().nonnegative(),
});
type Snapshot = z.infer<typeof snapshot>;

/** Copies a snapshot of etcd from another peer, unless this one has it already. */
export const fetchEtcdSnapshot: PeerTask<Snapshot, { fetched: boolean }> = {
  name: "fetch-etcd-snapshot",
  params: snapshot,
  run: async (wanted, ctx) => {
    const dir = new SnapshotDir(ctx.config.identity.dataRoot);
    if ((await dir.digest(wanted.file))?.sha256 === wanted.sha256) return { fetched: false };
    await dir.write(wanted.file, await download(wanted, ctx), (received) => refuseOther(wanted, received));
    return { fetched: true };
  },
};

function download({ from, file }: Snapshot, ctx: TaskContext): Promise<AsyncIterable<Buffer>> {
  const { spec, config, signal } = ctx;
  const to = { peer: peerOf(spec, from), port: spec.ports.daemon, tls: config.tls };
  return askPeer(to, { method: "GET", path: `/internal/etcd-snapshots/${file}`, signal });
}

function refuseOther({ from, sha256, bytes }: Snapshot, received: Digest): void {
  if (received.sha256 === sha256) return;
  throw new Error(
    `the file that ${from} sent is not that snapshot: ${received.bytes} of ${bytes} bytes, SHA-256 ${received.sha256}, not ${sha256}`,
  );
}

const retain = z.strictObject({
  keep: z.number().int().positive(),
  /** Never deleted, however many are newer. */
  protect: z.string().regex(SNAPSHOT_NAME),
});

/** Deletes this peer's oldest snapshots of etcd until `keep` are left, and incomplete files. */
export const retainEtcdSnapshots: PeerTask<z.infer<typeof retain>, { deleted: string[] }> = {
  name: "retain-etcd-snapshots",
  params: retain,
  run: async ({ keep, protect }, { config }) => {
    const dir = new SnapshotDir(config.identity.dataRoot);
    const old = [...beyond(await dir.list(), keep, protect), ...(await dir.leftovers())];
    for (const { name } of old) await dir.remove(name);
    return { deleted: old.map(({ name }) => name) };
  },
};

/** Removes containers that backup jobs have left on this peer while it was the leader. */
export const removeJobContainers: PeerTask<Nothing, { readonly removed: number }> = {
  name: "remove-job-containers",
  params: nothing,
  run: async (_, { adapters }) => ({ removed: await adapters.docker.jobContainers.removeLeftovers() }),
};
