import { planChange } from "../../../lib/plan/change";
import { NOTHING, type Drift } from "../../../lib/plan/drift";
import { lostBelongings, lostWithoutDaemon, pathsToLookAt, renderedPaths } from "../../../lib/plan/lost";
import { peerServices } from "../../../lib/render";
import { compileSpec } from "../../../lib/cluster/compile";
import { SECRETS_FILE } from "../../../lib/cluster/paths";
import type { ClusterSpec, ClusterSpecInput } from "../../../lib/cluster/spec";

const names = ["peer-1", "peer-2", "peer-3"];
function specOf(change: Partial<ClusterSpecInput> = {}): ClusterSpec {
  const { spec, problems } = compileSpec({
    name: "vectors",
    version: "v2.3.5",
    peers: names.map((name, i) => ({ name, address: `198.18.0.1${i + 1}` })),
    storage: { pools: [{ peers: names, drivesPerPeer: 4 }] },
    queue: { pulsarSingleton: { host: "peer-2" } },
    ...change,
  });
  if (!spec) throw new Error(JSON.stringify(problems));
  return spec;
}

const spec = specOf();
const [, second] = spec.peers;
const all = [...pathsToLookAt(spec, second!), ...renderedPaths(spec, second!)];
const services = Object.keys(peerServices(spec, second!));
const titles = (drift: Drift[], of = spec): string[] =>
  planChange(of, of, undefined, drift).steps.map((s) => s.title);

test("a healthy peer lacks nothing", () => {
  expect(lostWithoutDaemon(spec, second!, { paths: new Set(all), services })).toEqual([]);
});

test("the first step restores everything that is missing", () => {
  const paths = new Set(all.filter((path) => path !== SECRETS_FILE && !path.endsWith("drive2")));
  const drift = lostWithoutDaemon(spec, second!, { paths, services: services.filter((s) => s !== "etcd") });
  expect(drift.map(({ name }) => name)).toEqual([
    SECRETS_FILE,
    "/var/lib/milvus-onprem/minio/drive2",
    "etcd",
  ]);
  expect(titles(drift)).toEqual([
    `restore what is missing on peer-2: ${SECRETS_FILE}, /var/lib/milvus-onprem/minio/drive2, the container of etcd`,
    expect.stringMatching(/^check that every peer/),
    "heal the new MinIO drives of peer-2",
    expect.stringMatching(/^test inserts/),
  ]);
});

test("lost data of etcd and Pulsar needs steps of its own", () => {
  const paths = new Set(all.filter((path) => !/\/(etcd|pulsar)(\/|$)/.test(path)));
  const [, , etcd, pulsar] = titles(lostBelongings(spec, second!, paths));
  expect(etcd).toBe(
    "give peer-2 a new etcd member, because the data of the old one is gone: 3 members, quorum of 2",
  );
  expect(pulsar).toMatch(/^start Pulsar empty on peer-2, because its data is gone/);
});

test("a plan warns before Pulsar starts without its data", () => {
  const paths = new Set(all.filter((path) => !path.endsWith("/pulsar")));
  const { warnings } = planChange(spec, spec, undefined, lostBelongings(spec, second!, paths));
  expect(warnings[0]!.message).toMatch(/^Pulsar's data on peer-2 is gone, .* not yet flushed .* are lost/);
});

test("data on a disk that is not mounted doesn't count as lost", () => {
  const mounted = specOf({ dataDirs: { etcd: "/mnt/fast/etcd" } });
  const paths = pathsToLookAt(mounted, mounted.peers[0]!).filter((path) => !path.startsWith("/mnt/fast"));
  expect(lostBelongings(mounted, mounted.peers[0]!, new Set(paths))).toEqual([]);
});

describe("refuses any change if no other peer has the lost data", () => {
  const gone = (peer: string, component: string, name: string): Drift => ({
    peer,
    kind: "data",
    name,
    expected: `data of ${component}`,
    found: NOTHING,
  });

  test("of etcd, because too few members are left for a quorum", () => {
    const drift = ["peer-1", "peer-2"].map((peer) => gone(peer, "etcd", "/data/etcd"));
    const { steps, refusals } = planChange(spec, spec, undefined, drift);
    expect(steps).toEqual([]);
    expect(refusals.map(({ message }) => message)).toEqual([
      expect.stringMatching(/^etcd's data is gone on peer-1, peer-2, .*docs\/guides\/rescue\.md/),
    ]);
  });

  test("of MinIO, because a set lost more drives than it survives", () => {
    const drives = (peer: string): Drift[] => [1, 2, 3, 4].map((n) => gone(peer, "minio", `/data/drive${n}`));
    expect(planChange(spec, spec, undefined, drives("peer-1")).refusals).toEqual([]);
    const { refusals } = planChange(spec, spec, undefined, [...drives("peer-1"), ...drives("peer-2")]);
    expect(refusals[0]!.message).toMatch(/^MinIO's data is gone from .*restore a backup/);
  });
});
