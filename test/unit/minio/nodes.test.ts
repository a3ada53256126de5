import { nearestFirst } from "../../../lib/cluster/pool";
import { MinioAdapter } from "../../../lib/minio/adapter";
import { totalCapacity } from "../../../lib/minio/nodes";
import { FakeMinio } from "../../../lib/minio/fake";
import { SECRETS, specOf } from "./support";

const drive = (pool: number, number: number, state = "ok", more: object = {}) => ({
  endpoint: `https://peer:9000/drives/drive${number}`,
  state,
  pool_index: pool,
  set_index: 0,
  ...more,
  ...(state === "ok" ? { totalspace: 1000, usedspace: 300, availspace: 700 } : {}),
});

/** A pool on peer-1 and peer-3, where a drive is offline and peer-3 is missing, and a healthy pool on peer-2. */
const INFO = {
  backend: { standardSCParity: 1, totalDrivesPerSet: [4, 2] },
  servers: [
    { endpoint: "peer-2:9000", uptime: 9, drives: [drive(1, 1), drive(1, 2)] },
    { endpoint: "peer-1:9000", uptime: 7, drives: [drive(0, 1), drive(0, 2, "offline")] },
  ],
};
const SPEC = specOf(
  { peers: ["peer-3", "peer-1"], drivesPerPeer: 2 },
  { peers: ["peer-2"], drivesPerPeer: 2 },
);

const admin = (answer: { status: number; body: string } | Error, spec = SPEC) =>
  new MinioAdapter(new FakeMinio(() => answer), spec, SECRETS);

test("lists the nodes of all pools, with their capacity after parity", async () => {
  const nodes = await admin({ status: 200, body: JSON.stringify(INFO) }).nodes("peer-1");
  const none = { raw: 0, usable: 0, used: 0, available: 0 };
  expect(nodes).toEqual([
    {
      peer: "peer-3",
      drivesOnline: 0,
      drives: 2,
      uptime: 0,
      capacity: none,
      lost: [1, 2].map((i) => ({ peer: "peer-3", pool: 0, path: `/data/minio/drive${i}`, state: "offline" })),
    },
    {
      peer: "peer-1",
      drivesOnline: 1,
      drives: 2,
      uptime: 7,
      capacity: { raw: 1000, usable: 750, used: 300, available: 700 },
      lost: [{ peer: "peer-1", pool: 0, path: "/data/minio/drive2", state: "offline", set: 0 }],
    },
    {
      peer: "peer-2",
      drivesOnline: 2,
      drives: 2,
      uptime: 9,
      capacity: { raw: 2000, usable: 1000, used: 600, available: 1400 },
      lost: [],
    },
  ]);
  expect(totalCapacity(nodes)).toEqual({ raw: 3000, usable: 1750, used: 900, available: 2100 });
});

test("reports how much of a replaced drive has been healed", async () => {
  const heal_info = { objects_total_size: 1000, bytes_done: 300, bytes_skipped: 120, finished: false };
  const drives = [drive(0, 1, "ok", { healing: true, heal_info }), drive(0, 2)];
  const body = JSON.stringify({ ...INFO, servers: [{ endpoint: "peer-1:9000", uptime: 7, drives }] });
  const nodes = await admin({ status: 200, body }).nodes("peer-1");
  expect(nodes[1]!.lost).toEqual([
    { peer: "peer-1", pool: 0, path: "/data/minio/drive1", state: "healing", set: 0, healed: 42 },
  ]);
});

test("recognizes the only node, whatever name it reports", async () => {
  const spec = specOf({ peers: ["peer-1"], drivesPerPeer: 1 });
  const servers = [{ endpoint: "198.18.0.11:9000", uptime: 5, drives: [drive(0, 1)] }];
  const body = JSON.stringify({ backend: { standardSCParity: 0, totalDrivesPerSet: [1] }, servers });
  const [node] = await admin({ status: 200, body }, spec).nodes("peer-1");
  expect(node).toMatchObject({ drivesOnline: 1, uptime: 5, capacity: { raw: 1000, usable: 1000 } });
});

test("says which node doesn't answer or refuses, and why", async () => {
  await expect(admin(new Error("connect ECONNREFUSED")).nodes("peer-3")).rejects.toThrow(
    "MinIO on peer-3 does not respond: connect ECONNREFUSED",
  );
  const body =
    '{"Code":"XMinioServerNotInitialized","Message":"Server not initialized yet, please try again."}';
  await expect(admin({ status: 503, body }).nodes("peer-1")).rejects.toThrow(
    "MinIO on peer-1: GET /minio/admin/v3/info returned 503: XMinioServerNotInitialized: Server not initialized yet",
  );
});

test("a peer asks its own MinIO node first, if it has one", () => {
  expect(nearestFirst(SPEC, "peer-2")).toEqual(["peer-2", "peer-3", "peer-1"]);
  expect(nearestFirst(SPEC, "compute")).toEqual(["peer-3", "peer-1", "peer-2"]);
});

describe("through a node that is still starting", () => {
  /** madmin.InfoMessage with a zero ErasureBackend, and without pools. */
  const backend = { backendType: "", standardSCParity: 0, totalSets: null, totalDrivesPerSet: null };
  const starting = admin({ status: 200, body: JSON.stringify({ ...INFO, mode: "initializing", backend }) });

  test("lists the drives of the other nodes", async () => {
    expect((await starting.nodes("peer-3")).map(({ drivesOnline }) => drivesOnline)).toEqual([0, 1, 2]);
  });

  test("doesn't report the pools as empty", async () => {
    await expect(starting.stored("peer-3")).rejects.toThrow("MinIO on peer-3 reports no usage of pool 1");
  });
});
