/** The README's program and deploy command, with the stub of Milvus 2.6. first-cluster.long.test.ts also runs its install command. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Lab } from "../../lab";
import { run } from "../../lab/run";
import { dataCentre } from "../../tools/data-centre";
import { ROOT } from "../../tools/exec";
import { publishBases } from "../support/base-images";
import { linkPackage } from "../support/example";
import { pageOn } from "../support/page";
import { onPeer, statusOf } from "../support/peers";

jest.setTimeout(15 * 60_000);

const NAME = "readme";
const folder = mkdtempSync(join(tmpdir(), "milvus-onprem-"));

afterAll(async () => {
  rmSync(folder, { recursive: true });
  await Lab.remove(NAME);
});

test("deploys a healthy 2.6 cluster with a virtual IP and without Pulsar, and passes its smoke test", async () => {
  await Lab.remove(NAME); // from an interrupted run
  const { lab, env } = await dataCentre({ name: NAME, milvus: ["2.6.27"] });
  await publishBases();
  const page = pageOn(lab, "README.md");
  linkPackage(folder, ROOT);
  writeFileSync(join(folder, "main.ts"), page.block("new MilvusCluster"));
  const command = `{ ${page.block("terraform apply")}} <<< yes`;
  const output = await run("bash", ["-ec", command], { cwd: folder, env, timeoutMs: 12 * 60_000 });
  expect(output).toContain("Apply complete! Resources: 6 added");
  expect(await statusOf(lab, lab.vm(1))).toMatchObject({
    health: "ok",
    cluster: { version: "v2.6.27" },
    virtualIp: { reachable: true },
  });
  for (const { index } of lab.vms) {
    const containers = await onPeer(lab, index, "docker ps --format '{{.Names}}'");
    expect(containers).toContain("milvus-streamingnode");
    expect(containers).not.toContain("pulsar");
  }
});
