import { compileSpec } from "../../lib/cluster/compile";
import { inputOf } from "../../lib/cluster/input";
import type { ClusterSpec, ClusterSpecInput } from "../../lib/cluster/spec";
import { FakeCluster } from "./support/fake-cluster";
import { milvusWorkspace } from "./support/milvus";
import { unboxed, type Workspace } from "./support/workspace";

jest.setTimeout(180_000);

let fake: FakeCluster;
let workspace: Workspace;

beforeEach(async () => {
  fake = await FakeCluster.start();
  workspace = await milvusWorkspace(fake.hcl());
  expect((await workspace.apply()).output).toContain("1 added");
});
afterEach(async () => {
  workspace.remove();
  await fake.stop();
});

/** Somebody has changed the cluster from another working copy, or with the CLI. */
function changeElsewhere(change: Partial<ClusterSpecInput>): void {
  const { spec } = compileSpec({ ...inputOf(fake.inForce!.spec), ...change });
  fake.inForce = { generation: 2, spec: spec as ClusterSpec };
}

/** Applies the planned change, and expects an empty plan after it. */
async function expectMended(shown: string[]): Promise<void> {
  expect((await workspace.apply()).output).toContain("1 changed");
  expect(fake.jobs.map(({ steps }) => steps)).toEqual([shown]);
  const { code, output } = await workspace.plan();
  expect(output).toContain("No changes");
  expect(code).toBe(0);
}

async function rollout(): Promise<string[]> {
  await workspace.plan("-out=plan");
  const { output } = await workspace.terraform(["show", "-json", "plan"]);
  const plan = JSON.parse(output) as {
    resource_changes: { change: { after: { rollout: string[] } } }[];
  };
  return plan.resource_changes[0]!.change.after.rollout;
}

test("shows a version that another apply has introduced, with the reason, and an apply undoes it", async () => {
  changeElsewhere({ version: "v2.3.4" });
  const { code, output } = await workspace.plan();
  expect(code).toBe(2);
  expect(output).toMatch(/~ version += "v2.3.4" -> "v2.3.5"/);
  expect(output).not.toMatch(/[~+-] (storage|queue|ports|images|config) /);
  expect(unboxed(output)).toContain("Warning: Cluster vectors has changed since this state was written");
  expect(unboxed(output)).toContain(
    "Generation 2 is current, and this state knows of 1: image: milvusdb/milvus:v2.3.5 → milvusdb/milvus:v2.3.4.",
  );
  await expectMended(await rollout());
  expect(fake.inForce!.spec.version).toBe("v2.3.5");
});

test("shows no change if the program already has the new values", async () => {
  changeElsewhere({ version: "v2.3.4", config: { "proxy.maxTaskNum": 2048 } });
  workspace.configure(fake.hcl({ version: '"v2.3.4"', config: '{ "proxy.maxTaskNum" = "2048" }' }));
  const { code, output } = await workspace.plan();
  expect(output).toContain("No changes");
  expect(code).toBe(0);
});

test("shows that an apply would remove a peer that joined by other means", async () => {
  const { peers } = inputOf(fake.inForce!.spec);
  changeElsewhere({ peers: [...peers, { name: "peer-4", address: "198.18.0.14" }] });
  const { code, output } = await workspace.plan();
  expect(code).toBe(2);
  expect(unboxed(output)).toContain("peer-4 at 198.18.0.14 is a member");
  expect(output).toMatch(/- name += "peer-4"/);
  expect(output).toMatch(/\+ "remove peer-4 from etcd/);
  await expectMended(await rollout());
});

test("shows that an apply would add a peer that was removed by other means", async () => {
  const { peers } = inputOf(fake.inForce!.spec);
  const four = [...peers, { name: "peer-4", address: "198.18.0.14" }];
  changeElsewhere({ peers: four });
  fake.peers.push({ ...fake.peers[2]!, name: "peer-4", address: "198.18.0.14" });
  workspace.configure(fake.hcl());
  expect((await workspace.apply()).output).toContain("1 changed");
  fake.inForce = { generation: 3, spec: compileSpec({ ...inputOf(fake.inForce!.spec), peers }).spec! };
  const { output } = await workspace.plan();
  expect(unboxed(output)).toContain("peer-4 at 198.18.0.14 is no longer a member");
  expect(output).toMatch(/\+ "start .* on peer-4/);
});

test("shows edited files and containers, and how to fix them", async () => {
  fake.drift = [
    {
      peer: "peer-2",
      kind: "file",
      name: "nginx.conf",
      expected: "sha256:aa, mode 644",
      found: "sha256:bb, mode 644",
    },
    {
      peer: "peer-3",
      kind: "container",
      name: "coord",
      expected: "image milvusdb/milvus:v2.3.5",
      found: "image milvus:mine",
    },
  ];
  const { code, output } = await workspace.plan();
  expect(code).toBe(2);
  expect(output).toMatch(/- found += "sha256:bb, mode 644"/);
  expect(unboxed(output)).toContain("peer-2: nginx.conf: sha256:bb, mode 644 instead of sha256:aa, mode 644");
  expect(output).toMatch(/\+ "write nginx.conf on peer-2, and reload nginx"/);
  expect(output).toMatch(
    /\+ "restart coord on peer-3 \(image milvus:mine → image milvusdb\/milvus:v2.3.5\)"/,
  );
  expect(unboxed(output)).toContain("Warning: Peers of vectors have changed since the cluster set them up");
  await expectMended(await rollout());
});

test("keeps the last known drift if no peer answers, and removes nothing", async () => {
  changeElsewhere({ loadBalancing: "spread" });
  expect((await workspace.terraform(["apply", "-refresh-only", "-auto-approve"])).code).toBe(0);
  await Promise.all(fake.peers.map((p) => p.ssh.stop()));
  const { code, output } = await workspace.plan();
  expect(code).toBe(2);
  expect(unboxed(output)).toContain("Warning: No peer of the cluster could be queried");
  expect(output).toMatch(/- load_balancing += "spread" -> null/);
  expect(output).toContain("0 to add, 1 to change, 0 to destroy");
});

test("a cluster that predates the firewall stays open, with a warning, until its program closes it", async () => {
  expect(fake.inForce!.spec.security.internalPorts).toBe("closed");
  expect((await workspace.plan("-refresh=false")).code).toBe(0);
  changeElsewhere({ security: {} });
  const { code, output } = await workspace.plan();
  expect(unboxed(output)).toContain('security: { internalPorts: "closed" }');
  expect(output).not.toContain("the firewall on");
  expect(code).toBe(0);
});
