import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { families } from "../../../lib/cluster/families";

/**
 * Addresses are part of the public API: if one changes, Terraform destroys and recreates the resource. Only change an
 * expectation with a `moved` block, or in a major version.
 */
jest.mock("../../../constructs/private/package", () => {
  const original = jest.requireActual("../../../constructs/private/package");
  return { ...original, builtProgram: () => mockProgram };
});
const mockProgram = join(mkdtempSync(join(tmpdir(), "dist-")), "program");
writeFileSync(mockProgram, "#!/usr/bin/env node\n");

const LIBRARIES = {
  cdktf: jest.requireActual("cdktf"),
  constructs: jest.requireActual("constructs"),
  "../../../constructs": jest.requireActual("../../../constructs"),
};

// cdktf runs `terraform version` before it accepts a terraform_data.
jest.setTimeout(60_000);

type Block = Readonly<Record<string, unknown>>;
interface Synthesised {
  readonly resource: Readonly<Record<string, Readonly<Record<string, Block>>>>;
  readonly output: Readonly<Record<string, Block>>;
  readonly variable?: Readonly<Record<string, Block>>;
}

function synth(example: string, inventory?: object): string {
  const outdir = mkdtempSync(join(tmpdir(), "cdktf.out-"));
  const file = join(outdir, "inventory.json");
  process.env.CDKTF_OUTDIR = outdir;
  delete process.env.MILVUS_ONPREM_INVENTORY;
  if (inventory) {
    writeFileSync(file, JSON.stringify(inventory));
    process.env.MILVUS_ONPREM_INVENTORY = file;
  }
  jest.isolateModules(() => {
    // Loading these again for each synth would take most of the time.
    for (const [name, module] of Object.entries(LIBRARIES)) jest.doMock(name, () => module);
    jest.requireActual(`../../../examples/${example}/main`);
  });
  return readFileSync(join(outdir, "stacks", example, "cdk.tf.json"), "utf8");
}

const parsed = (example: string, inventory?: object): Synthesised =>
  JSON.parse(synth(example, inventory)) as Synthesised;
const cluster = (example: string, inventory?: object): Block =>
  parsed(example, inventory).resource.milvus_cluster!.vectors!;

function addresses({ resource, output, variable = {} }: Synthesised): string[] {
  const resources = Object.entries(resource).flatMap(([type, of]) =>
    Object.keys(of).map((id) => `${type}.${id}`),
  );
  const named = (kind: string, of: object): string[] => Object.keys(of).map((id) => `${kind}.${id}`);
  return [...resources, ...named("output", output), ...named("var", variable)].sort();
}

const SMOKED = [
  "milvus_cluster.vectors",
  "milvus_credentials.vectors_credentials_6077026C",
  "milvus_peer.vectors_peer-1_6218EDFB",
  "null_resource.vectors_smoke_44DE2DC1",
  "output.rootPassword",
];
const THREE = [...SMOKED, "milvus_peer.vectors_peer-2_220A1E9A", "milvus_peer.vectors_peer-3_50AA5B08"];

const EXAMPLES: Record<string, string[]> = {
  "three-peers": [...THREE, "output.endpoint", "output.endpoints"],
  databases: [
    ...THREE.filter((address) => address.startsWith("milvus_")),
    "milvus_database.vectors-search",
    "milvus_collection.vectors-search-docs",
    "milvus_role.vectors-api_grants",
    "milvus_user.vectors-api",
    ...["output.endpoint", "output.caCertPem", "output.password"],
  ],
  "host-pools": [
    ...THREE,
    "output.endpoints",
    "terraform_data.vm-1",
    "terraform_data.vm-2",
    "terraform_data.vm-3",
  ],
  "from-vm-resources": [
    ...THREE,
    "output.endpoint",
    "terraform_data.vm-1",
    "terraform_data.vm-2",
    "terraform_data.vm-3",
  ],
  "external-s3": [
    ...THREE,
    "output.endpoints",
    "terraform_data.bucket",
    "var.s3AccessKey",
    "var.s3SecretKey",
  ],
  dns: [...THREE, "dns_a_record_set.milvus", "var.dnsKey"],
  standalone: [...SMOKED, "output.endpoint", "terraform_data.app"],
  woodpecker: [...THREE, "null_resource.announce", "output.endpoints"],
  "virtual-ip": [...THREE, "output.endpoint", "terraform_data.app"],
  tls: [...THREE, "output.caCert", "output.endpoints"],
  backups: [...THREE, "output.endpoints", "var.ageIdentity", "var.s3AccessKey", "var.s3SecretKey"],
};

const INVENTORY = {
  ssh: { user: "root", privateKeyFile: "/keys/id" },
  vms: [1, 2, 3].map((n) => ({ address: `198.18.0.1${n}` })),
  registry: "198.18.0.2:5000",
  images: { nginx: "198.18.0.2:5000/nginx:1.22.1" },
  deletionProtection: false,
};

describe.each(Object.entries(EXAMPLES))("examples/%s", (example, expected) => {
  it("keeps its addresses", () => {
    expect(addresses(parsed(example))).toEqual([...expected].sort());
  });

  it("synthesises to the same bytes twice", () => {
    expect(synth(example)).toBe(synth(example));
  });

  it("uses the registry, images and deletion protection of the inventory", () => {
    expect(cluster(example, INVENTORY)).toMatchObject({
      registry: "198.18.0.2:5000",
      images: { nginx: "198.18.0.2:5000/nginx:1.22.1" },
      deletion_protection: false,
    });
  });

  it("fails if the inventory has too few VMs", () => {
    expect(() => synth(example, { vms: [] })).toThrow(/inventory\.json: this example needs \d VMs/);
  });
});

describe("the examples", () => {
  const peers = (example: string): unknown[] =>
    (cluster(example, INVENTORY).peers as Block[]).map(({ address }) => address);

  it("use three VMs of the inventory, or one for standalone", () => {
    expect(peers("three-peers")).toEqual(["198.18.0.11", "198.18.0.12", "198.18.0.13"]);
    expect(peers("standalone")).toEqual(["198.18.0.11"]);
  });

  it("use addresses from another resource", () => {
    expect(peers("host-pools")).toEqual([1, 2, 3].map((n) => `\${terraform_data.vm-${n}.output["address"]}`));
  });

  it("use an S3 with its endpoint from another resource, and its keys from variables", () => {
    const s3 = { endpoint: "http://198.18.0.3:9000", bucket: "outside" };
    const { resource, variable } = parsed("external-s3", { ...INVENTORY, s3 });
    expect(resource.milvus_cluster!.vectors).toMatchObject({
      storage: { bucket: "outside", s3: { endpoint: '${terraform_data.bucket.output["endpoint"]}' } },
      s3_access_key: "${var.s3AccessKey}",
      s3_secret_key: "${var.s3SecretKey}",
    });
    expect(resource.terraform_data!.bucket).toMatchObject({ input: { endpoint: s3.endpoint } });
    expect(variable).toMatchObject({ s3AccessKey: { sensitive: true }, s3SecretKey: { sensitive: true } });
  });

  it("cover every Milvus version", () => {
    const lines = Object.keys(EXAMPLES).map(
      (example) => /\d+\.\d+/.exec(String(cluster(example).version))![0],
    );
    expect([...new Set(lines)].sort()).toEqual(families.map(({ line }) => line).sort());
  });

  it("set Woodpecker explicitly for Milvus 2.6", () => {
    expect(cluster("woodpecker")).toMatchObject({ version: "v2.6.27", queue: { embedded: "woodpecker" } });
  });
});
