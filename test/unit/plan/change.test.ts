import { planChange } from "../../../lib/plan/change";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { names, peers, pool, spec } from "../cluster/fixture";
import {
  ALL,
  change,
  CHECK,
  COMMIT,
  ON_ALL,
  restarted,
  ROLES,
  SNAPSHOT,
  titles,
  VERIFY,
  warned,
  WARMER,
  work,
  type Overrides,
} from "./change-support";

const firewall = { clients: ["10.0.0.0/8"], operators: [] };
const pulsar = (more: object = {}): Overrides => ({
  queue: { pulsarSingleton: { host: "peer-2", ...more } },
});

describe("nothing to do", () => {
  const NOTHING = { steps: [], refusals: [], warnings: [] };

  test("for equal specs, whatever the order of their keys", () => {
    const { name, ...rest } = spec();
    expect(planChange(spec(), { ...rest, name })).toEqual(NOTHING);
    expect(planChange(spec(), JSON.parse(JSON.stringify(spec())) as ClusterSpec)).toEqual(NOTHING);
  });

  test("for a new daemon image, which each peer updates itself", () => {
    expect(change({}, { images: { daemon: "registry.example/daemon:2" } })).toEqual(NOTHING);
  });
});

describe("a virtual IP", () => {
  const vip = (virtualIp: string): Overrides => ({ virtualIp });

  test("is checked for another user first, and then recorded", () => {
    const found = change({}, vip("198.18.0.10/24"));
    expect(titles(found)).toEqual([
      CHECK,
      `check on ${ALL} that no other machine uses 198.18.0.10`,
      VERIFY,
      COMMIT,
    ]);
    expect(warned(found)).toEqual([]);
  });

  test("that nginx listens on restarts it, and the step says why", () => {
    const closed: Overrides = { security: { internalPorts: "closed" } };
    expect(titles(change(closed, { ...closed, ...vip("198.18.0.10/24") }))).toContain(
      `restart nginx on ${ALL}, one at a time (virtual IP listener: nothing → 0.0.0.0)`,
    );
  });

  test("has no warning if only its netmask changes", () => {
    expect(warned(change(vip("198.18.0.10/24"), vip("198.18.0.10/16")))).toEqual([]);
  });

  test("that is changed or removed has a warning for clients", () => {
    expect(warned(change(vip("198.18.0.10/24"), vip("198.18.0.9/24")))).toEqual([
      "warning virtualIp: no peer has 198.18.0.10 from then on: clients must connect to 198.18.0.9 instead",
    ]);
    const given = change(vip("198.18.0.10/24"), {});
    expect(titles(given)).toEqual([COMMIT]);
    expect(warned(given)).toEqual([
      "warning virtualIp: no peer has 198.18.0.10 from then on: clients must connect to the address of a peer instead",
    ]);
  });
});

describe("another version of Milvus", () => {
  const why = (from: string, to: string): string =>
    `(image: milvusdb/milvus:v2.3.${from} → milvusdb/milvus:v2.3.${to})`;

  test("an upgrade pulls images, takes a snapshot, and then restarts one role after the other", () => {
    const found = change({ version: "v2.3.4" }, { version: "v2.3.5" });
    expect(titles(found)).toEqual([
      CHECK,
      `pull milvusdb/milvus:v2.3.5 on ${ALL}, before anything stops`,
      SNAPSHOT,
      `restart coord on peer-1, peer-3, one at a time, standbys first ${why("4", "5")}`,
      `restart indexnode on ${ALL}, one at a time ${why("4", "5")}`,
      `restart querynode on ${ALL}, one at a time ${why("4", "5")}`,
      `restart datanode on ${ALL}, one at a time ${why("4", "5")}`,
      `restart proxy on ${ALL}, one at a time ${why("4", "5")}`,
      VERIFY,
      COMMIT,
    ]);
    expect(warned(found)).toEqual([]);
  });

  test("backupBeforeUpgrade backs up all data before an upgrade, but not before other changes", () => {
    const asked = { control: { backupBeforeUpgrade: true } };
    const step = change(asked, { ...asked, version: "v2.3.6" }).steps.find(({ kind }) => kind === "backup");
    expect(step).toMatchObject({
      data: true,
      title: `${SNAPSHOT}, and back up all data into the cluster's own bucket`,
      impact: {
        reads: "none",
        writes: "none",
        detail: expect.stringContaining("are loaded while they are read"),
      },
    });
    const other = change(asked, { ...asked, images: { etcd: "etcd:v3.5.99" } }).steps.find(
      ({ kind }) => kind === "backup",
    );
    expect(other).toMatchObject({ title: SNAPSHOT });
    expect(other).not.toHaveProperty("data");
  });

  test("2.6 restarts streaming nodes right after the coordinators", () => {
    const six = (patch: number): Overrides => ({ version: `v2.6.${patch}`, queue: undefined });
    expect(work(change(six(10), six(11)))).toEqual(
      [
        "pull",
        "backup",
        ...["coord", "streamingnode", "querynode", "datanode", "proxy"].map((r) => `restart ${r}`),
      ].map((name) => `${name} ${ON_ALL}`),
    );
  });

  test("a downgrade restarts roles in reverse order, with a warning", () => {
    const found = change({ version: "v2.3.5" }, { version: "v2.3.4" });
    expect(work(found)).toEqual([
      `pull ${ON_ALL}`,
      `backup ${ON_ALL}`,
      ...[...ROLES].reverse().map(restarted),
    ]);
    expect(warned(found)).toEqual([
      "warning version: Milvus is downgraded from v2.3.5 to v2.3.4: Milvus doesn't guarantee that this works",
    ]);
  });

  test("v2.3.10 is newer than v2.3.9", () => {
    expect(work(change({ version: "v2.3.9" }, { version: "v2.3.10" }))[2]).toBe(restarted("coord"));
  });

  test("a standalone Milvus restarts in one step, and the plan warns of the downtime", () => {
    const one = (version: string): Overrides => ({
      version,
      mode: "standalone",
      peers: peers(1),
      storage: pool(["peer-1"]),
      queue: undefined,
    });
    const found = change(one("v2.3.4"), one("v2.3.5"));
    expect(work(found)).toEqual(["pull on peer-1", "backup on peer-1", "restart standalone on peer-1"]);
    expect(warned(found)).toEqual([
      expect.stringMatching(/reads and writes stop: it is the only Milvus process$/),
    ]);
  });
});

