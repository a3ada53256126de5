import type { ClusterSpec, ClusterSpecInput, RoleName } from "../../../lib/cluster/spec";
import { compileSpec } from "../../../lib/cluster/compile";
import { advisedReplicas, defaultReplicas, mostReplicas } from "../../../lib/cluster/replicas";
import { familyOf } from "../../../lib/cluster/version";
import { planChange } from "../../../lib/plan/change";
import { input, names, peers, pool, spec } from "./fixture";

test.each([
  [0, 1, 1],
  [1, 1, 1],
  [2, 1, 1],
  [3, 1, 2],
  [8, 4, 7],
])(
  "with %i query nodes, load collections with %i replicas in Milvus 2.3, and %i later",
  (nodes, old, now) => {
    const advised = ["v2.3.5", "v2.4.24"].map((version) => advisedReplicas(nodes, familyOf(version)));
    expect(advised).toEqual([old, now]);
  },
);

/** Three peers with all roles, and others that only search. */
function withQueryNodes(version: string, more: number, queue?: ClusterSpecInput["queue"]): ClusterSpec {
  const roles: RoleName[] = ["query"];
  const all = peers(3 + more).map((peer, i) => (i < 3 ? peer : { ...peer, roles }));
  return spec({ version, peers: all, storage: pool(names(1, 3)), queue });
}

test("from 2.6 on, more query nodes allow no more replicas, as each replica needs a streaming node", () => {
  expect(mostReplicas(withQueryNodes("v2.6.27", 2))).toBe(3);
  expect(mostReplicas(withQueryNodes("v2.5.27", 2, { pulsarSingleton: { host: "peer-1" } }))).toBe(5);
});

test("collections get two replicas by default if a lost VM leaves a node for each", () => {
  expect(defaultReplicas(withQueryNodes("v2.6.27", 0))).toBe(2);
  expect(defaultReplicas(withQueryNodes("v3.0.5", 2))).toBe(2);
  expect(defaultReplicas(spec({ version: "v2.6.27", queue: undefined, peers: peers(2) }))).toBeUndefined();
  // Milvus 2.3 has no such setting.
  expect(defaultReplicas(spec())).toBeUndefined();
});

describe("replicaNumber", () => {
  const of = (replicaNumber: number, version = "v2.6.22") =>
    compileSpec(input({ version, queue: undefined, replicaNumber }));

  test("applies to collections that are loaded without a number, up to the number of query nodes", () => {
    expect(defaultReplicas(of(1).spec!)).toBe(1);
    expect(defaultReplicas(of(3).spec!)).toBe(3);
    expect(defaultReplicas(of(9).spec!)).toBe(3);
  });

  test("can be changed on a running cluster, which restarts only the coordinators", () => {
    const { steps, refusals } = planChange(of(2).spec!, of(1).spec!);
    expect([refusals, steps.flatMap(({ service }) => service ?? [])]).toEqual([[], ["coord"]]);
  });

  test("is refused by versions that have no such setting", () => {
    const { problems } = compileSpec(input({ version: "v2.3.5", replicaNumber: 2 }));
    expect(problems.map(({ path, message }) => `${path}: ${message}`)).toEqual([
      "replicaNumber: Milvus 2.3 has no such setting; leave it out, or use a newer version",
    ]);
  });
});
