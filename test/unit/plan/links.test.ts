import { links } from "../../../lib/plan/summary";
import { peers, spec } from "../cluster/fixture";

const clients = { clients: ["10.0.0.0/8"], operators: [] };

test("shows what is open without a firewall", () => {
  expect(links(spec())).toEqual([
    "clients to Milvus: user and password, no TLS",
    "among Milvus' roles: no TLS",
    "Milvus to etcd: mutual TLS, as a user restricted to by-dev/",
    "etcd members and daemons: mutual TLS",
    "Milvus to MinIO: TLS, as a user restricted to bucket milvus-bucket",
    "Milvus to Pulsar: mutual TLS from peer to peer, by a token",
    "our ports: open to anyone who can reach the peers",
  ]);
});

test("shows a cluster with everything protected", () => {
  const security = {
    clientTls: "mutual",
    internalTls: true,
    internalPorts: "closed",
    firewall: clients,
  } as const;
  expect(links(spec({ version: "v2.6.22", queue: undefined, security }))).toEqual([
    "clients to Milvus: user and password, mutual TLS",
    "among Milvus' roles: TLS",
    "Milvus to etcd: mutual TLS, as a user restricted to by-dev/ and woodpecker/",
    "etcd members and daemons: mutual TLS",
    "Milvus to MinIO: TLS, as a user restricted to bucket milvus-bucket",
    "our ports: internal ports for peers only; client ports for 10.0.0.0/8; daemons for peers only",
  ]);
});

test("shows unprotected external services in capitals", () => {
  const open = spec({
    mode: "standalone",
    peers: peers(1),
    security: { authentication: false },
    storage: { s3: { endpoint: "http://s3.example", auth: "iam" } },
    queue: { externalPulsar: { serviceUrl: "pulsar://pulsar.example:6650" } },
  });
  expect(links(open)).toEqual([
    "clients to Milvus: NO password, no TLS",
    "Milvus to etcd: mutual TLS, as a user restricted to by-dev/",
    "etcd members and daemons: mutual TLS",
    "Milvus to s3.example: NO TLS, by the VM's role",
    "Milvus to Pulsar: NO TLS, WITHOUT a token",
    "our ports: open to anyone who can reach the peers",
  ]);
});

test("shows protected external queues", () => {
  const brokers = ["kafka:9093"];
  const kafka = { externalKafka: { brokers, protocol: "SASL_SSL", saslMechanism: "PLAIN" } } as const;
  expect(links(spec({ queue: { externalKafka: { ...kafka.externalKafka, brokers } } }))).toContain(
    "Milvus to Kafka: SASL_SSL",
  );
  const pulsar = { externalPulsar: { serviceUrl: "pulsar+ssl://pulsar.example:6651", token: true } };
  expect(links(spec({ queue: pulsar }))).toContain("Milvus to Pulsar: TLS, by a token");
});
