import { MilvusCluster, MilvusVersion, MinioWidePool, Peer, PulsarSingleton } from "cdktf-milvus-onprem";
import { App, TerraformOutput, TerraformStack } from "cdktf";
import { settings, vms } from "../inventory";

const app = new App();
const stack = new TerraformStack(app, "databases");

const cluster = new MilvusCluster(stack, "vectors", {
  version: MilvusVersion.of("v2.3.5"),
  security: { clientTls: "server" },
  ...settings,
});
const peers = vms(3).map((vm, i) => new Peer(cluster, `peer-${i + 1}`, vm));
new MinioWidePool(cluster, "storage", { peers, drivesPerPeer: 4 });
new PulsarSingleton(cluster, "pulsar", { host: peers[1]! });

const { deletionProtection } = settings;
const db = cluster.addDatabase("search", { deletionProtection });
const docs = db.addCollection("docs", {
  fields: {
    id: { type: "Int64", primaryKey: true },
    title: { type: "VarChar", maxLength: 200 },
    embedding: { type: "FloatVector", dimension: 4 },
  },
  indexes: { embedding: { type: "HNSW", metric: "L2", params: { M: 16, efConstruction: 200 } } },
  deletionProtection,
});
const api = cluster.addUser("api");
docs.grantReadWrite(api);

new TerraformOutput(stack, "endpoint", { value: cluster.endpoint });
new TerraformOutput(stack, "caCertPem", { value: cluster.caCertPem });
new TerraformOutput(stack, "password", { value: api.password, sensitive: true });
app.synth();
