import type { Lab, Vm } from "../../lab";
import { onPeer } from "./peers";
import type { Random } from "./random";

/** Something that goes wrong on a VM, and how it ends. Without an end, it is over at once, and the cluster must recover automatically. */
export interface Accident {
  readonly name: string;
  readonly begin: (vm: Vm) => Promise<unknown>;
  readonly end?: (vm: Vm) => Promise<unknown>;
}

const DATA = "/var/lib/milvus-onprem";
const DRIVE = `${DATA}/minio/drive1`;
/** What `nft flush ruleset` does to our tables. That command would also break the lab's Docker engines. */
export const DELETE_TABLES =
  "nft list tables | grep milvus_onprem | while read -r table; do nft delete $table; done";
/** For the watchdog to replace a stopped process: health checks have to fail, and Pulsar's stop grace period is 75 s. */
const RESTART_MS = 300_000;
const COMPONENTS = "docker ps --quiet --filter label=com.docker.compose.project=milvus";

/** All kinds of accidents that happen in normal operation. The lab's VMs need their own data disks. */
export function accidents(lab: Lab, random: Random): readonly Accident[] {
  const on =
    (script: string) =>
    ({ index }: Vm): Promise<string> =>
      onPeer(lab, index, script);
  const another = (vm: Vm): Vm => random.pick(lab.vms.filter((other) => other !== vm));
  /** Runs a command with the id of a component's container. */
  const onOneComponent = (command: string) => async (vm: Vm) => {
    const ids = (await on(`${COMPONENTS} | sort`)(vm)).split("\n");
    return on(command.replace("ID", random.pick(ids)))(vm);
  };
  return [
    { name: "power cut", begin: (vm) => lab.kill(vm), end: (vm) => lab.start(vm) },
    { name: "network cut", begin: (vm) => lab.partition(vm), end: (vm) => lab.heal(vm) },
    {
      name: "cut link",
      begin: (vm) => lab.partition(vm, [another(vm)]),
      end: (vm) => lab.heal(vm),
    },
    { name: "one-way cut", begin: (vm) => lab.loseIncoming(vm, 1, [another(vm)]), end: (vm) => lab.heal(vm) },
    { name: "packet loss", begin: (vm) => lab.loseIncoming(vm, 0.3), end: (vm) => lab.heal(vm) },
    {
      name: "stalled daemon",
      begin: on("docker pause milvus-onprem"),
      end: on("docker unpause milvus-onprem"),
    },
    { name: "firewall reload", begin: on(DELETE_TABLES) },
    { name: "standstill", begin: (vm) => lab.pause(vm), end: (vm) => lab.unpause(vm) },
    { name: "full disk", begin: (vm) => lab.fillDisk(vm, DATA), end: (vm) => lab.freeDisk(vm, DATA) },
    {
      name: "failed drive",
      begin: on(`echo broken > ${DRIVE}/.minio.sys/format.json`),
      end: on(`until find ${DRIVE} -mindepth 1 -delete; do sleep 1; done`), // like a new, empty disk
    },
    { name: "restart of Docker", begin: on("systemctl restart docker") },
    { name: "killed daemon", begin: on("docker kill milvus-onprem") },
    { name: "killed component", begin: onOneComponent("docker kill ID") },
    {
      name: "hanging component",
      begin: async (vm) => {
        await onOneComponent("kill -STOP $(docker top ID -eo pid | tail -n +2)")(vm);
        // Status is still ok at first, so without this the next accident could overlap.
        await onPeer(lab, vm.index, "while ps -eo stat | grep -q ^T; do sleep 1; done", RESTART_MS);
      },
    },
  ];
}
