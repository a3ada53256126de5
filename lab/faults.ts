import { docker } from "./run";
import type { Vm } from "./vm";

const inVm = (vm: Vm, ...command: string[]): Promise<string> => docker("exec", vm.container, ...command);

/** Anything with an address on the lab's network. */
export interface Endpoint {
  readonly address: string;
}

/**
 * Disconnects a VM from some others, or from everything. Packets are dropped, not refused, as if somebody had pulled out a cable. A restart of the VM
 * removes the rules.
 */
export async function partition(vm: Vm, from: readonly Endpoint[] = [EVERYBODY]): Promise<void> {
  for (const { address } of from) await drop(vm, "--append", address);
}

/** Drops a share of the packets that a VM receives from some others, or from everything. Its own packets still arrive. */
export async function loseIncoming(
  vm: Vm,
  share: number,
  from: readonly Endpoint[] = [EVERYBODY],
): Promise<void> {
  const random = share < 1 ? ["--match", "statistic", "--mode", "random", "--probability", `${share}`] : [];
  for (const { address } of from)
    await inVm(
      vm,
      ...incoming("--append"),
      "--in-interface",
      "eth0",
      "--source",
      address,
      ...random,
      "--jump",
      "DROP",
    );
}

/** A paused VM doesn't respond to ARP, but the host's kernel would. */
export async function setArp(vm: Vm, state: "on" | "off"): Promise<void> {
  await inVm(vm, "ip", "link", "set", "eth0", "arp", state);
}

export async function heal(vm: Vm): Promise<void> {
  await inVm(vm, ...incoming("--flush"));
  await inVm(vm, ...outgoing("--flush"));
}

/**
 * Drops all packets from and to the VM, until `unsilence`. Power cuts and pauses start with this: the VMs share the host's kernel, which would
 * otherwise close connections of killed processes, and acknowledge packets for frozen ones.
 */
export const silence = (vm: Vm): Promise<void> => drop(vm, "--append", EVERYBODY.address);

/** Ends `silence`. Partitions stay. */
export const unsilence = (vm: Vm): Promise<void> => drop(vm, "--delete", EVERYBODY.address);

const EVERYBODY: Endpoint = { address: "0.0.0.0/0" };

async function drop(vm: Vm, verb: "--append" | "--delete", peer: string): Promise<void> {
  await inVm(vm, ...incoming(verb), "--in-interface", "eth0", "--source", peer, "--jump", "DROP");
  await inVm(vm, ...outgoing(verb), "--out-interface", "eth0", "--destination", peer, "--jump", "DROP");
}

/** Docker doesn't use these tables. Their hooks see all traffic of the VM and of its containers. */
const incoming = (verb: string): string[] => ["iptables", "--wait", "--table", "raw", verb, "PREROUTING"];
const outgoing = (verb: string): string[] => ["iptables", "--wait", "--table", "mangle", verb, "POSTROUTING"];

const FILLER = ".lab-filler";

/** Fills the file system of a folder: most of it at once, and then the rest in smaller and smaller blocks. */
export async function fillDisk(vm: Vm, folder: string): Promise<void> {
  const device = await inVm(vm, "sh", "-c", `df --output=source '${folder}' | tail -1`);
  if (!device.startsWith("/dev/loop")) {
    throw new Error(
      `${folder} of ${vm.name} is on the host's disk: start the lab with dataDiskMiB to give the VM a data disk that can be filled`,
    );
  }
  const most = `fallocate -l $(( $(df --output=avail -B1 '${folder}' | tail -1) - (16 << 20) )) '${folder}/${FILLER}'`;
  const write = (size: string): string =>
    `dd if=/dev/zero bs=${size} status=none >>'${folder}/${FILLER}' 2>/dev/null`;
  await inVm(vm, "sh", "-c", `${most}; ${write("1M")}; ${write("1K")}; sync`);
}

export async function freeDisk(vm: Vm, folder: string): Promise<void> {
  await inVm(vm, "rm", "-f", `${folder}/${FILLER}`);
}

/** Makes `date` in the VM print a wrong time, also over SSH. Programs that read the clock themselves still get the right one. */
export async function skewClock(vm: Vm, seconds: number): Promise<void> {
  const offset = seconds === 0 ? "" : `${seconds > 0 ? "+" : ""}${seconds}s`;
  await inVm(vm, "sh", "-c", `printf %s '${offset}' > /etc/lab-clock-skew`);
}
