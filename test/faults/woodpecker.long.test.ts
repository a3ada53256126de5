/** The real Woodpecker library with the rendered settings, on the cluster's etcd, MinIO and nginx. The tests share one cluster. */
import { Lab } from "../../lab";
import { DEFAULT_DATA_ROOT } from "../../lib/cluster/paths";
import { actionsSince, hang } from "../support/partial-faults";
import { onPeer, untilHealthy } from "../support/peers";
import {
  BUSY,
  type Event,
  type Flags,
  logNames,
  withMaxBlocks,
  Woodpecker,
  woodpeckerCluster,
} from "../support/woodpecker";

jest.setTimeout(10 * 60_000);

const NAME = "woodpecker";
/** The target for a hung component. MinIO's own timeouts take 30 s, and a lock of a lost node expires after 60 to 120 s. */
const DOWNTIME_MS = 15_000;
/** For steps without a fault. */
const TIMEOUT_MS = 45_000;

describe("Woodpecker", () => {
  let lab: Lab;
  const running: Woodpecker[] = [];

  beforeAll(async () => void (lab = await woodpeckerCluster(NAME)), 45 * 60_000);
  beforeEach(() => untilHealthy(lab, lab.vm(2)));
  afterEach(() => Promise.all(running.splice(0).map((program) => program.stop())));
  afterAll(() => Lab.remove(NAME));

  test("resumes within seconds on every peer if a MinIO node hangs, and loses no acknowledged append", async () => {
    const writers = [
      await writer(2, ["hung-other"]),
      await writer(3, ["hung-third"]),
      await writer(1, logNames("hung-local", 3), { set: BUSY }),
    ];
    await Promise.all(writers.map((each) => each.appended(5, TIMEOUT_MS)));
    const since = new Date().toISOString();
    await hang(lab, lab.vm(1), "minio");
    // Long enough to include the node's restart.
    await Promise.all(writers.map((each) => each.appended(60, 150_000)));
    const slowest = writers.map((each) => Math.max(...each.all("acknowledged").map(({ ms }) => ms)));
    const actions = await actionsSince(lab, since);
    console.log(`slowest append on peers 2, 3 and 1, in ms: ${slowest.join(", ")}\n${actions.join("\n")}`);
    await Promise.all(writers.map((each) => each.stop()));
    for (const each of writers) await expectInLog(2, each.logs, each.all("acknowledged"));
    expect(Math.max(...slowest)).toBeLessThan(DOWNTIME_MS);
    expect(actions).toContain("peer-1 force-restart minio");
  });

  test("appends after an etcd restore, and keeps all of a segment that was open in the snapshot", async () => {
    const logs = logNames("restore", 2);
    const old = await writer(1, logs, { set: withMaxBlocks(50) });
    await onPeer(lab, 1, "milvus-onprem backup-etcd");
    // Finishes segment 0, which is open in the snapshot, and another that the snapshot doesn't know.
    await old.appended(110, 2 * TIMEOUT_MS);
    await old.stop();
    const kept = old.all("acknowledged").filter(({ segment }) => segment === 0);
    await onPeer(
      lab,
      1,
      `milvus-onprem rescue restore-etcd $(ls ${DEFAULT_DATA_ROOT}/backups/etcd) --yes`,
      300_000,
    );
    await untilHealthy(lab, lab.vm(1));
    const restored = await writer(3, logs, { count: 17, verify: true, set: withMaxBlocks(5) });
    await restored.finished(TIMEOUT_MS);
    await expectInLog(1, logs, [...kept, ...restored.all("acknowledged")]);
  });

  test("is taken over within seconds from a dead VM, and loses no acknowledged append", async () => {
    const survivor = await writer(2, ["dead-other"]);
    const old = await writer(3, logNames("dead-local", 3), { set: BUSY });
    await old.appended(20, TIMEOUT_MS);
    const killedAt = Date.now();
    await lab.kill(lab.vm(3));
    try {
      const next = await writer(1, old.logs, { count: 5 }, 150_000);
      const takeover = Date.now() - killedAt;
      await Promise.all([next.finished(TIMEOUT_MS), survivor.appended(5, TIMEOUT_MS)]);
      await survivor.stop();
      const slowest = Math.max(...survivor.all("acknowledged").map(({ ms }) => ms));
      console.log(`taken over after ${takeover} ms; slowest append on another peer: ${slowest} ms`);
      const acknowledged = [old, next, survivor].flatMap((each) => each.all("acknowledged"));
      await expectInLog(2, [...old.logs, ...survivor.logs], acknowledged);
      expect(Math.max(takeover, slowest)).toBeLessThan(DOWNTIME_MS);
    } finally {
      await lab.start(lab.vm(3));
    }
  });

  function writer(
    vm: number,
    logs: readonly string[],
    flags?: Flags,
    withinMs = TIMEOUT_MS,
  ): Promise<Woodpecker> {
    const program = new Woodpecker(lab.vm(vm), "append", logs, flags);
    running.push(program);
    return program.recovered(withinMs);
  }

  /** A new process must read each append at the position that was acknowledged. */
  async function expectInLog(
    vm: number,
    logs: readonly string[],
    acknowledged: readonly Event<"acknowledged">[],
  ): Promise<void> {
    const reader = await writer(vm, logs, { verify: true, count: 1 });
    const id = ({ log, segment, entry, key }: Event<"read" | "acknowledged">): string =>
      `${log}/${segment}/${entry} ${key}`;
    const read = new Set(reader.all("read").map(id));
    console.log(`${logs.join(", ")}: ${acknowledged.length} acknowledged, ${read.size} read`);
    expect(acknowledged.map(id).filter((each) => !read.has(each))).toEqual([]);
  }
});
