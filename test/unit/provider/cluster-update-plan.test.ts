import { UNKNOWN } from "../../../lib/provider/framework";
import type { Fields } from "../../../lib/provider/framework/schema";
import { cluster } from "../../../lib/provider/resources/cluster/cluster";
import { specInput } from "../../../lib/provider/resources/cluster/spec-input";
import { compileSpec } from "../../../lib/cluster/compile";
import { withFirewallDefault } from "../../../lib/cluster/firewall";
import { CONFIG, peer, PEERS, pool } from "./cluster-config";
import { planResource } from "./plan-resource";

// These clusters run a version with known holes. cluster-plan.test.ts tests that warning.
jest.mock("../../../lib/plan/vulnerabilities", () => ({ knownVulnerabilities: () => [] }));

/** The state after the cluster was created. */
async function formed(change: object = {}): Promise<Fields> {
  const config = { ...CONFIG, ...change } as unknown as Fields;
  const { values, errors } = await planResource(cluster, { prior: null, config });
  expect(errors).toEqual([]);
  const seen = { id: "c1", context: "{}", leader: "peer-1", generation: 1, status: "ok" };
  return { ...values, ...seen };
}

async function update(change: object, o: { before?: object; inForce?: object } = {}) {
  const prior = await formed(o.before);
  const config = { ...CONFIG, ...o.before, ...change } as unknown as Fields;
  const kept = o.inForce ? { inForce: o.inForce } : {};
  return { prior, ...(await planResource(cluster, { prior, config, private: kept })) };
}

const compiled = async (change: object = {}) =>
  compileSpec(withFirewallDefault(specInput((await formed(change)) as never))).spec!;
const ALL = "peer-1, peer-2, peer-3";
const CHECK = "check that every peer and component is healthy, and that reads and writes work";
const VERIFY = `test inserts and searches through the load balancers of ${ALL}`;
const COMMIT = "record the new spec";
const WARM = { config: { "queryNode.cache.warmup": "sync" } };
const restart = (what: string): string[] => [
  CHECK,
  `restart querynode on ${ALL}, one at a time (queryNode.cache.warmup: ${what})`,
  VERIFY,
  COMMIT,
];

test("shows the steps, and leaves unknown what only the cluster can report afterwards", async () => {
  const { values, errors, warnings, replace, prior } = await update(WARM);
  expect([errors, warnings, replace]).toEqual([[], [], []]);
  expect(values.rollout).toEqual(restart("nothing → sync"));
  expect([values.generation, values.leader, values.status]).toEqual([UNKNOWN, UNKNOWN, UNKNOWN]);
  expect(values.rendered).not.toEqual(prior.rendered);
  expect(values).toMatchObject({ id: "c1", context: "{}", endpoints: prior.endpoints, links: prior.links });
});

test("shows which image a new version pulls, and warns of a downgrade", async () => {
  const down = await update({ version: "v2.3.4" });
  expect((down.values.rollout as string[])[1]).toBe(
    `pull milvusdb/milvus:v2.3.4 on ${ALL}, before anything stops`,
  );
  expect(down.warnings).toEqual([
    "This change needs review: Milvus is downgraded from v2.3.5 to v2.3.4: Milvus doesn't guarantee that this works.",
  ]);
  expect(down.at).toEqual(["version"]);
});

test("warns if reads or writes will stop", async () => {
  const { warnings, errors } = await update({
    queue: { pulsar_singleton: { host: "peer-1", heap_mb: 1024 } },
  });
  expect(errors).toEqual([]);
  expect(warnings).toEqual([expect.stringMatching(/"restart pulsar on peer-1 .*" runs, writes stop: /)]);
});

