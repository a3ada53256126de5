import { MilvusCluster, MinioWidePool, Peer, SmokeTest, VirtualIp } from "cdktf-milvus-onprem";
import { App, DataResource, TerraformOutput, TerraformStack } from "cdktf";
import { settings, virtualIp, vms } from "../inventory";

const app = new App();
const stack = new TerraformStack(app, "from-vm-resources");

// Replace these with the VM resources of your platform's provider. Their addresses are known only after the VMs were created.
const machines = vms(3).map((vm, i) => {
  const machine = new DataResource(stack, `vm-${i + 1}`, { input: { address: vm.address } });
  return { ...vm, address: machine.output.lookup("address") };
});

const cluster = new MilvusCluster(stack, "vectors", { version: "2.6.27", ...settings });
const peers = machines.map((vm, i) => new Peer(cluster, `peer-${i + 1}`, vm));
new MinioWidePool(cluster, "storage", { peers, drivesPerPeer: 4 });
new VirtualIp(cluster, "vip", { address: virtualIp });
new SmokeTest(cluster, "smoke");

new TerraformOutput(stack, "endpoint", { value: cluster.endpoint });
new TerraformOutput(stack, "rootPassword", { value: cluster.rootPassword, sensitive: true });
app.synth();
