import { z } from "zod";
import { SnapshotDir, snapshotName, verifySnapshot } from "../../../backups/etcd-snapshots";
import { fetchEtcdSnapshot, retainEtcdSnapshots } from "../../tasks/backups";
import { withEtcdDatabase } from "../etcd-database";
import type { JobContext, JobStep, JobType } from "../type";
import { attempt } from "../steps";

/** How many snapshots a peer keeps: by default those of a week. */
export const keptSnapshots = z.int().min(1).max(1000).default(7);
/** The database has up to 4 GiB, which takes some minutes over a slow network. */
const FETCH_MS = 900_000;

const params = z.strictObject({
  keep: keptSnapshots.describe("How many snapshots each peer keeps"),
  peers: z
    .int()
    .min(1)
    .optional()
    .describe(
      "How many peers keep the snapshot; by default all that can be reached, and at least two if the cluster has two",
    ),
});
type Params = z.infer<typeof params>;
type Context = JobContext<Params>;

/** The snapshot in the job's result. */
interface Snapshot {
  readonly file: string;
  readonly sha256: string;
  readonly bytes: number;
}

/** Makes a copy of etcd, has etcd's own tool check it, and copies it to other peers. A new leader without the file gets it from one of them. */
export const backupEtcd: JobType<Params> = {
  name: "backup-etcd",
  title: "Back up etcd, which has Milvus' metadata and the state of the daemons",
  params,
  lock: "etcd-snapshots",
  steps: () => [snapshot, verify, distribute, retain],
};

const snapshot: Required<JobStep<Params>> = {
  name: "snapshot",
  title: "Write an etcd snapshot to the leader's disk",
  isDone: async (ctx) => {
    const known = recorded(ctx);
    return known !== undefined && (await dirOf(ctx).digest(known.file))?.sha256 === known.sha256;
  },
  run: async (ctx) => {
    const count = ctx.spec.peers.length;
    const { peers = 0 } = ctx.params;
    if (peers > count)
      throw new Error(`"peers" is ${peers}, but the cluster has ${count}: request ${count} at most`);
    if (!(await takeOver(ctx))) await take(ctx);
  },
};

const verify: Required<JobStep<Params>> = {
  name: "verify",
  title: "Have etcdutl check the snapshot",
  isDone: async (ctx) => (await snapshot.isDone(ctx)) && typeof ctx.result.revision === "number",
  run: async (ctx) => {
    const { file } = await ensure(ctx);
    const { adapters, spec, signal } = ctx;
    const checked = { docker: adapters.docker, image: spec.images.etcd, dir: dirOf(ctx), file, signal };
    const found = await verifySnapshot(checked);
    ctx.log(`etcdutl: ${file} is complete: revision ${found.revision}, ${found.keys} keys`);
    await ctx.setResult({ revision: found.revision });
  },
};

const distribute: JobStep<Params> = {
  name: "distribute",
  title: "Copy the snapshot to other peers",
  // Peers that have the snapshot answer at once, so this can simply run again.
  run: async (ctx) => {
    if (!(await verify.isDone(ctx))) await verify.run(ctx);
    const held = await ensure(ctx);
    const self = ctx.identity.name;
    const { peers } = ctx.spec;
    const count = ctx.params.peers ?? peers.length;
    const least = ctx.params.peers ?? Math.min(2, peers.length);
    const holders = [self];
    const problems: string[] = [];
    for (const { name } of peers.filter((p) => p.name !== self)) {
      if (holders.length >= count) break;
      ctx.safePoint();
      ctx.detail(`${name} fetches ${held.file}`);
      const problem = await give(ctx, name, held);
      if (problem === undefined) holders.push(name);
      else problems.push(problem);
      ctx.progress(holders.length / count);
    }
    for (const problem of problems) ctx.log(`snapshot not copied: ${problem}`, "warn");
    await ctx.setResult({ peers: holders });
    if (holders.length < least) throw new Error(tooFew(holders, least, problems));
  },
};

