import { planChange, type Change } from "../../../lib/plan/change";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { names, peers, pool, spec } from "../cluster/fixture";

export type Overrides = Partial<ClusterSpecInput>;

/** This many peers; the first three have drives. */
export const of = (count: number): Overrides => ({ peers: peers(count), storage: pool(names(1, 3)) });
/** One or two peers; the first has all drives, and Pulsar. */
export const few = (count: 1 | 2): Overrides => ({
  peers: peers(count),
  storage: pool(["peer-1"]),
  queue: { pulsarSingleton: { host: "peer-1" } },
});

/** Plans the change between two specs, and expects no refusals. */
export function change(before: Overrides, after: Overrides, unfinished?: Overrides): Change {
  const found = planChange(spec(before), spec(after), unfinished && spec(unfinished));
  expect(found.refusals).toEqual([]);
  return found;
}

export const titles = ({ steps }: Change): string[] => steps.map(({ title }) => title);
/** Steps that change something on peers, such as "restart querynode on peer-1,peer-2". */
export const work = ({ steps }: Change): string[] =>
  steps
    .filter(({ kind }) => kind !== "check" && kind !== "verify" && kind !== "commit")
    .map(({ name, peers: on }) => `${name} on ${on.join()}`);
export const warned = ({ warnings }: Change): string[] =>
  warnings.map((w) => `${w.severity} ${w.path}: ${w.message}`);

export const ALL = "peer-1, peer-2, peer-3";
export const ON_ALL = "on peer-1,peer-2,peer-3";
export const CHECK = "check that every peer and component is healthy, and that reads and writes work";
export const VERIFY = `test inserts and searches through the load balancers of ${ALL}`;
export const SNAPSHOT = `take an etcd snapshot, to be kept on ${ALL}`;
export const COMMIT = "record the new spec";
export const UNFINISHED =
  "warning : an earlier change is unfinished: this change includes what it has changed";
export const ROLES = ["coord", "indexnode", "querynode", "datanode", "proxy"];
/** Restart of a role on all peers that have it: coordinators aren't on Pulsar's host, which is peer-2. */
export const restarted = (role: string): string =>
  `restart ${role} ${role === "coord" ? "on peer-1,peer-3" : ON_ALL}`;
export const WARMER: Overrides = { config: { "queryNode.cache.warmup": "sync" } };
/** What a peer with all roles and no drives runs, except etcd. */
export const MILVUS = "coord, proxy, querynode, datanode, indexnode, nginx";
