import type { Command } from "commander";
import { DAEMON_IMAGE } from "../../cluster/defaults";
import { readSshTarget } from "../../cluster/ssh-target";
import { checkImage } from "../../cluster/validators";
import {
  ensureDocker,
  ensureImage,
  Host,
  type ImageResult,
  placeCommand,
  updateOwnImage,
  type SshOptions,
} from "../../host";
import { EXIT, UsageError } from "../exit";
import { outputOption } from "../options";
import { note, type OutputFormat, print } from "../output";
import { type RemoteOptions, sshOptions, sshTargets } from "../ssh-options";

interface InstallOptions extends RemoteOptions {
  readonly installDocker: boolean;
  readonly archive?: string;
  readonly image: string;
  readonly output: OutputFormat;
}

interface Installed {
  readonly vm: string;
  readonly image: ImageResult["how"];
}

export function addInstall(program: Command): void {
  const command = program
    .command("install")
    .description("install the milvus-onprem command on VMs, over SSH; then init and join work there")
    .argument("<user@host...>", "VMs, each user@host or user@host:port");
  sshOptions(command, "VM")
    .option("--install-docker", "install Docker if a VM has none", false)
    .option("--archive <file>", "archive created by `milvus-onprem bundle`, for air-gapped VMs")
    .option("--image <reference>", "image of the daemon, if you have it in your own registry", DAEMON_IMAGE)
    .addOption(outputOption())
    .action(async (vms: string[], o: InstallOptions) => {
      process.exitCode = await install(vms, o);
    });
}

/** On all VMs at once. If one fails, the others continue. */
async function install(vms: readonly string[], o: InstallOptions): Promise<number> {
  const wrong = checkImage(o.image);
  if (wrong !== undefined) throw new UsageError(`--image: ${wrong}`);
  const odd = vms.find((vm) => readSshTarget(vm) === undefined);
  if (odd !== undefined)
    throw new UsageError(`"${odd}" is not a valid VM: expected user@host or user@host:port`);
  const targets = await sshTargets({ ...o, ssh: vms });
  const ended = await Promise.allSettled(targets.map((target) => installOn(target, o)));
  const failures = ended.flatMap((end) => (end.status === "rejected" ? [end.reason as Error] : []));
  for (const { message } of failures) note(`error: ${message}`);
  const done = ended.flatMap((end) => (end.status === "fulfilled" ? [end.value] : []));
  print(o.output, done, installText);
  return failures.length > 0 ? EXIT.failed : EXIT.ok;
}

async function installOn(target: SshOptions, o: InstallOptions): Promise<Installed> {
  const host = await Host.connect(target);
  try {
    await ensureDocker(host, { install: o.installDocker });
    const image = await ensureImage(host, { reference: o.image, archive: o.archive });
    const isUpdated = await updateOwnImage(host, o.image);
    await placeCommand(host, o.image);
    return { vm: host.target, image: isUpdated ? "made" : image.how };
  } finally {
    host.close();
  }
}

function installText(done: readonly Installed[]): string {
  if (done.length === 0) return "milvus-onprem was not installed on any VM";
  const lines = done.map(({ vm, image }) => `${vm}: milvus-onprem is installed (image ${image})`);
  return [...lines, "on the first VM, start a cluster: milvus-onprem init"].join("\n");
}
