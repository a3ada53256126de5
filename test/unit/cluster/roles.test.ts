import { families } from "../../../lib/cluster/families";
import { peersWith, roleNames, roleOf, rolesIn, rolesOf } from "../../../lib/cluster/roles";
import type { ClusterSpecInput, RoleName } from "../../../lib/cluster/spec";
import { names, peers, pool, problems, spec } from "./fixture";

const OLD: RoleName[] = ["coord", "proxy", "query", "data", "index"];
const NEW: RoleName[] = ["coord", "proxy", "query", "data", "streaming"];

/** At least three peers. Each has the roles at its place in `lists`, or all if there are none. */
function withRoles(...lists: (RoleName[] | undefined)[]): Partial<ClusterSpecInput> {
  const members = peers(Math.max(3, lists.length));
  return {
    peers: members.map((peer, i) => (lists[i] === undefined ? peer : { ...peer, roles: lists[i] })),
    storage: pool(names(1, 3)),
  };
}

describe("roles of a peer", () => {
  test.each(families)("$line: all of them by default", (family) => {
    const compiled = spec({ version: `v${family.line}.0` });
    expect(compiled.peers.map((peer) => peer.roles)).toEqual(Array(3).fill(roleNames(family)));
    expect(roleNames(family)).toEqual(family.queues.includes("woodpecker") ? NEW : OLD);
  });

  test("are in Milvus' order, whatever the order in the input", () => {
    const { peers: all } = spec(withRoles(["index", "coord"]));
    expect(all[0]!.roles).toEqual(["coord", "index"]);
  });

  test("a peer with only the role query runs only a query node", () => {
    const compiled = spec({ ...withRoles(undefined, undefined, undefined, ["query"], ["query"]) });
    const [first, , , fourth] = compiled.peers;
    expect(rolesOf(compiled, fourth!).map((role) => role.name)).toEqual(["querynode"]);
    expect(rolesOf(compiled, first!)).toHaveLength(5);
    expect(peersWith(compiled, "query")).toHaveLength(5);
    expect(peersWith(compiled, "proxy").map((p) => p.name)).toEqual(names(1, 3));
  });

  test("a peer may have none, and only run etcd and MinIO", () => {
    const without = withRoles([]);
    expect(problems(without)).toEqual([]);
    expect(rolesOf(spec(without), spec(without).peers[0]!)).toEqual([]);
  });

  test("roleOf finds a role by its service, even if only one peer runs it", () => {
    const compiled = spec(withRoles(OLD, ["coord", "proxy", "data"], ["coord", "proxy", "query", "data"]));
    expect(roleOf(compiled, "indexnode")?.args).toEqual(["indexnode"]);
    expect(roleOf(compiled, "minio")).toBeUndefined();
    expect(rolesIn(compiled).map((role) => role.name)).toEqual([
      "coord",
      "proxy",
      "querynode",
      "datanode",
      "indexnode",
    ]);
  });
});

describe("coordinators are on every peer but Pulsar's host", () => {
  const on = (host: string, lostHost?: string): Partial<ClusterSpecInput> => ({
    queue: { pulsarSingleton: { host, lostHost } },
  });
  const where = (overrides: Partial<ClusterSpecInput>): string[] => {
    const compiled = spec(overrides);
    const having = compiled.peers.filter((p) => rolesOf(compiled, p).some(({ name }) => name === "coord"));
    expect(peersWith(compiled, "coord")).toEqual(compiled.mode === "cluster" ? having : compiled.peers);
    return having.map(({ name }) => name);
  };

  test("so that a lost host never stops both at once", () => {
    expect(where(on("peer-2"))).toEqual(["peer-1", "peer-3"]);
    expect(where({ ...on("peer-1"), peers: peers(5) })).toEqual(names(2, 5));
  });

  test("unless only one other peer could run them", () => {
    expect(where({ ...on("peer-2"), peers: peers(2) })).toEqual(["peer-1", "peer-2"]);
    expect(where({ ...withRoles(OLD, OLD, ["query"]), ...on("peer-2") })).toEqual(["peer-1", "peer-2"]);
  });

  test("unless the user has chosen its roles", () => {
    const chosen = withRoles(OLD, ["coord", "proxy"]);
    expect(where({ ...chosen, ...on("peer-2") })).toEqual(names(1, 3));
    expect(where({ ...chosen, ...on("peer-1") })).toEqual(["peer-2", "peer-3"]);
  });

  test("unless the cluster doesn't run Pulsar", () => {
    const outside = { externalPulsar: { serviceUrl: "pulsar+ssl://pulsar.example:6651", token: true } };
    expect(where({ queue: outside })).toEqual(names(1, 3));
    expect(where({ version: "v2.6.22", queue: undefined })).toEqual(names(1, 3));
    expect(where({ mode: "standalone", peers: peers(1), queue: undefined })).toEqual([]);
  });

  test("and don't move when Pulsar fails over, as long as the lost host is a peer", () => {
    expect(where(on("peer-3", "peer-2"))).toEqual(["peer-1", "peer-3"]);
    expect(where(on("peer-3", "peer-4"))).toEqual(["peer-1", "peer-2"]);
  });
});

