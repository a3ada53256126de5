import { posix } from "node:path";
import type { Command } from "commander";
import { milvusBackupImage } from "../../cluster/backups";
import { DAEMON_IMAGE } from "../../cluster/defaults";
import type { ClusterSpec } from "../../cluster/spec";
import { RECOMMENDED_VERSION } from "../../cluster/version";
import { type Bundle, ensureImage, LocalHost, saveBundle, WRAPPER_CWD, WRAPPER_IMAGE } from "../../host";
import { versionsTo } from "../../plan/versions";
import { peerImages } from "../../render";
import { bytes } from "../format";
import { imageOption, outputOption, registryOption } from "../options";
import { note, type OutputFormat, print } from "../output";
import { checkedSpec, templateOf } from "../vm/template";
import { thisVm, type ThisVm } from "../vm/this-vm";

interface BundleOptions {
  readonly milvusVersion: string;
  readonly from?: string;
  readonly pulsar?: boolean;
  readonly registry?: string;
  readonly image?: readonly string[];
  readonly output: OutputFormat;
}

export function addBundle(program: Command): void {
  program
    .command("bundle")
    .description("write all images of a cluster into one archive, for an air-gapped site")
    .argument("<file>", "archive to write, e.g. milvus.tar.gz; its checksum goes to FILE.sha256")
    .option("--milvus-version <version>", "version that the cluster will run", RECOMMENDED_VERSION)
    .option("--from <version>", "version that it runs now: adds the images of every step of the upgrade")
    .option("--pulsar", "add Pulsar, for a PulsarSingleton with Milvus 2.6 or newer")
    .addOption(registryOption())
    .addOption(imageOption())
    .addOption(outputOption())
    .action(bundle);
}

async function bundle(name: string, o: BundleOptions): Promise<void> {
  const { machine, image } = here(o);
  const images = imagesOf(o, image);
  for (const reference of images) {
    const { how } = await ensureImage(machine, { reference });
    note(`${reference}: ${how}`);
  }
  const cwd = process.env[WRAPPER_CWD] ?? process.cwd();
  print(o.output, await saveBundle(machine, posix.resolve(cwd, name), images), bundleText);
}

/** The VM where the command was typed, or the machine that this program runs on. It needs Docker and access to the registries. */
function here({ registry }: BundleOptions): ThisVm {
  if (process.env[WRAPPER_IMAGE] !== undefined) return thisVm();
  const image = registry === undefined ? DAEMON_IMAGE : `${registry}/${DAEMON_IMAGE}`;
  return { machine: new LocalHost({ enter: [], name: "this machine" }), image };
}

/** Every image that a cluster of this version may need, also on its way there from the version `from`. */
export function imagesOf(o: Omit<BundleOptions, "output">, daemonImage: string): string[] {
  const wanted = specOf(o, daemonImage);
  const from =
    o.from === undefined ? undefined : specOf({ ...o, milvusVersion: o.from }, daemonImage).version;
  const versions = from === undefined ? [] : [from, ...versionsTo(wanted.version, from)];
  const specs = [wanted, ...versions.map((milvusVersion) => specOf({ ...o, milvusVersion }, daemonImage))];
  const all = specs.flatMap((spec) => spec.peers.flatMap((peer) => peerImages(spec, peer)));
  return [
    ...new Set([daemonImage, ...all, ...(o.pulsar ? [wanted.images.pulsar] : []), milvusBackupImage(wanted)]),
  ];
}

function specOf(o: Omit<BundleOptions, "output">, daemonImage: string): ClusterSpec {
  const self = { name: "peer-1", address: "192.0.2.1" };
  const template = templateOf({ ...o, mode: "distributed", clusterName: "any" }, self.name, daemonImage);
  return checkedSpec(template, 3, self, () => undefined);
}

function bundleText({ file, bytes: size, sha256 }: Bundle): string {
  return (
    `${file}: ${bytes(size)}, SHA-256 ${sha256}\n` +
    "Terraform sends it to each VM: imageArchive of the cluster. Manually: milvus-onprem install --archive"
  );
}
