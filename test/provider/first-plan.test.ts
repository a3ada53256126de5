/** The plan that creates a synthesised cluster. It connects to nothing. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { MinioWidePool, PulsarSingleton } from "../../constructs";
import { addPeers, newCluster, newStack, synth } from "../unit/constructs/support";
import { milvusWorkspace } from "./support/milvus";
import { unboxed, type Workspace } from "./support/workspace";

jest.setTimeout(180_000);

let workspace: Workspace;
beforeAll(async () => {
  workspace = await milvusWorkspace("");
});
afterAll(() => workspace.remove());

function stackOf(length: number): string {
  const stack = newStack();
  const cluster = newCluster(stack);
  const peers = addPeers(
    cluster,
    Array.from({ length }, (_, i) => `198.18.${Math.floor(i / 100)}.${100 + (i % 100)}`),
  );
  new MinioWidePool(cluster, "storage", { peers: peers.slice(0, 30), drivesPerPeer: 4 });
  new PulsarSingleton(cluster, "pulsar", { host: peers[1]! });
  return JSON.stringify({ resource: synth(stack).resource }, null, 2);
}

async function planOf(peers: number): Promise<string[]> {
  writeFileSync(join(workspace.directory, "cdk.tf.json"), stackOf(peers));
  const { code, output } = await workspace.plan();
  if (code !== 2) throw new Error(output);
  return output.split("\n");
}

test("the stack grows linearly", () => {
  expect(stackOf(300).length).toBeLessThan(10.2 * stackOf(30).length);
});

test("the plan grows linearly", async () => {
  expect((await planOf(30)).length).toBeLessThan(3 * (await planOf(10)).length);
});

test("the plan ends with a summary", async () => {
  expect(unboxed((await planOf(3)).slice(-30).join("\n"))).toMatch(
    /Summary of the new cluster vectors.*Milvus v2.3.5 on peer-1, peer-2, peer-3.*etcd: 3 members.*backups: not scheduled/,
  );
});
