import type { Lab, Vm } from "../../lab";
import { onPeer, rootPassword, untilHealthy } from "./peers";
import { Probe } from "./probe";
import { type SharedCluster, virtualIpOf } from "./shared-cluster";

/** Clients of the virtual IP, and of some VMs' load balancers. */
export async function clientsOf({ lab, deployment }: SharedCluster, vms: readonly Vm[]): Promise<Probe> {
  await untilHealthy(lab, lab.vm(1));
  const probe = await Probe.start({
    endpoints: [...vms.map(({ address }) => address), virtualIpOf(lab)].map((host) => `${host}:19537`),
    username: "root",
    password: await rootPassword(deployment),
    collection: `partial_${Date.now()}`,
    replicas: 1,
    callMs: 2_000,
    pauseMs: 250,
  });
  await probe.settled(10, 120_000);
  probe.forget();
  return probe;
}

/** SIGSTOP for all processes of a component. Docker doesn't know of it. */
export function hang(lab: Lab, vm: Vm, service: string): Promise<string> {
  return onPeer(lab, vm.index, `kill -STOP $(docker top milvus-${service} -eo pid | tail -n +2)`);
}

/** E.g. "peer-2 take-out-of-service peer-3", since a time in ISO 8601. */
export async function actionsSince(lab: Lab, since: string): Promise<string[]> {
  const { events } = JSON.parse(await onPeer(lab, 2, "milvus-onprem events --tail 2000 --output json")) as {
    events: { at: string; peer: string; action: string; target: string }[];
  };
  return events
    .filter(({ at }) => at >= since)
    .map(({ peer, action, target }) => `${peer} ${action} ${target}`);
}
