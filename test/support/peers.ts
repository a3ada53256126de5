import type { Lab, Vm } from "../../lab";
import { DaemonClient } from "../../lib/api/client";
import { connectTcp } from "../../lib/api/peers";
import type { StatusReply } from "../../lib/api/wire";
import { CA_CERT, PEER_CERT, PEER_KEY } from "../../lib/cluster/paths";
import { whyUnsafe } from "../../lib/daemon/status/disruption";
import type { Deployment } from "./deployment";
import { eventually } from "./eventually";

/** Runs a shell command on a VM, by its number. Throws an error with the output if it fails. */
export async function onPeer(
  lab: Lab,
  number: number,
  command: string,
  timeoutMs = 180_000,
): Promise<string> {
  const { code, stdout, stderr } = await lab.exec(lab.vm(number), command, { timeoutMs });
  if (code !== 0) throw new Error(`on vm${number}: ${command}\nended with ${code}: ${stdout}${stderr}`);
  return stdout.trim();
}

/** Lines in the log of a VM's daemon that start with a word, like alerts do. */
export async function alertsOn(lab: Lab, number: number, word: string): Promise<string[]> {
  const log = await onPeer(lab, number, `docker logs milvus-onprem 2>/dev/null | grep '^${word} ' || true`);
  return log.split("\n").filter((line) => line !== "");
}

/** Output of `milvus-onprem status` on a VM. "degraded" is not an error. */
export async function statusFromCli(lab: Lab, vm: Vm): Promise<StatusReply> {
  const { stdout, stderr } = await lab.exec(vm, "milvus-onprem status --output json", { timeoutMs: 30_000 });
  if (!stdout.trim().startsWith("{")) throw new Error(`no status from ${vm.name}: ${stdout}${stderr}`);
  return JSON.parse(stdout) as StatusReply;
}

const clients = new WeakMap<Vm, DaemonClient>();

/** Over HTTP, because each start of the CLI takes a CPU second from the cluster. The CLI is for a VM that a fault has disconnected. */
export async function statusOf(lab: Lab, vm: Vm): Promise<StatusReply> {
  try {
    if (!clients.has(vm)) clients.set(vm, await clientOf(lab, vm));
    return await clients.get(vm)!.status();
  } catch {
    clients.delete(vm);
    return statusFromCli(lab, vm);
  }
}

async function clientOf(lab: Lab, { index, address }: Vm): Promise<DaemonClient> {
  const read = (file: string): Promise<string> => onPeer(lab, index, `cat ${file}`);
  const [caPem, cert, key] = await Promise.all([read(CA_CERT), read(PEER_CERT), read(PEER_KEY)]);
  const connect = () => connectTcp(address, 19500, 1_000);
  return new DaemonClient({ caPem, servername: address, cert, key, connect });
}

/** Waits until a VM reports that it is safe to disrupt the cluster. */
export function untilHealthy(lab: Lab, vm: Vm, withinMs = 300_000): Promise<void> {
  const isSafe = async (): Promise<boolean> => {
    const reason = whyUnsafe(await statusOf(lab, vm));
    if (reason !== undefined) throw new Error(reason);
    return true;
  };
  return eventually("a healthy cluster", withinMs, isSafe, 1_000);
}

/** Names of etcd's members, as etcd reports them. Those without a vote are marked. */
export async function etcdMembers(lab: Lab): Promise<string[]> {
  const out = await onPeer(lab, 1, "docker exec milvus-etcd etcdctl member list -w json");
  const { members } = JSON.parse(out) as { members: { name: string; isLearner?: boolean }[] };
  return members.map(({ name, isLearner }) => (isLearner ? `${name} (learner)` : name)).sort();
}

export const rootPassword = (deployment: Deployment): Promise<string> => deployment.output("rootPassword");
