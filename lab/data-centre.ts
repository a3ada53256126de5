import * as faults from "./faults";
import type { Debian, LabMilvus } from "./images/catalogue";
import { withLock } from "./lock";
import { ensureNetwork, findNetwork, removeNetwork, type LabNetwork } from "./network";
import { stage } from "./progress";
import { ensureRegistry } from "./registry";
import { docker, tryRun, type RunOptions, type RunResult } from "./run";
import { waitFor } from "./wait";
import {
  describeVm,
  ensureVm,
  isRunning,
  removeVm,
  removeVms,
  untilReady,
  vmIndexes,
  type Slot,
  type Vm,
} from "./vm";

export interface LabOptions {
  /** Labs with different names can run at the same time, and are isolated. */
  name: string;
  /** @default 3 */
  vms?: number;
  /** Whether VMs have a Docker engine. @default true */
  docker?: boolean;
  /** Release of all VMs. @default - 13 for VM 3, and 12 for the others */
  debian?: Debian;
  /** Size of each VM's data disk, mounted at /var/lib/milvus-onprem. @default - as large as the host's disk */
  dataDiskMiB?: number;
  /** The same host name for all VMs. @default - their own names (vm1, vm2, …) */
  hostname?: string;
  /** Versions of Milvus for which the registry has all images. @default ["2.3.5"] */
  milvus?: readonly LabMilvus[];
  /** Whether the registry also has the default etcd, and etcd and MinIO of release 0.1.0. Compiling them takes minutes. @default false */
  earlier?: boolean;
}

/** A small data centre: VMs in one network with a registry, and methods that break them. */
export class Lab {
  private constructor(
    readonly name: string,
    private readonly network: LabNetwork,
    private machines: Vm[],
  ) {}

  /** Creates and starts what is missing. Running VMs stay as they are. */
  static async up(options: LabOptions): Promise<Lab> {
    const { name, debian, dataDiskMiB, hostname } = options;
    checkName(name);
    const settings = { docker: options.docker ?? true, debian, dataDiskMiB, hostname };
    await ensureRegistry(options.milvus ?? ["2.3.5"], options.earlier);
    const network = await withLock("networks", () => ensureNetwork(name, settings));
    const indexes = Array.from({ length: options.vms ?? 3 }, (_, position) => position + 1);
    const vms = await stage(`lab ${name}: ${indexes.length} VMs up`, () =>
      Promise.all(indexes.map((index) => ensureVm({ lab: name, network, index }))),
    );
    return new Lab(name, network, vms);
  }

  /** An existing lab, perhaps started by another process. */
  static async attach(name: string): Promise<Lab> {
    const network = await findNetwork(name);
    if (!network)
      throw new Error(`there is no lab ${name}; start it with "npm run lab -- up --name ${name}"`);
    const slots = (await vmIndexes(name)).map((index) => ({ lab: name, network, index }));
    return new Lab(name, network, await Promise.all(slots.map(describeVm)));
  }

  get vms(): readonly Vm[] {
    return this.machines;
  }

  /** Address of the registry for VMs: `198.18.10.2:5000`. */
  get registry(): string {
    return this.network.registry;
  }

  /** Address of this machine for VMs. */
  get host(): faults.Endpoint {
    return { address: `${this.network.prefix}.1` };
  }

  /** A VM by its number, from 1. */
  vm(index: number): Vm {
    const found = this.machines.find((vm) => vm.index === index);
    if (!found)
      throw new Error(`lab ${this.name} has no vm${index}; it has ${this.machines.map((vm) => vm.name)}`);
    return found;
  }

  /** Runs a shell command in a VM. Also works if the VM has no network. */
  exec(vm: Vm, command: string, options?: RunOptions): Promise<RunResult> {
    return tryRun("docker", ["exec", "--interactive", vm.container, "bash", "-c", command], options);
  }

  /** A power cut: the VM is off, but doesn't close its connections. */
  async kill(vm: Vm): Promise<void> {
    await faults.silence(vm);
    await docker("kill", vm.container);
  }

  /** Power on. Waits until sshd and the Docker engine answer. */
  async start(vm: Vm): Promise<void> {
    await docker("start", vm.container);
    await untilReady(this.slot(vm.index));
  }

  /**
   * Freezes the VM with all its containers, so that it doesn't even acknowledge packets. Under load, the kernel may need several tries to freeze
   * so many processes.
   */
  async pause(vm: Vm): Promise<void> {
    await Promise.all([faults.silence(vm), faults.setArp(vm, "off")]);
    const pause = (): Promise<boolean> => docker("pause", vm.container).then(() => true);
    await waitFor(`${vm.name} to pause`, pause, { timeoutMs: 60_000, intervalMs: 1_000 });
  }

  async unpause(vm: Vm): Promise<void> {
    await docker("unpause", vm.container);
    await Promise.all([faults.unsilence(vm), faults.setArp(vm, "on")]);
  }

  /** Drops a share (0 to 1) of the packets that a VM receives from some others, or from everything, until `heal`. */
  loseIncoming(vm: Vm, share: number, from?: readonly faults.Endpoint[]): Promise<void> {
    return faults.loseIncoming(vm, share, from);
  }

  /** Drops all packets between a VM and some others (or `lab.host`). By default, between the VM and everything. */
  partition(vm: Vm, from?: readonly faults.Endpoint[]): Promise<void> {
    return faults.partition(vm, from);
  }

  heal(vm: Vm): Promise<void> {
    return faults.heal(vm);
  }

  fillDisk(vm: Vm, folder: string): Promise<void> {
    return faults.fillDisk(vm, folder);
  }

  freeDisk(vm: Vm, folder: string): Promise<void> {
    return faults.freeDisk(vm, folder);
  }

  /** Makes the time that `date` prints in the VM wrong by some seconds. 0 corrects it. */
  skew(vm: Vm, seconds: number): Promise<void> {
    return faults.skewClock(vm, seconds);
  }

  /**
   * Adds a VM with the next number. `cpus` limits how many of the host's cores it can use: unlike real VMs, these share them, so preparing
   * a new one would slow down the others.
   */
  async addVm({ cpus }: { cpus?: number } = {}): Promise<Vm> {
    const index = Math.max(0, ...this.machines.map((vm) => vm.index)) + 1;
    const vm = await ensureVm(this.slot(index));
    if (cpus !== undefined) await docker("update", "--cpus", `${cpus}`, vm.container);
    this.machines = [...this.machines, vm];
    return vm;
  }

  /** Replaces a VM by a new one with the same name and address, empty disks and another host key. */
  async wipe(vm: Vm): Promise<Vm> {
    if (await isRunning(vm)) await faults.silence(vm);
    await removeVm(this.slot(vm.index));
    const fresh = await ensureVm(this.slot(vm.index));
    this.machines = this.machines.map((old) => (old.index === vm.index ? fresh : old));
    return fresh;
  }

  /** Removes this lab's VMs, disks and network. Images and the registry stay for the next lab. */
  async down(): Promise<void> {
    await Lab.remove(this.name);
    this.machines = [];
  }

  /** Like `down`, but also works if only parts of the lab exist. */
  static remove(name: string): Promise<void> {
    return stage(`lab ${name} removed`, async () => {
      await removeVms(name);
      await removeNetwork(name);
    });
  }

  private slot(index: number): Slot {
    return { lab: this.name, network: this.network, index };
  }
}

/** Names of containers, volumes and networks contain it. */
function checkName(name: string): void {
  if (!/^[a-z0-9][a-z0-9-]{0,30}$/.test(name)) {
    throw new Error(`lab name "${name}": use up to 31 lower-case letters, digits and hyphens`);
  }
}