describe("settings of Milvus", () => {
  test("a setting of one role restarts only that role", () => {
    expect(titles(change({}, WARMER))).toEqual([
      CHECK,
      `restart querynode on ${ALL}, one at a time (queryNode.cache.warmup: nothing → sync)`,
      VERIFY,
      COMMIT,
    ]);
  });

  test("removing a setting restarts the role, too", () => {
    expect(titles(change(WARMER, {}))[1]).toBe(
      `restart querynode on ${ALL}, one at a time (queryNode.cache.warmup: sync → nothing)`,
    );
  });

  test.each(["rootCoord.maxDatabaseNum", "dataCoord.gc.interval", "queryCoord.balanceIntervalSeconds"])(
    "the coordinator setting %s restarts all roles, because they all read it",
    (key) => {
      expect(work(change({}, { config: { [key]: 128 } }))).toEqual(ROLES.map(restarted));
    },
  );

  test("a setting of the proxy restarts the coordinators, too", () => {
    expect(work(change({}, { config: { "proxy.maxTaskNum": 2048 } }))).toEqual([
      restarted("coord"),
      `restart proxy ${ON_ALL}`,
    ]);
  });

  test("a new session TTL restarts every role", () => {
    expect(work(change({}, { sessionTtlSeconds: 20 }))).toEqual(ROLES.map(restarted));
  });

  test("the title of a step shows the first difference, and its reasons show all", () => {
    const { steps } = change(
      {},
      { config: { "queryNode.cache.warmup": "sync", "queryNode.enableDisk": true } },
    );
    expect(steps[1]!.title).toMatch(/\(queryNode\.cache\.warmup: nothing → sync, and 1 more\)$/);
    expect(steps[1]!.why).toEqual([
      "queryNode.cache.warmup: nothing → sync",
      "queryNode.enableDisk: nothing → true",
    ]);
  });
});

