import {
  MilvusCluster,
  MilvusVersion,
  MinioWidePool,
  Peer,
  PulsarSingleton,
  SmokeTest,
} from "cdktf-milvus-onprem";
import { App, TerraformOutput, TerraformStack } from "cdktf";
import { settings, vms } from "../inventory";

const app = new App();
const stack = new TerraformStack(app, "tls");

const cluster = new MilvusCluster(stack, "vectors", {
  version: MilvusVersion.V2_5,
  security: {
    clientTls: "server",
    internalTls: true,
    // Each VM gets these rules as a file; docs/guides/hardening.md shows how to load it.
    firewall: { clients: ["10.20.0.0/16"], operators: ["10.9.0.0/24"] },
  },
  ...settings,
});
const peers = vms(3).map((vm, i) => new Peer(cluster, `peer-${i + 1}`, vm));
new MinioWidePool(cluster, "storage", { peers, drivesPerPeer: 4 });
new PulsarSingleton(cluster, "pulsar", { host: peers[1]! });
new SmokeTest(cluster, "smoke");

// Clients need this certificate authority, and the name that is in the certificates of all proxies: milvus.internal.
new TerraformOutput(stack, "caCert", { value: cluster.caCertPem });
new TerraformOutput(stack, "endpoints", { value: cluster.endpoints });
new TerraformOutput(stack, "rootPassword", { value: cluster.rootPassword, sensitive: true });
app.synth();
