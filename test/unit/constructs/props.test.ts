/** Programs that no compiler has checked. schema.test.ts mutates every property. */
import { TerraformVariable } from "cdktf";
import { MilvusCluster, MilvusVersion, MinioWidePool, Peer, VirtualIp } from "../../../constructs";
import {
  addPeers,
  addresses,
  newCluster,
  newStack,
  only,
  ssh,
  synth,
  threePeers,
  validationErrors,
  warnings,
} from "./support";

const cluster26 = (props: object) => {
  const stack = newStack();
  const cluster = new MilvusCluster(stack, "vectors", { version: MilvusVersion.V2_6, ...props });
  new MinioWidePool(cluster, "storage", { peers: addPeers(cluster), drivesPerPeer: 4 });
  return stack;
};

it("reports all misspelt properties of a construct at once", () => {
  const props = {
    security: { clientTLS: "mutual" },
    backup: { schedule: "30 2 * * *" },
    resources: { query: { memory: "8g" } },
    ssh: { username: "ops", privateKeyPath: "/k", hostkey: "k" },
  };
  expect(() => cluster26(props)).toThrow(
    [
      '[search/vectors] backup: unknown property; did you mean "backups"?',
      '[search/vectors] resources.query.memory: unknown property; did you mean "memoryMb"?',
      '[search/vectors] security.clientTLS: unknown property; did you mean "clientTls"?',
      '[search/vectors] ssh.username: unknown property; did you mean "user"?',
      '[search/vectors] ssh.privateKeyPath: unknown property; did you mean "privateKeyFile"?',
      '[search/vectors] ssh.hostkey: unknown property; did you mean "hostKey"?',
    ].join("\n"),
  );
});

it("rejects a virtual IP from an unset environment variable", () => {
  expect(() => new VirtualIp(threePeers().cluster, "vip", { address: process.env.NO_SUCH_VIP! })).toThrow(
    "[search/vectors/vip] address: is required, but is undefined; expected a string",
  );
});

it("rejects names of peers, and gaps in a list of them", () => {
  const { cluster, peers } = threePeers();
  expect(
    () => new MinioWidePool(cluster, "more", { peers: ["peer-1", undefined, peers[0]] as never }),
  ).toThrow(
    "peers[0]: expected a Peer, but got a string\n[search/vectors/more] peers[1]: is required, but is undefined",
  );
});

it("warns about the other keys of an inventory, and synthesises the same without them", () => {
  const extras = {
    rack: "r1",
    zone: "a",
    os: "debian",
    id: 7,
    ip: "x",
    mac: "m",
    image: "i",
    host: "h",
    tags: [],
    sshUser: "u",
  };
  const stackWith = (more: object) => {
    const { stack, cluster } = threePeers();
    new Peer(cluster, "peer-4", { address: "198.18.0.14", ssh, ...more });
    return stack;
  };
  expect(synth(stackWith(extras))).toEqual(synth(stackWith({})));
  expect(warnings(stackWith(extras))).toEqual(
    expect.arrayContaining(
      Object.keys(extras).map((key) => `[search/vectors/peer-4] ${key}: unknown property; it is ignored`),
    ),
  );
});

it("converts scalars as Terraform does, and never quotes a value that it rejects", () => {
  const texts = {
    version: "2.6.27",
    etcdQuotaMb: "2048",
    deletionProtection: "false",
    registryAuth: { username: "u", password: 1234 },
  };
  const typed = {
    version: MilvusVersion.of("v2.6.27"),
    etcdQuotaMb: 2048,
    deletionProtection: false,
    registryAuth: { username: "u", password: "1234" },
  };
  expect(synth(cluster26(texts))).toEqual(synth(cluster26(typed)));
  expect(() => cluster26({ registryAuth: "user:secret" })).toThrow(
    /^\[search\/vectors\] registryAuth: expected an object with username, password, but got a string$/,
  );
});

it("rejects a token as the version", () => {
  const stack = newStack();
  const version = new TerraformVariable(stack, "version", {}).stringValue;
  expect(() => new MilvusCluster(stack, "vectors", { version })).toThrow(
    "search/vectors: version is a token",
  );
});

describe("config", () => {
  it("is flattened", () => {
    const config = {
      common: { gracefulTime: 1000, security: { superUsers: ["a", "b"] } },
      "queryNode.mmap": { vectorIndex: true },
      proxy: { accessLog: { formatters: { audit: { format: "$user_name" } } } },
    };
    const stack = cluster26({ config, secretConfig: { credential: { openai: { apikey: "k" } } } });
    expect(validationErrors(stack)).toEqual([]);
    const written = only(stack, "milvus_cluster");
    expect(written.secret_config).toEqual({ "credential.openai.apikey": "k" });
    expect(written.config).toEqual({
      "common.gracefulTime": "1000",
      "common.security.superUsers": "a,b",
      "queryNode.mmap.vectorIndex": "true",
      "proxy.accessLog.formatters.audit.format": "$user_name",
    });
  });

  it("can't turn authentication off in any notation", () => {
    const errors = (config: object): string => validationErrors(cluster26({ config })).join("\n");
    expect(errors({ common: { security: { authorizationEnabled: false } } })).toContain(
      "set security.authentication",
    );
    for (const key of ["common", "Common", "common.security", "etcd", "queryNode"])
      expect(errors({ [key]: "x" })).toContain(`"${key}" is a section, not a setting`);
    expect(errors({ "common.security.authorizationEnabled.x": 1 })).toContain("is a setting, not a section");
    expect(errors({ "future.a": 1, "future.a.b": 2 })).toContain('"future.a" is a section');
    expect(errors({ "common..security": 1 })).toContain("is not a key");
  });

  it("can't have a key twice", () => {
    expect(() => cluster26({ config: { log: { level: "warn" }, "log.level": "info" } })).toThrow(
      'config["log.level"]: is given twice',
    );
  });
});

it.each(["198.18.0.10/24", "fd00::10/64"])(
  "the virtual IP %s works with addresses from variables",
  (address) => {
    const stack = newStack();
    const cluster = newCluster(stack, { version: MilvusVersion.V2_6 });
    const peers = addPeers(
      cluster,
      addresses.map((_, i) => new TerraformVariable(stack, `ip${i}`, {}).stringValue),
    );
    new MinioWidePool(cluster, "storage", { peers, drivesPerPeer: 4 });
    new VirtualIp(cluster, "vip", { address });
    expect(validationErrors(stack)).toEqual([]);
    expect(only(stack, "milvus_cluster").virtual_ip).toBe(address);
  },
);

it.each<[string, object, boolean]>([
  ["Docker Hub", {}, true],
  ["the cluster's registry", { registry: "registry.example" }, true],
  ["the registry of the daemon's image", { images: { daemon: "registry.example/daemon:1" } }, true],
  ["the registry of Milvus' image alone", { images: { milvus: "registry.example/milvus:1" } }, false],
])("peers only get a login for %s if the daemon's image comes from there", (_, props, gets) => {
  const registryAuth = { username: "u", password: "p" };
  const { resource } = synth(cluster26({ ...props, registryAuth }));
  expect(Object.values(resource.milvus_cluster!)[0]!.registry_auth).toEqual(registryAuth);
  for (const peer of Object.values(resource.milvus_peer!))
    expect(peer.registry_auth).toEqual(gets ? registryAuth : undefined);
});