const cases: [title: string, overrides: Partial<ClusterSpecInput>, expected: string[]][] = [
  [
    "an unknown role",
    withRoles(["querry" as "query"]),
    ['error peers[0].roles: Milvus 2.3 has no role "querry"; did you mean "query"?'],
  ],
  [
    "a role that only newer versions have",
    withRoles(undefined, ["coord", "streaming"]),
    ['error peers[1].roles: Milvus 2.3 has no role "streaming"; it has coord, proxy, query, data, index'],
  ],
  [
    "index nodes, which 2.6 no longer has",
    { ...withRoles(undefined, undefined, ["index"]), version: "v2.6.22", queue: undefined },
    ['error peers[2].roles: Milvus 2.6 has no role "index"; it has coord, proxy, query, data, streaming'],
  ],
  [
    "a role that no peer has",
    withRoles(["coord", "proxy", "data", "index"], ["coord", "proxy", "data", "index"], ["coord"]),
    ['error peers: no peer has the role "query", which Milvus needs; give it to two peers or more'],
  ],
  [
    "one coordinator, and one query node",
    withRoles(OLD, ["proxy", "data", "index"], ["proxy", "data", "index"]),
    [
      'warning peers: only "peer-1" has the role "coord": collections cannot be created, dropped or loaded, and strongly consistent reads stop while it is down; give the role to another peer, too',
      'warning peers: only "peer-1" has the role "query": nothing can be searched while it is down; give the role to another peer, too',
    ],
  ],
  [
    "one streaming node",
    {
      ...withRoles(undefined, ["coord", "proxy", "query", "data"], ["coord", "proxy", "query", "data"]),
      version: "v2.6.22",
      queue: undefined,
    },
    [
      'warning peers: only "peer-1" has the role "streaming": nothing can be written or read consistently while it is down; give the role to another peer, too',
    ],
  ],
  [
    "an unknown mode",
    { mode: "single" as "standalone" },
    ['error mode: "single" is not one of "cluster", "standalone"'],
  ],
  [
    "a standalone process on three peers",
    { mode: "standalone" },
    ['error mode: standalone is one process on one peer, but there are 3 peers; use mode "cluster"'],
  ],
  [
    "roles of a standalone process",
    { mode: "standalone", peers: [{ ...peers(1)[0]!, roles: ["query"] }], queue: undefined },
    [
      "warning peers: a single peer is a single point of failure; at least three are needed to survive the loss of one",
      "error peers[0].roles: a standalone process has every role; leave roles out",
    ],
  ],
];

test.each(cases)("%s", (_title, overrides, expected) => {
  expect(problems(overrides)).toEqual(expected);
});

test.each(families)("$line: standalone is one process with an embedded queue", (family) => {
  const lone = spec({
    mode: "standalone",
    version: `v${family.line}.0`,
    peers: peers(1),
    queue: undefined,
  });
  expect(rolesIn(lone).map(({ name, args }) => [name, args])).toEqual([["standalone", ["standalone"]]]);
  expect(peersWith(lone, "query")).toEqual(lone.peers);
  expect(lone.queue).toEqual({ kind: family.queues.includes("woodpecker") ? "woodpecker" : "rocksmq" });
});
