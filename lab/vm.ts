import { connect } from "node:net";
import { buildAll, imageOf } from "./build";
import { createVolume, removeVolume } from "./disk";
import { vmRecipe } from "./images/catalogue";
import { labPublicKey, PRIVATE_KEY } from "./keys";
import { filterBy, INDEX, LAB, label } from "./labels";
import type { LabNetwork } from "./network";
import { docker, run, tryRun } from "./run";
import { waitFor } from "./wait";

export interface Vm {
  readonly index: number;
  readonly name: string;
  readonly address: string;
  readonly user: "root";
  readonly privateKeyFile: string;
  /** `ssh-ed25519 AAAA…` */
  readonly hostKey: string;
  /** The container that simulates this VM. */
  readonly container: string;
}

/** Identifies a VM, even if it doesn't exist yet. */
export interface Slot {
  readonly lab: string;
  readonly network: LabNetwork;
  readonly index: number;
}

const containerOf = ({ lab, index }: Slot): string => `lab-${lab}-vm${index}`;
const addressOf = ({ network, index }: Slot): string => `${network.prefix}.${10 + index}`;
/** A directory that all VMs of a lab share, like one on a file server. Tests mount it where they need it. */
export const SHARE = "/srv/share";
const shareOf = (lab: string): string => `lab-${lab}-share`;

const volumesOf = (slot: Slot): { docker: string; data: string } => ({
  docker: `${containerOf(slot)}-docker`,
  data: `${containerOf(slot)}-data`,
});

/** Sorted indexes of a lab's VMs, including stopped ones. */
export async function vmIndexes(lab: string): Promise<number[]> {
  const lines = await docker("ps", "--all", ...filterBy(lab), "--format", `{{.Label "${INDEX}"}}`);
  return lines
    .split("\n")
    .filter(Boolean)
    .map(Number)
    .sort((a, b) => a - b);
}

/** Creates the VM if it doesn't exist, starts it if it is off, and waits until sshd (and Docker) answer. */
export async function ensureVm(slot: Slot): Promise<Vm> {
  const state = await tryRun("docker", [
    "inspect",
    "--format",
    "{{.State.Running}} {{.Config.Env}}",
    containerOf(slot),
  ]);
  if (state.code !== 0) await createVm(slot);
  else if (!state.stdout.includes(await labPublicKey())) throw new Error(foreign(slot));
  else if (!state.stdout.startsWith("true")) await docker("start", containerOf(slot));
  await untilReady(slot);
  return describeVm(slot);
}

/** Each checkout has its own key. */
const foreign = ({ lab }: Slot): string =>
  `lab ${lab} was started by another checkout, and its VMs only accept the key of that one; remove it: npm run lab -- down --name ${lab}`;

/** Also works if the VM is off. */
export async function describeVm(slot: Slot): Promise<Vm> {
  const container = containerOf(slot);
  const publicKey = await run("sh", [
    "-c",
    'docker cp "$0:/etc/ssh/ssh_host_ed25519_key.pub" - | tar -xO',
    container,
  ]);
  return {
    index: slot.index,
    name: `vm${slot.index}`,
    address: addressOf(slot),
    user: "root",
    privateKeyFile: PRIVATE_KEY,
    hostKey: publicKey.split(" ").slice(0, 2).join(" "),
    container,
  };
}

export async function isRunning({ container }: Pick<Vm, "container">): Promise<boolean> {
  return (await docker("inspect", "--format", "{{.State.Running}}", container)) === "true";
}

export async function removeVm(slot: Slot): Promise<void> {
  await docker("rm", "--force", containerOf(slot));
  await Promise.all(Object.values(volumesOf(slot)).map(removeVolume));
}

/** Removes all VMs and disks with the lab's label, even incomplete ones. */
export async function removeVms(lab: string): Promise<void> {
  const containers = await docker("ps", "--all", "--quiet", ...filterBy(lab));
  if (containers) await docker("rm", "--force", ...containers.split("\n"));
  const volumes = await docker("volume", "ls", "--quiet", ...filterBy(lab));
  await Promise.all(volumes.split("\n").filter(Boolean).map(removeVolume));
}

export async function untilReady(slot: Slot): Promise<void> {
  const name = `vm${slot.index} of lab ${slot.lab}`;
  const address = addressOf(slot);
  await waitFor(`sshd of ${name} on ${address}:22`, () => answers(address, 22), { timeoutMs: 30_000 });
  if (!slot.network.settings.docker) return;
  const ping = ["exec", containerOf(slot), "docker", "version"];
  await waitFor(
    `the Docker engine of ${name} (its log: /var/log/dockerd.log in the VM)`,
    async () => (await tryRun("docker", ping)).code === 0,
    { timeoutMs: 60_000 },
  );
}

async function createVm(slot: Slot): Promise<void> {
  const { settings } = slot.network;
  const recipe = vmRecipe(settings.debian ?? (slot.index === 3 ? 13 : 12), settings.docker);
  await buildAll([recipe]);
  const volumes = volumesOf(slot);
  await createVolume(slot.lab, volumes.docker);
  await createVolume(slot.lab, volumes.data, settings.dataDiskMiB);
  await createVolume(slot.lab, shareOf(slot.lab));
  await docker(
    ...["run", "--detach", "--name", containerOf(slot), "--hostname", settings.hostname ?? `vm${slot.index}`],
    ...["--network", slot.network.name, "--ip", addressOf(slot)],
    ...label(LAB, slot.lab),
    ...label(INDEX, slot.index),
    ...privileges,
    ...[
      "--volume",
      `${volumes.docker}:/var/lib/docker`,
      "--volume",
      `${volumes.data}:/var/lib/milvus-onprem`,
      "--volume",
      `${shareOf(slot.lab)}:${SHARE}`,
    ],
    ...["--env", `LAB_AUTHORIZED_KEY=${await labPublicKey()}`],
    imageOf(recipe),
  );
}

/**
 * Options that a Docker engine in a container needs. `--privileged` would require all capabilities, and some hosts lack CAP_SYS_RESOURCE.
 * /run is a tmpfs, so that no old pid files are there after a restart, as on a real machine.
 */
const privileges = [
  "--cap-add",
  "ALL",
  "--cap-drop",
  "SYS_RESOURCE",
  ...["seccomp=unconfined", "apparmor=unconfined", "systempaths=unconfined"].flatMap((o) => [
    "--security-opt",
    o,
  ]),
  "--cgroupns",
  "host",
  "--volume",
  "/sys/fs/cgroup:/sys/fs/cgroup",
  "--tmpfs",
  "/run:exec",
];

function answers(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: 1000 });
    const done = (open: boolean) => {
      socket.destroy();
      resolve(open);
    };
    socket
      .once("connect", () => done(true))
      .once("error", () => done(false))
      .once("timeout", () => done(false));
  });
}
