/**
 * Recovery time and cost of Woodpecker's `maxBlocks`: `npx tsx bench/woodpecker.ts`. It runs the real library on a new cluster, and
 * removes that afterwards.
 */
import { Lab } from "../lab";
import { BUSY, type Flags, withMaxBlocks, Woodpecker, woodpeckerCluster } from "../test/support/woodpecker";
import { median } from "./report";

const NAME = "woodpecker";
const MAX_BLOCKS = [100, 250, 500, 1_000];
const TIMEOUT_MS = 300_000;

/** Milvus' defaults: rootCoord.dmlChannelNum, and woodpecker.logstore.retentionPolicy.ttl. */
const CHANNELS = 16;
const RETENTION_HOURS = 72;
/** segmentRollingPolicy.maxInterval also rolls a segment, after 10 minutes. */
const LEAST_SEGMENTS_PER_HOUR = 6;
/** Blocks per channel and hour. The daemons' probes write to one channel; steady inserts fill a block every 200 ms. */
const LOADS = { idle: { channels: 1, blocks: 4_000 }, loaded: { channels: CHANNELS, blocks: 18_000 } };

async function main(): Promise<void> {
  const lab = await woodpeckerCluster(NAME);
  const run = (
    vm: number,
    command: "append" | "usage" | "list",
    logs: string[],
    flags?: Flags,
  ): Promise<Woodpecker> => new Woodpecker(lab.vm(vm), command, logs, flags).finished(TIMEOUT_MS);

  /** From opening a log on another peer until its first append, after a crash with this many blocks open. */
  const recovery = async (blocks: number): Promise<number> => {
    const logs = [`open-${blocks}`];
    await run(1, "append", logs, { count: blocks - 1, set: { ...BUSY, ...withMaxBlocks(blocks + 1) } });
    return (await run(2, "append", logs, { count: 1 })).all("opened")[0]!.ms;
  };
  for (const blocks of [2, ...MAX_BLOCKS])
    console.log(`recovery with ${blocks} open blocks: ${ms(await recovery(blocks))}`);

  const appends = (await run(1, "append", ["rolls"], { count: 160, set: withMaxBlocks(20) }))
    .all("acknowledged")
    .slice(1);
  const latency = (atRoll: boolean): string =>
    ms(median(appends.filter(({ entry }) => (entry === 0) === atRoll).map((append) => append.ms)));
  console.log(`median append: ${latency(false)}; at a roll: ${latency(true)}`);

  const compacted = (await run(1, "usage", ["rolls"]))
    .all("segment")
    .filter(({ isCompacted }) => isCompacted);
  const [objects, etcdBytes] = [
    median(compacted.map((s) => s.objects)),
    median(compacted.map((s) => s.etcdBytes)),
  ];
  console.log(
    `a compacted segment: ${objects} objects, and one etcd key of ${etcdBytes} bytes with its value`,
  );

  for (const [load, { channels, blocks }] of Object.entries(LOADS))
    for (const maxBlocks of MAX_BLOCKS) {
      const count = Math.ceil(RETENTION_HOURS * Math.max(blocks / maxBlocks, LEAST_SEGMENTS_PER_HOUR));
      const listing = median(
        (await run(1, "list", ["rolls"], { count })).all("listed").map((listed) => listed.ms),
      );
      const segments = count * channels;
      console.log(
        `${load}, maxBlocks ${maxBlocks}: ${segments} segments, ${segments * objects} objects, ` +
          `${((segments * etcdBytes) / 1e6).toFixed(2)} MB in etcd; listing a channel's ${count} segments: ${ms(listing)}`,
      );
    }
}

const ms = (value: number): string => `${Math.round(value)} ms`;

void main().finally(() => Lab.remove(NAME));