const retain: JobStep<Params> = {
  name: "retain",
  title: "Delete the oldest snapshots",
  run: async (ctx) => {
    const { file } = await ensure(ctx);
    const { keep } = ctx.params;
    for (const peer of (ctx.result.peers as string[] | undefined) ?? [ctx.identity.name]) {
      const { problem } = await attempt(ctx, async () => {
        const request = { keep, protect: file };
        const { deleted } = await ctx.tasks.run(peer, retainEtcdSnapshots, request);
        for (const name of deleted) ctx.log(`${peer}: deleted ${name}`);
      });
      if (problem !== undefined) ctx.log(`nothing deleted: ${problem}`, "warn");
    }
  },
};

/** The snapshot on this peer's disk. A new leader fetches it first. */
async function ensure(ctx: Context): Promise<Snapshot> {
  if (!(await snapshot.isDone(ctx))) await snapshot.run(ctx);
  return recorded(ctx)!;
}

async function take(ctx: Context): Promise<void> {
  const file = snapshotName(ctx.jobId, new Date());
  ctx.detail("etcd sends its database");
  const digest = await withEtcdDatabase(ctx, (content) => {
    const received = (bytes: number): void =>
      ctx.detail(`received ${Math.round(bytes / 2 ** 20)} MiB of etcd's database`);
    return dirOf(ctx).write(file, counted(content, received));
  });
  ctx.log(`${file}: ${digest.bytes} bytes, SHA-256 ${digest.sha256}`);
  await record(ctx, { file, ...digest });
}

/** Looks for the snapshot of an earlier run of this job, on this peer and then on the others. */
async function takeOver(ctx: Context): Promise<boolean> {
  const known = recorded(ctx);
  if (!known) return adoptOwn(ctx);
  const { name: self } = ctx.identity;
  for (const from of ctx.spec.peers.map((p) => p.name).filter((name) => name !== self)) {
    const problem = await give(ctx, self, known, from);
    if (problem === undefined) {
      ctx.log(`copied ${known.file} from ${from}`);
      return true;
    }
  }
  ctx.log(`no reachable peer has ${known.file}: taking a new snapshot`, "warn");
  return false;
}

/** This daemon may have ended between writing the file and recording it. */
async function adoptOwn(ctx: Context): Promise<boolean> {
  const own = await dirOf(ctx).ofJob(ctx.jobId);
  const digest = own && (await dirOf(ctx).digest(own.name));
  if (digest) await record(ctx, { file: own.name, ...digest });
  return digest !== undefined;
}

function record(ctx: Context, { file, sha256, bytes }: Snapshot): Promise<void> {
  // Clears the revision, because the new file is not checked yet.
  return ctx.setResult({ file, sha256, bytes, revision: null, peers: [ctx.identity.name] });
}

/** Has a peer fetch the snapshot from another one. Returns the problem, if there is one. */
async function give(
  ctx: Context,
  peer: string,
  { file, sha256, bytes }: Snapshot,
  from = ctx.identity.name,
): Promise<string | undefined> {
  const request = { from, file, sha256, bytes };
  const { problem } = await attempt(ctx, () =>
    ctx.tasks.run(peer, fetchEtcdSnapshot, request, { deadlineMs: FETCH_MS }),
  );
  return problem;
}

function tooFew(holders: readonly string[], least: number, problems: readonly string[]): string {
  return (
    `only ${holders.join(", ")} ${holders.length === 1 ? "has" : "have"} the snapshot, but ${least} peers should: ` +
    `${problems.join("; ")}. Bring these peers back, or request fewer with "peers"`
  );
}

/** What this job has recorded. All three are recorded together. */
function recorded({ result }: Context): Snapshot | undefined {
  return result.file === undefined ? undefined : (result as unknown as Snapshot);
}

function dirOf({ identity }: Context): SnapshotDir {
  return new SnapshotDir(identity.dataRoot);
}

async function* counted(
  content: AsyncIterable<Buffer>,
  onBytes: (bytes: number) => void,
): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of content) {
    onBytes((bytes += chunk.length));
    yield chunk;
  }
}
