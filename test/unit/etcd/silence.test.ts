/** The VM of an etcd member loses power or its network: connections stay open, but nothing arrives any more. */
import { EtcdAdapter } from "../../../lib/etcd/adapter";
import { fakeSeconds } from "../../support/fake-seconds";
import { Link } from "../../support/link";
import { FakeEtcd } from "./fake-server";

let clock: ReturnType<typeof fakeSeconds>;
let etcd: FakeEtcd;
let link: Link;
let store: EtcdAdapter;

beforeEach(async () => {
  etcd = await FakeEtcd.start("peer-1");
  link = await Link.to(etcd.port);
  const members = [{ name: "peer-1", url: `https://127.0.0.1:${link.port}` }];
  // gRPC's deadlines use the real clock, but its timers use the fake one. So this is more than enough for every call.
  store = new EtcdAdapter({ members, tls: etcd.tls, callTimeoutMs: 30_000 });
  clock = fakeSeconds();
});
afterEach(() => {
  clock.stop();
  store.close();
  link.close();
  etcd.stop();
});

/** Starts a watch. Once it is lost, `lost` says why. */
async function watched(): Promise<{ lost?: string }> {
  const watch: { lost?: string } = {};
  const onLost = (reason: string): void => void (watch.lost = reason);
  await store.watch("/x/", "1", { onChange: () => undefined, onLost });
  return watch;
}

test("reports a lost watch within 5 s", async () => {
  const watch = await watched();
  await clock.pass(60);
  expect(watch.lost).toBeUndefined();
  link.cut();
  await clock.pass(5);
  expect(watch.lost).toBe("the member no longer responds");
});

test("gives up a snapshot that stops halfway within 10 s", async () => {
  const parts = (await store.snapshot(new AbortController().signal))[Symbol.asyncIterator]();
  await parts.next();
  let outcome = "under way";
  parts.next().catch((error: Error) => (outcome = error.message));
  link.cut();
  await clock.pass(11);
  expect(outcome).toContain("Connection dropped");
});

test("keeps its watches when the VM repeatedly freezes for 3 s", async () => {
  const watch = await watched();
  for (let i = 0; i < 20; i += 1) {
    link.hold(3_000);
    await clock.pass(4);
  }
  expect(watch.lost).toBeUndefined();
});

test("uses a member again once it is back, although its old connections are dead", async () => {
  await store.get("x");
  link.cut();
  let outcome = "under way";
  store.get("x").catch(() => (outcome = "failed"));
  await clock.pass(31);
  expect(outcome).toBe("failed");
  link.reopen();
  await store.get("x");
});
