import { roleOf } from "../../cluster/roles";
import type { ClusterSpec } from "../../cluster/spec";
import type { ComponentEvent } from "../../docker/interface";
import { listenPorts } from "../supervisor/network/isolation";
import { endLeases, leasesAt } from "../supervisor/network/leases";
import type { TaskContext } from "./task";

/**
 * Runs `stop`, which stops or replaces containers, and ends each Milvus role's sessions as soon as its process has exited. Until they end,
 * no standby coordinator takes over, and strong reads wait for the role. Proxies only retry a call to a coordinator for about 3 s.
 */
export async function stopAndEndSessions<T>(
  { adapters: { store, docker }, config }: Pick<TaskContext, "adapters" | "config">,
  spec: ClusterSpec,
  services: readonly string[],
  stop: () => Promise<T>,
): Promise<T> {
  const roles = services.filter((service) => roleOf(spec, service));
  if (roles.length === 0) return stop();
  // A peer whose join is rolled back isn't in the spec.
  const { address } = config.identity;
  // If etcd doesn't respond, the sessions expire.
  const list = async (role: string): Promise<[string, string[]]> => [
    role,
    await leasesAt(store, address, listenPorts(spec, role)).catch(() => []),
  ];
  const leases = new Map(await Promise.all(roles.map(list)));
  const end = (role: string): Promise<void> =>
    endLeases(store, leases.get(role) ?? []).then(
      () => void leases.delete(role),
      () => undefined,
    );
  const stopped = new AbortController();
  const onEvent = ({ action, service }: ComponentEvent): void => void (action === "die" && end(service));
  docker.components.events({ signal: stopped.signal, onEvent }).catch(() => undefined);
  const result = await stop().finally(() => stopped.abort());
  await Promise.all(roles.map(end));
  return result;
}