describe("one component", () => {
  test("new limits restart only that component", () => {
    const found = change({}, { resources: { query: { memoryMb: 4096, cpus: 2 } } });
    expect(titles(found)[1]).toBe(
      `restart querynode on ${ALL}, one at a time (cpus: nothing → 2, and 1 more)`,
    );
    expect(work(found)).toHaveLength(1);
  });

  test("load balancers reload their file without a restart", () => {
    const found = change({}, { loadBalancing: "spread" });
    expect(titles(found)).toEqual([CHECK, `write nginx.conf on ${ALL}, and reload nginx`, VERIFY, COMMIT]);
    expect(found.steps[1]!.impact).toEqual({
      reads: "none",
      writes: "none",
      detail: "existing connections stay open",
    });
  });

  test("a new client port needs only a reload, and has a warning for clients", () => {
    const found = change({}, { ports: { lb: 29537 } });
    expect(work(found)).toEqual([`write ${ON_ALL}`]);
    expect(warned(found)).toEqual([
      "warning ports.lb: clients reach the cluster at port 29537 from then on, and at 19537 no longer; existing connections stay open",
    ]);
  });

  test("a new MinIO image restarts MinIO on all peers at once", () => {
    const found = change({}, { images: { minio: "minio/minio:R2" } });
    expect(titles(found).slice(1, 3)).toEqual([
      `pull minio/minio:R2 on ${ALL}, before anything stops`,
      expect.stringMatching(`^restart minio on ${ALL}, all at once \\(image: `),
    ]);
    expect(found.steps[2]).toMatchObject({
      kind: "restartTogether",
      impact: { reads: "stall", writes: "stall" },
    });
    expect(warned(found)).toEqual([]);
  });

  test("writes stop while MinIO restarts if Milvus' log is in the object store", () => {
    const six: Overrides = { version: "v2.6.11", queue: undefined };
    expect(warned(change(six, { ...six, images: { minio: "minio/minio:R2" } }))).toEqual([
      expect.stringMatching(
        /^warning : while "restart minio .*" runs, writes stop: the object store is unavailable/,
      ),
    ]);
  });

  test("etcd restarts one member at a time, and clients notice nothing", () => {
    const found = change({}, { images: { etcd: "etcd:v3.5.99" } });
    expect(titles(found)[3]).toMatch(`restart etcd on ${ALL}, one at a time, its leader last (image: `);
    expect(found.steps[3]).toMatchObject({ kind: "restart", impact: { reads: "none", writes: "none" } });
  });

  test("reads and writes stop while a single etcd member restarts", () => {
    const one: Overrides = { peers: peers(1), storage: pool(["peer-1"]) };
    expect(warned(change(one, { ...one, images: { etcd: "etcd:v3.5.99" } }))).toEqual([
      expect.stringMatching(/reads and writes stop: its only member is unavailable for a few seconds$/),
    ]);
  });

  test.each(["heapMb", "directMemoryMb", "retentionMinutes", "retentionMb"])(
    "a new %s restarts Pulsar on its host, and the plan warns that writes stop",
    (field) => {
      const found = change(pulsar(), pulsar({ [field]: 20_000 }));
      expect(work(found)).toEqual(["restart pulsar on peer-2"]);
      expect(warned(found)).toEqual([
        expect.stringMatching(
          /^warning : while "restart pulsar on peer-2 .*" runs, writes stop: no write is/,
        ),
      ]);
    },
  );
});

describe("what restarts nothing", () => {
  test("settings of the daemons are only recorded", () => {
    expect(titles(change({}, { control: { leaderTtlSeconds: 20, watchdog: "monitor" } }))).toEqual([COMMIT]);
  });

  test("the size of a drive is only recorded", () => {
    const sized = { pools: [{ peers: names(1, 3), drivesPerPeer: 4, driveGib: 100 }] };
    expect(titles(change({}, { storage: sized }))).toEqual([COMMIT]);
  });

  test.each<[string, Overrides, Overrides]>([
    ["added", {}, { security: { firewall } }],
    [
      "changed",
      { security: { firewall } },
      { security: { firewall: { ...firewall, clients: ["10.0.0.0/9"] } } },
    ],
    ["removed", { security: { firewall } }, {}],
  ])("a firewall that is %s only rewrites nftables.conf", (_title, before, after) => {
    expect(titles(change(before, after))).toEqual([CHECK, `write nftables.conf on ${ALL}`, VERIFY, COMMIT]);
  });

  test("a new version with the same image is only recorded", () => {
    const images = { milvus: "registry.example/milvus:own" };
    expect(titles(change({ version: "v2.3.4", images }, { version: "v2.3.5", images }))).toEqual([COMMIT]);
  });
});

describe("several changes at once", () => {
  test("restart each container once: first what others depend on, load balancers last", () => {
    const after = {
      ...WARMER,
      ...pulsar({ heapMb: 1024 }),
      version: "v2.3.5",
      images: { etcd: "etcd:v3.5.99" },
    };
    const found = change({ version: "v2.3.4" }, { ...after, resources: { nginx: { cpus: 1 } } });
    expect(work(found)).toEqual([
      `pull ${ON_ALL}`,
      `backup ${ON_ALL}`,
      `restart etcd ${ON_ALL}`,
      "restart pulsar on peer-2",
      ...ROLES.map(restarted),
      `restart nginx ${ON_ALL}`,
    ]);
    expect(titles(found)[1]).toBe(
      `pull etcd:v3.5.99 and milvusdb/milvus:v2.3.5 on ${ALL}, before anything stops`,
    );
    expect(found.steps.find(({ service }) => service === "querynode")!.why).toHaveLength(2);
  });

  test("reload the load balancers even if other containers restart", () => {
    expect(work(change({}, { ...WARMER, loadBalancing: "spread" }))).toEqual([
      `restart querynode ${ON_ALL}`,
      `write ${ON_ALL}`,
    ]);
  });

  test("write nftables.conf in a separate step only on peers where nothing restarts", () => {
    const after = { ...pulsar({ heapMb: 1024 }), security: { firewall } };
    expect(work(change(pulsar(), after))).toEqual(["restart pulsar on peer-2", "write on peer-1,peer-3"]);
  });
});
