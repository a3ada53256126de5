import { missingDependencies } from "../../../lib/daemon/supervisor/containers/dependencies";
import type { HttpAnswer } from "../../../lib/util/http";
import { specOf } from "../daemon/support";

const spec = specOf("/data");

/** `refusing`: parts of URLs that do not answer; `away`: peers whose daemons do not. */
async function missing(self: string, refusing: readonly string[], away: readonly string[] = []) {
  const get = async (url: string): Promise<HttpAnswer> => {
    if (refusing.some((part) => url.includes(part))) throw new Error("connect ECONNREFUSED");
    return { status: 200, body: "ok" };
  };
  const s = { spec, self, disks: [], unresponsive: new Map(away.map((peer) => [peer, 10_000])) };
  const found = await missingDependencies(s, false, { http: { get }, disks: { measure: async () => [] } });
  return Object.fromEntries(found);
}

test("nothing is missing while the others answer", async () => {
  expect(await missing("peer-1", [])).toEqual({});
});

test("with one of three peers down, there is still a quorum", async () => {
  expect(await missing("peer-1", ["198.18.0.13"], ["peer-3"])).toEqual({});
});

test("with two of three peers down, etcd and Milvus' roles wait", async () => {
  const found = await missing("peer-1", ["198.18.0.13"], ["peer-2", "peer-3"]);
  expect(found.etcd).toBe("etcd quorum: 1 of 3 peers respond");
  expect(found.proxy).toBe(found.etcd);
  expect(found.nginx).toBeUndefined();
});

test("without Pulsar, roles on other peers wait, while its own peer checks the container", async () => {
  expect((await missing("peer-1", ["/admin/v2/"])).querynode).toBe("Pulsar on peer-2");
  expect(await missing("peer-2", ["/admin/v2/"])).toEqual({});
});

test("without a quorum of MinIO's drives, the roles wait", async () => {
  expect((await missing("peer-1", ["/minio/"])).datanode).toBe("MinIO drive quorum");
});

test("on a peer that is out of service, everything but nginx waits for its return", async () => {
  const s = { spec, self: "peer-1", disks: [], unresponsive: new Map() };
  const host = { http: { get: jest.fn() }, disks: { measure: jest.fn() } };
  const found = await missingDependencies(s, false, host, true);
  expect(["etcd", "proxy", "nginx"].map((name) => found.get(name))).toEqual([
    ...Array(2).fill("this peer's return to service"),
    undefined,
  ]);
});
