/** A lab with everything that a deployment needs: VMs, images in its registry, and providers where Terraform finds them. */
import { createHash } from "node:crypto";
import { copyFileSync, chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { buildDaemonImage, Lab, publish, type LabOptions } from "../lab";
import { debianImages } from "../lab/images/catalogue";
import { pullSelectedMilvus, type PulledMilvus } from "../lab/selected-milvus";
import { build } from "./build";
import { bundle } from "./bundle";
import { ROOT } from "./exec";

const CACHE = join(ROOT, ".cache");
const DAEMON_PROGRAM = join(ROOT, "dist/milvus-onprem");
/** @cdktf/provider-null 11 requires this version of hashicorp/null. */
const NULL_VERSION = "3.2.4";
/** Where Terraform and OpenTofu look for it. */
const NULL_HOSTS = ["registry.terraform.io", "registry.opentofu.org"];

export interface DataCentre {
  lab: Lab;
  /** File with the VMs, the registry and the images, for the programs in examples/. */
  inventory: string;
  /** Environment for terraform and cdktf. It has the inventory, turns off telemetry, and lets Terraform find the stand-in for hashicorp/null. */
  env: Record<string, string>;
  /** A shell script that sets the same variables. */
  envFile: string;
}

/** Unless `options.milvus` names versions, the inventory has the Milvus that MILVUS_ONPREM_LAB_MILVUS selects, if it is set. */
export async function dataCentre(options: LabOptions): Promise<DataCentre> {
  const milvus = options.milvus ? undefined : await pullSelectedMilvus();
  await build();
  const [lab, daemon, terraform] = await Promise.all([
    Lab.up(options),
    buildDaemonImage(DAEMON_PROGRAM),
    terraformEnv(),
  ]);
  if (milvus) await publish(milvus.source, milvus.reference);
  const inventory = writeInventory(lab, await publishDaemon(daemon), options, milvus);
  const env = { ...terraform, MILVUS_ONPREM_INVENTORY: inventory };
  const envFile = join(dirname(inventory), "env");
  writeFileSync(
    envFile,
    Object.entries(env)
      .map(([name, value]) => `export ${name}='${value}'\n`)
      .join(""),
  );
  return { lab, inventory, env, envFile };
}

/** The tag depends on the content, so that the next deployment updates the daemon if it was rebuilt. */
async function publishDaemon(image: string): Promise<string> {
  const digest = createHash("sha256").update(readFileSync(DAEMON_PROGRAM)).digest("hex");
  const published = `${image}-${digest.slice(0, 12)}`;
  await publish(image, published);
  return published;
}

export const inventoryOf = (lab: string): string => join(CACHE, "lab", lab, "inventory.json");

/** The Milvus that was selected for a lab's last deployment, if any. */
export function selectionOf(lab: string): string | undefined {
  if (!existsSync(inventoryOf(lab))) return undefined;
  return (JSON.parse(readFileSync(inventoryOf(lab), "utf8")) as { version?: string }).version;
}

/** Writes the inventory for programs that deploy to this lab. */
function writeInventory(lab: Lab, daemon: string, { earlier }: LabOptions, milvus?: PulledMilvus): string {
  const file = inventoryOf(lab.name);
  const at = (image: string): string => `${lab.registry}/${image}`;
  const { user, privateKeyFile } = lab.vm(1);
  const { etcd, nginx } = debianImages(lab.registry);
  const inventory = {
    ssh: { user, privateKeyFile },
    vms: lab.vms.map(({ address, hostKey }) => ({ address, ssh: { hostKey } })),
    registry: lab.registry,
    version: milvus?.version,
    images: {
      daemon: at(daemon),
      etcd: earlier ? undefined : etcd,
      nginx,
      milvus: milvus && at(milvus.reference),
    },
  };
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(inventory, null, 2));
  return file;
}

/**
 * hashicorp/null can't be downloaded without Terraform's registry. A stand-in is in `$XDG_DATA_HOME/terraform/plugins`, where terraform and
 * tofu look without further configuration.
 */
async function terraformEnv(): Promise<Record<string, string>> {
  const data = join(CACHE, "lab/terraform-data");
  const fresh = join(CACHE, "lab/terraform-provider-null");
  await bundle(join(ROOT, "lab/null-provider/main.ts"), fresh);
  for (const host of NULL_HOSTS) placeNullProvider(join(data, "terraform/plugins", host), fresh);
  return { CHECKPOINT_DISABLE: "1", XDG_DATA_HOME: data, TF_CLI_CONFIG_FILE: emptyConfig() };
}

function placeNullProvider(mirror: string, program: string): void {
  const platform = `${process.platform}_${process.arch === "x64" ? "amd64" : process.arch}`;
  const folder = join(mirror, "hashicorp/null", NULL_VERSION, platform);
  const file = join(folder, `terraform-provider-null_v${NULL_VERSION}`);
  if (existsSync(file) && readFileSync(file).equals(readFileSync(program))) return;
  mkdirSync(folder, { recursive: true });
  copyFileSync(program, file);
  chmodSync(file, 0o755);
}

/** Replaces the user's own configuration of Terraform, which could change tests. Terraform would warn if the file were missing. */
function emptyConfig(): string {
  const file = join(CACHE, "lab/terraformrc");
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, "");
  return file;
}
