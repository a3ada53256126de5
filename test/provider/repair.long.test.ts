/**
 * If somebody removes something on a VM, the next plan names it, and an apply restores it. All tests use one cluster, which is healthy
 * after each.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DEFAULT_DATA_ROOT } from "../../lib/cluster/paths";
import { FakeVms } from "./support/fake-vms";
import { milvusWorkspace } from "./support/milvus";
import { terraformOf } from "./support/peers-program";
import { errorsOf, unboxed, type Workspace } from "./support/workspace";

jest.setTimeout(600_000);

let fake: FakeVms;
let workspace: Workspace;

beforeAll(async () => {
  fake = await FakeVms.start(3);
  workspace = await milvusWorkspace("");
  workspace.write("main.tf.json", terraformOf(fake, {}));
  expect((await workspace.apply()).code).toBe(0);
});
afterAll(async () => {
  workspace.remove();
  await fake.stop();
});

const CONFIG = "etc/milvus-onprem";
const DATA = DEFAULT_DATA_ROOT.slice(1);
const DAEMON = "containers/milvus-onprem";
const IMAGE = "images/registry.example_5000_milvus-onprem_0.2.0";
const DAEMON_GONE = "container milvus-onprem";

test.each<[string, string[], string[]]>([
  ["the daemon", [DAEMON], [DAEMON_GONE]],
  ["its image", [IMAGE], ["image registry.example:5000/milvus-onprem:0.2.0"]],
  ["its identity", [`${CONFIG}/identity.json`], [`/${CONFIG}/identity.json`]],
  ["the rendered files", [`${CONFIG}/rendered`], ["milvus.yaml: nothing", "nginx.conf: nothing"]],
  ["the secrets", [`${CONFIG}/secrets.json`], [`/${CONFIG}/secrets.json: nothing`]],
  ["the certificates", [`${CONFIG}/tls`, `${CONFIG}/milvus-tls`], [`/${CONFIG}/tls/peer.key`]],
  ["a container", ["services/querynode"], ["the container of querynode: nothing"]],
  [
    "etcd's data",
    [`${DATA}/etcd`],
    ["give peer-2 a new etcd member, because the data of the old one is gone"],
  ],
  ["a drive of MinIO", [`${DATA}/minio/drive2`], [`/${DATA}/minio/drive2: nothing instead of data of minio`]],
  ["the daemon's state", [`${DATA}/daemon`], [`/${DATA}/daemon/state.json: nothing`]],
  ["the daemon and the configuration", [DAEMON, CONFIG], [DAEMON_GONE, `/${CONFIG}/secrets.json: nothing`]],
  ["the daemon and a container", [DAEMON, "services/etcd"], [DAEMON_GONE, "the container of etcd: nothing"]],
  ["the daemon and all data", [DAEMON, DATA], [DAEMON_GONE, `/${DATA}/etcd: nothing`]],
  ["the configuration and all data", [CONFIG, DATA], [`/${CONFIG}/identity.json`, `/${DATA}/etcd: nothing`]],
])("restores %s", async (_, paths, told) => {
  const vm = fake.vm(2);
  vm.remove(...paths);
  const applied = await workspace.apply();
  expect(errorsOf(applied)).toBe("");
  for (const text of told) expect(unboxed(applied.output)).toContain(text);
  expect(paths.filter((path) => !vm.has(path))).toEqual([]);
  expect(fake.lostOn(vm, "peer-2")).toEqual([]);
  expect(fake.stateOf(vm)).toBe("member");
  const after = await workspace.plan();
  expect(after.output).toContain("No changes");
});

test("keeps the certificates of a VM whose daemon stops before it has joined", async () => {
  const vms = await FakeVms.start(3);
  const peersOnly = await milvusWorkspace("");
  const program = JSON.parse(terraformOf(vms, {})) as { resource: Record<string, unknown>; output?: unknown };
  delete program.resource.milvus_cluster;
  delete program.output;
  peersOnly.write("main.tf.json", JSON.stringify(program));
  expect(errorsOf(await peersOnly.apply())).toBe("");
  const vm = vms.vm(2);
  const certificate = (): string => readFileSync(join(vm.directory, CONFIG, "milvus-tls/milvus.crt"), "utf8");
  const before = certificate();
  vm.remove(DAEMON);
  const applied = await peersOnly.apply();
  expect([errorsOf(applied), vm.has(DAEMON)]).toEqual(["", true]);
  expect(certificate()).toBe(before);
  peersOnly.remove();
  await vms.stop();
});