test("refuses a new peer with the name of etcd's own user, but accepts an existing one", async () => {
  const peers = [...PEERS.slice(0, 2), peer("root", "198.18.0.13")];
  const named = { peers, storage: pool(["peer-1", "peer-2", "root"]) };
  const fresh = await planResource(cluster, {
    prior: null,
    config: { ...CONFIG, ...named } as unknown as Fields,
  });
  expect(fresh.errors).toEqual([
    expect.stringMatching(/"root" is also etcd's own user.*choose another name/),
  ]);
  expect(fresh.at).toEqual(["peers.2"]);
  const added = await update({ peers: [...PEERS, peer("root", "198.18.0.14")] });
  expect(added.errors).toEqual(fresh.errors);
  const prior = { ...(await formed()), ...named } as unknown as Fields;
  const config = { ...CONFIG, ...named, ...WARM } as unknown as Fields;
  expect((await planResource(cluster, { prior, config })).errors).toEqual([]);
});

test("warns of a withdrawn image as long as the program names it", async () => {
  const before = { images: { minio: "minio/minio:RELEASE.2025-09-07T16-13-09Z" } };
  const same = await update({}, { before });
  expect(same.warnings).toEqual([expect.stringContaining("its successor docker.io/pgsty/silo:")]);
  expect([same.at, same.values.rollout]).toEqual([["images"], same.prior.rollout]);
  const without = await update({ images: null }, { before });
  expect([without.errors, without.warnings]).toEqual([[], []]);
  expect(without.values.rollout).toContainEqual(expect.stringMatching(/^restart minio on .*, all at once/));
});

test("warns that restore_from restores nothing into an existing cluster", async () => {
  const target = { s3: { endpoint: "https://s3.elsewhere.example", bucket: "backups" } };
  const there = { backups: { target }, backup_access_key: "key", backup_secret_key: "secret" };
  const from = (backup: string): object => ({ ...there, restore_from: { backup } });
  for (const before of [there, from("older")]) {
    const { warnings, at, values, prior } = await update(from("latest"), { before });
    expect(warnings).toEqual([
      expect.stringMatching(/^Nothing is restored into an existing cluster: .*restore-backup/),
    ]);
    expect([at, values.rollout]).toEqual([["restore_from"], prior.rollout]);
  }
  expect((await update({ ...there, restore_from: null }, { before: from("latest") })).warnings).toEqual([]);
});

describe("a milvus_peer that is recreated under the same name and address", () => {
  const ids = (last: unknown) => ({
    peers: PEERS.map((p, i) => ({ ...p, peer_id: i === 2 ? last : `c1/peer-${i + 1}` })),
  });
  const first = ids("c1/peer-3");
  const OUT = "remove peer-3 at 198.18.0.13 from etcd: 3 members, quorum of 2 → 2 members, quorum of 2";

  test("is a new VM: the plan shows its steps before its id is known", async () => {
    const { values, errors } = await update(ids(UNKNOWN), { before: first });
    expect(errors).toEqual([]);
    expect(values.rollout).toContain(OUT);
    expect(values.rendered).toBe(UNKNOWN);
  });

  test("has the same steps, and rendered files, once its id is known", async () => {
    const { values } = await update(ids("c1/peer-3/5eed"), { before: first });
    expect(values.rollout).toContain(OUT);
    expect(Object.values(values.rendered as Record<string, string>).join()).toContain("--name=peer-3.5eed");
  });

  test("is the same VM if its id has no third part", async () => {
    const { values, prior, errors } = await update(ids("c1/peer-3"), { before: ids("c1/peer-3/5eed") });
    expect([errors, values.rollout]).toEqual([[], prior.rollout]);
  });

  test("has unknown steps if its VM could not be inspected", async () => {
    const unseen = ids(UNKNOWN).peers.map((p, i) => (i === 2 ? { ...p, host_key: UNKNOWN } : p));
    const { values, errors } = await update({ peers: unseen }, { before: first });
    expect([errors, values.rollout]).toEqual([[], UNKNOWN]);
  });

  test("is the same VM if the state lost the old milvus_peer, as after a killed terraform", async () => {
    for (const id of [UNKNOWN, "c1/peer-3/5eed"]) {
      const { values, prior, errors } = await update(ids(id), { before: ids("") });
      expect([errors, values.rollout]).toEqual([[], prior.rollout]);
    }
  });

  test("needs no step if the cluster already has it, whatever the state says", async () => {
    const spec = await compiled(first);
    const peers = spec.peers.map((p, i) => (i === 2 ? { ...p, instance: "5eed" } : p));
    const inForce = { generation: 2, spec: { ...spec, peers } };
    const { values, prior } = await update(ids("c1/peer-3/5eed"), { before: first, inForce });
    expect(values.rollout).toEqual(prior.rollout);
    const again = await update(ids("c1/peer-3/0ther"), { before: first, inForce });
    expect(again.values.rollout).toContain(OUT);
  });
});

test.each<[string, object]>([
  ["no optional attributes", {}],
  ["an explicit default", { load_balancing: "local", mode: "cluster" }],
])("changes nothing if the program stays the same, with %s", async (_title, change) => {
  const { values, prior, errors, warnings } = await update(change, { before: change });
  expect([errors, warnings]).toEqual([[], []]);
  expect(values).toEqual(prior);
});

test.each<[string, object]>([
  ["deletion protection", { deletion_protection: false }],
  ["a timeout", { timeouts: { update: 60 } }],
  ["a default that becomes explicit", { load_balancing: "local" }],
])("has no steps for %s", async (_title, change) => {
  const { values, prior, errors } = await update(change);
  expect(errors).toEqual([]);
  for (const name of ["rollout", "generation", "leader", "status", "rendered"])
    expect([name, values[name]]).toEqual([name, prior[name]]);
});

test("starts from the spec that the peers reported last, whatever the state says", async () => {
  const inForce = { generation: 4, spec: await compiled(WARM) };
  expect((await update({}, { inForce })).values.rollout).toEqual(restart("sync → nothing"));
  const already = await update(WARM, { inForce });
  expect([already.errors, already.values.generation]).toEqual([[], 1]);
});

test("continues an unfinished change, even if nothing in the program has changed", async () => {
  const unfinished = { job: "0mijk2x9a-4f8q1z", spec: await compiled(WARM) };
  const inForce = { generation: 1, spec: await compiled(), unfinished };
  const back = await update({}, { inForce });
  expect(back.values.rollout).toEqual(restart("sync → nothing"));
  expect(back.values.generation).toBe(UNKNOWN);
  expect(back.warnings).toEqual([
    "This change needs review: an earlier change is unfinished: this change includes what it has changed.",
  ]);
  const on = await update({}, { before: WARM, inForce });
  expect(on.values.rollout).toEqual(restart("nothing → sync"));
});

test("has no steps for a new daemon image, which each milvus_peer updates itself", async () => {
  const { values, errors, prior } = await update({ images: { daemon: "registry.example/daemon:2" } });
  expect([errors, values.rollout, values.generation]).toEqual([[], prior.rollout, 1]);
});

test.each<[string, object, string, string]>([
  ["the queue", { queue: { external_kafka: { brokers: ["kafka:9092"] } } }, "queue", "externalKafka"],
  ["drives", { storage: pool(["peer-1", "peer-2", "peer-3"], 3) }, "storage", "drivesPerPeer"],
  ["a port of etcd", { ports: { etcd_peer: 22380 } }, "ports", "ports.etcdPeer"],
  ["the data root", { data_root: "/srv/milvus" }, "data_root", "dataRoot"],
])("refuses to change %s, at its attribute", async (_title, change, at, words) => {
  const { errors, at: shown, values, prior } = await update(change);
  expect(errors).toHaveLength(1);
  expect(errors[0]).toMatch(
    /^A formed cluster cannot be changed this way: cannot change .*restore the old value\.$/,
  );
  expect(errors[0]).toContain(words);
  expect(shown).toEqual([at]);
  expect([values.rollout, values.generation]).toEqual([prior.rollout, 1]);
});

test("hides the steps, and all that they may change, while addresses are unknown", async () => {
  const unknown = [1, 2, 3].map((n) => peer(`peer-${n}`, UNKNOWN));
  const { values, errors } = await update({ ...WARM, peers: unknown });
  expect(errors).toEqual([]);
  for (const name of ["rollout", "generation", "leader", "status", "rendered", "endpoint", "endpoints"])
    expect([name, values[name]]).toEqual([name, UNKNOWN]);
  expect(values.id).toBe("c1");
});

test("hides the steps while anything else is unknown", async () => {
  const { values, errors } = await update({ config: UNKNOWN });
  expect(errors).toEqual([]);
  for (const name of ["rollout", "generation", "status", "rendered", "links"])
    expect([name, values[name]]).toEqual([name, UNKNOWN]);
});

describe("a change that is known only at apply", () => {
  const prior = { ...CONFIG, deletion_protection: true, on_destroy: "keep_data" } as unknown as Fields;

  test("is refused then if a formed cluster doesn't allow it", async () => {
    const context = { signal: new AbortController().signal, private: {} };
    const planned = { ...prior, storage: pool(["peer-1", "peer-2"]) };
    const update = cluster.update!({ ...context, planned, prior } as unknown as Parameters<
      NonNullable<typeof cluster.update>
    >[0]);
    await expect(update).rejects.toThrow("A formed cluster cannot be changed this way");
  });

  test("asks no peer if there turns out to be nothing to do", async () => {
    const context = { signal: new AbortController().signal, private: {} };
    const state = await formed();
    const planned = { ...state, deletion_protection: false };
    const update = cluster.update!({ ...context, planned, prior: state } as unknown as Parameters<
      NonNullable<typeof cluster.update>
    >[0]);
    expect(await update).toEqual({});
  });
});

describe("a state of an earlier release", () => {
  const planned = async (before: object, change: object = {}) => {
    const config = { ...CONFIG, ...before, ...change } as unknown as Fields;
    const prior: Fields = {
      ...(await formed(before)),
      links: ["our ports: open to anyone who can reach the peers"],
    };
    return { prior, ...(await planResource(cluster, { prior, config, private: {} })) };
  };

  test("keeps its ports open, with a warning", async () => {
    const { values, prior, warnings } = await planned({});
    expect(values.rollout).toEqual(prior.rollout);
    expect(warnings).toEqual([expect.stringContaining('security: { internalPorts: "closed" }')]);
  });

  test.each([
    [{}, { security: { internal_ports: "closed" } }],
    [{ security: { firewall: { clients: ["10.0.0.0/8"] } } }, {}],
  ])("with %j and the change %j gets a step that loads the firewall", async (before, change) => {
    const { values, warnings } = await planned(before, change);
    expect(values.rollout).toContainEqual(expect.stringMatching(/^load the firewall on /));
    expect([values.generation, warnings]).toEqual([UNKNOWN, []]);
  });
});
