import { hasMinio, type MinioSpec } from "../../../cluster/pool";
import type { PoolSpec } from "../../../cluster/spec";
import { MinioAdapter, type PoolState, type PoolStatus } from "../../../minio/adapter";
import { type Room, roomFor } from "../../../minio/nodes";
import { poolName } from "../../../plan/pools";
import { bytesText } from "../../../plan/text";
import { until, type WaitOptions } from "../../../util/wait";
import { waitFor } from "../steps";
import { type ChangeContext, possibleSecrets } from "./context";

/** One of MinIO's current pools, as MinIO reports it. The pool's first node is asked, because it moves the objects. */
export class MinioPool {
  private constructor(
    readonly pool: PoolSpec,
    private readonly spec: MinioSpec,
    private readonly minio: MinioAdapter,
  ) {}

  /** The pool of these peers. */
  static async of(ctx: ChangeContext, peers: readonly string[]): Promise<MinioPool> {
    const { from: spec } = ctx.params;
    const pool = hasMinio(spec) ? spec.storage.pools.find((p) => p.peers[0] === peers[0]) : undefined;
    if (!hasMinio(spec) || !pool) throw new Error(`MinIO has no pool of ${peers.join(", ")} now`);
    const [first, ...others] = await possibleSecrets(ctx);
    return new MinioPool(pool, spec, new MinioAdapter(ctx.adapters.http, spec, first, others));
  }

  get name(): string {
    return poolName(this.spec, this.pool);
  }

  get first(): string {
    return this.pool.peers[0]!;
  }

  get index(): number {
    return this.spec.storage.pools.indexOf(this.pool);
  }

  /** The status of all pools, in the order of the spec. */
  async all(via = this.first): Promise<PoolStatus[]> {
    const [found, { length }] = [await this.minio.pools(via), this.spec.storage.pools];
    if (found.length === length) return found;
    throw new Error(`MinIO on ${via} runs with ${found.length} pools, but the current spec has ${length}`);
  }

  async status(via = this.first): Promise<PoolStatus> {
    return (await this.all(via))[this.index]!;
  }

  begin(): Promise<void> {
    return this.minio.startEmptying(this.first, this.index);
  }

  /** Has MinIO stop emptying the pool, if it does that. Returns the state after that. */
  async stopped(o: Omit<WaitOptions, "what" | "everyMs">): Promise<PoolState> {
    let last: PoolState = "serving";
    const missing = async (): Promise<string | undefined> => {
      last = (await this.status()).state;
      // After a restart, MinIO would try again to move what has failed.
      if (last !== "emptying" && last !== "failed") return undefined;
      await this.minio.cancelEmptying(this.first, this.index);
      return "cancellation was requested; checking MinIO again";
    };
    await until(missing, { ...o, what: `the end of emptying ${this.name}`, everyMs: 1_000 });
    return last;
  }

  /** Peers of any pool that have drives offline. */
  async offline(): Promise<string[]> {
    const nodes = await this.minio.nodes(this.first);
    return nodes.filter((n) => n.drivesOnline < n.drives).map(({ peer }) => peer);
  }

  async room(going: readonly PoolSpec[], staying: readonly PoolSpec[]): Promise<Room> {
    const { minio, spec, first } = this;
    const [nodes, stored] = await Promise.all([minio.nodes(first), minio.stored(first)]);
    return roomFor({ spec, going, staying, nodes, stored });
  }
}

/** MinIO only continues 3 min after its nodes have restarted. At the end it checks everything that is left without reporting progress. */
const STALL_MS = 3_600_000;
/** Between two lines in the job's log. */
const LOG_MS = 300_000;
/** Objects that are being written can't be moved; a second try gets them. */
const TRIES = 3;

interface EmptyingOptions {
  /** Bytes to move in total; 0 if that is not known. */
  readonly total: number;
  readonly everyMs: number;
  /** Empties the pool again if it is empty already. */
  readonly again?: boolean;
}

/** Has MinIO empty a pool, and waits until it has: as long as objects move. An earlier leader may have started it. */
export async function emptied(ctx: ChangeContext, pool: MinioPool, o: EmptyingOptions): Promise<void> {
  const progress = progressOf(ctx, pool.name, o.total);
  let begins = 0;
  let last: PoolStatus | undefined;
  const missing = async (): Promise<string | undefined> => {
    ctx.safePoint();
    last = await pool.status();
    if (last.state === "emptying") return progress(last);
    if (last.state === "emptied" && (begins > 0 || !o.again)) return undefined;
    if (begins === TRIES) return undefined;
    await pool.begin();
    begins += 1;
    return "it has started";
  };
  const mark = (): string => JSON.stringify(last);
  await waitFor(ctx, `emptying ${pool.name}`, missing, { deadlineMs: STALL_MS, everyMs: o.everyMs, mark });
  if (last!.state !== "emptied") throw new Error(notEmptiedText(pool, last!));
}

function notEmptiedText({ name, first }: MinioPool, { state, failed }: PoolStatus): string {
  const why = state === "cancelled" ? "another client cancels it" : `${failed} objects could not be moved`;
  return (
    `MinIO did not empty ${name} in ${TRIES} attempts, because ${why}: docker logs milvus-minio on ${first} shows why. Everything is served ` +
    "as before; fix that and continue (milvus-onprem resume, or apply again), or roll back (milvus-onprem rollback)"
  );
}

/** Returns a function that shows in the job how far MinIO is, and in its log now and then. */
function progressOf(ctx: ChangeContext, pool: string, total: number): (status: PoolStatus) => string {
  const beganMs = performance.now();
  let loggedMs = beganMs;
  let beganBytes: number | undefined;
  return ({ objects, bytes, failed }) => {
    beganBytes ??= bytes;
    const seconds = (performance.now() - beganMs) / 1000;
    const rate = seconds < 1 ? 0 : Math.max(0, bytes - beganBytes) / seconds;
    const of = total > bytes ? ` of about ${bytesText(total)}` : "";
    const stuck = failed > 0 ? `; ${failed} could not be moved yet` : "";
    const text = `${bytesText(bytes)}${of} moved, ${objects} objects, ${bytesText(rate)}/s${stuck}`;
    ctx.progress(total === 0 ? 0 : Math.min(1, bytes / total));
    if (performance.now() - loggedMs >= LOG_MS) {
      loggedMs = performance.now();
      ctx.log(`${pool}: ${text}`);
    }
    return text;
  };
}
