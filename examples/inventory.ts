import { readFileSync } from "node:fs";
import {
  MilvusVersion,
  type MilvusClusterProps,
  type PeerProps,
  type S3BackupTargetProps,
} from "cdktf-milvus-onprem";

/** Your VMs. Edit this, or name a file in MILVUS_ONPREM_INVENTORY, as README.md shows. */
const example: Inventory = {
  ssh: { user: "root", privateKeyFile: "~/.ssh/id_ed25519" },
  vms: [{ address: "10.0.0.11" }, { address: "10.0.0.12" }, { address: "10.0.0.13" }],
};

interface Inventory {
  /** Login to all VMs. A VM can have its own `ssh` with the properties that are different. */
  readonly ssh: MilvusClusterProps["ssh"];
  readonly vms: readonly PeerProps[];
  /** Replaces the Milvus version of the example. */
  readonly version?: string;
  readonly registry?: string;
  readonly images?: MilvusClusterProps["images"];
  readonly deletionProtection?: boolean;
  readonly onDestroy?: MilvusClusterProps["onDestroy"];
  /** For the examples external-s3 and backups. */
  readonly s3?: Pick<S3BackupTargetProps, "endpoint" | "bucket" | "caPem">;
  /** For the examples with a virtual IP. */
  readonly virtualIp?: string;
}

const file = process.env.MILVUS_ONPREM_INVENTORY;
const inventory: Inventory = file === undefined ? example : JSON.parse(textOf(readFileSync(file)));

/** Windows' editors and PowerShell write a byte order mark, or UTF-16. */
function textOf(bytes: Buffer): string {
  return new TextDecoder({ 0xff: "utf-16le", 0xfe: "utf-16be" }[bytes[0] ?? 0] ?? "utf-8").decode(bytes);
}

/** Settings that depend on where the cluster runs. */
export const settings: Partial<MilvusClusterProps> = {
  ...(inventory.version === undefined ? {} : { version: MilvusVersion.of(inventory.version) }),
  ssh: inventory.ssh,
  registry: inventory.registry,
  images: inventory.images,
  deletionProtection: inventory.deletionProtection,
  onDestroy: inventory.onDestroy,
};

/** An existing bucket. */
export const s3 = inventory.s3 ?? { endpoint: "https://s3.eu-central-1.amazonaws.com", bucket: "my-vectors" };

/** An address that no machine has, in the network of the VMs. */
export const givenVirtualIp = inventory.virtualIp;
export const virtualIp = givenVirtualIp ?? "10.0.0.10/24";

/** A list of exactly N elements. */
type Several<T, N extends number, Found extends T[] = []> = Found["length"] extends N
  ? Found
  : Several<T, N, [...Found, T]>;

/** The first VMs of the inventory. Throws if it has fewer. */
export function vms<N extends number>(count: N): Several<PeerProps, N> {
  if (inventory.vms.length < count) throw new Error(`${file}: this example needs ${count} VMs`);
  return inventory.vms.slice(0, count) as Several<PeerProps, N>;
}
