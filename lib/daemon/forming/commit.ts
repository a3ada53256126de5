import { pulsarHost } from "../../cluster/queue";
import type { ClusterSpec } from "../../cluster/spec";
import { keys } from "../store/keys";
import type { CommittedSpec } from "../store/records";
import { Refusal, type StepContext, type StepExecutor } from "./step";

/** Records the spec in etcd. Only the leader can do that. */
export const commit: StepExecutor = {
  isDone: async (ctx) => {
    const found = await committed(ctx);
    if (!found || found.value.digest === ctx.specDigest) return found !== undefined;
    refuseOtherLayout(found.value, ctx.spec);
    return false;
  },
  run: async (ctx) => {
    const before = await committed(ctx);
    const term = ctx.adapters.term();
    if (term === undefined)
      throw new Error("this peer is no longer the leader: the next leader records the spec");
    const { leader, spec } = keys(ctx.identity.clusterId);
    const generation = (before?.value.generation ?? 0) + 1;
    const value: CommittedSpec = { generation, digest: ctx.specDigest, spec: ctx.spec };
    const fence = { expected: before?.modRevision ?? "0", leader, term };
    if (!(await ctx.adapters.store.putFenced(spec, JSON.stringify(value), fence)))
      throw new Error(`term ${term} has ended, or the spec has changed: the current leader checks again`);
  },
};

/** The recorded spec, with the revision that a write must expect. */
export async function committed(
  ctx: Pick<StepContext, "adapters" | "identity">,
): Promise<{ value: CommittedSpec; modRevision: string } | undefined> {
  const found = await ctx.adapters.store.get(keys(ctx.identity.clusterId).spec);
  return found && { value: JSON.parse(found.value) as CommittedSpec, modRevision: found.modRevision };
}

/** Kept data belongs to certain peers and a certain layout. In another layout it would be lost or mixed up. */
function refuseOtherLayout(before: CommittedSpec, spec: ClusterSpec): void {
  const changes = Object.entries(LAYOUT).flatMap(([name, of]) => {
    const [was, is] = [of(before.spec), of(spec)];
    return was === is ? [] : [`${name} was ${was}, now ${is}`];
  });
  if (changes.length === 0) return;
  throw new Refusal(
    `the data directories hold this cluster (generation ${before.generation}) in another layout: ${changes.join("; ")}. ` +
      "Form it with the layout that it had, or delete the data first",
  );
}

/** What the data on disk depends on. */
const LAYOUT: Readonly<Record<string, (spec: ClusterSpec) => string>> = {
  // etcd's members know each other by these.
  peers: ({ peers, ports }) => peers.map((p) => `${p.name}=${p.address}:${ports.etcdPeer}`).join(", "),
  // With other pools in its arguments, MinIO takes its drives for those of another deployment.
  storage: ({ storage }) => {
    if (storage.kind === "s3") return `${storage.host}/${storage.rootPath}`;
    const pools = storage.pools.map((p) => `${p.peers.join(", ")} x ${p.drivesPerPeer} drives`);
    return pools.join(" and ");
  },
  bucket: ({ storage }) => storage.bucket,
  queue: ({ queue }) => queue.kind,
  // Pulsar's ledgers stay on their host.
  "queue host": (spec) => pulsarHost(spec) ?? "nowhere",
};
