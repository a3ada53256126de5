import { z } from "zod";
import { portsOf } from "../../cluster/ports";
import type { ClusterSpec } from "../../cluster/spec";
import { nft } from "../../util/nft";
import { nothing, type Nothing, type PeerTask } from "./task";

const TABLE = "inet milvus_onprem_failover_test";
/** Creating the table first makes this succeed if there is none. */
const DELETE_TABLE = `table ${TABLE}\ndelete table ${TABLE}\n`;
/** An isolation begins this much later, so that the leader still gets the response to its request. */
const ISOLATION_DELAY_SECONDS = 2;
export const ISOLATION_SECONDS = { min: 15, default: 30, max: 300 } as const;

export const isolationSeconds = z.int().min(ISOLATION_SECONDS.min).max(ISOLATION_SECONDS.max);

/** Drops all packets of the cluster's ports on this VM for a while. The kernel ends that, even if the daemon dies. */
export const isolatePeer: PeerTask<{ seconds: number }, void> = {
  name: "isolate-peer",
  params: z.strictObject({ seconds: isolationSeconds }),
  run: async ({ seconds }, { spec }) => void (await nft(isolationRules(spec, seconds))),
};

export const removeIsolation: PeerTask<Nothing, void> = {
  name: "remove-isolation",
  params: nothing,
  run: async () => void (await nft(DELETE_TABLE)),
};

/** SIGKILL. Docker starts the container again at once, as after a crash. */
export const killCoordinator: PeerTask<Nothing, void> = {
  name: "kill-coordinator",
  params: nothing,
  run: (_, { adapters }) => adapters.docker.components.forceRestart("coord"),
};

/**
 * The chains are nearer to the network than the firewall's and the supervisor's, which so work as in a real partition. SSH is exempt even
 * if its client happens to use one of the ports. For `typeof`, see supervisor/network/barrier.ts.
 */
function isolationRules(spec: ClusterSpec, seconds: number): string {
  const uses = spec.peers.flatMap(({ name }) => portsOf(spec, name)).filter(({ remote }) => remote);
  const set = (name: string, timeout: number): string => {
    const elements = [...new Set(uses.map(({ port }) => `${port} timeout ${timeout}s`))];
    return `set ${name} { typeof tcp dport; flags timeout; elements = { ${elements.join(", ")} }; }`;
  };
  return `${DELETE_TABLE}table ${TABLE} {
  ${set("delayed", ISOLATION_DELAY_SECONDS)}
  ${set("dropped", ISOLATION_DELAY_SECONDS + seconds)}
  chain isolate {
    tcp dport @dropped tcp dport != @delayed tcp sport != 22 drop
    tcp sport @dropped tcp sport != @delayed tcp dport != 22 drop
  }
  chain input { type filter hook input priority -30; policy accept; iif != lo jump isolate; }
  chain output { type filter hook output priority 30; policy accept; oif != lo jump isolate; }
}
`;
}
