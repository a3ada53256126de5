import type { Connection } from "../../../lib/daemon/supervisor/network/connect";
import { FailureDetector } from "../../../lib/daemon/supervisor/network/failure-detector";
import { spec } from "../cluster/fixture";

const cluster = spec();
const peer = cluster.peers[2]!;

test.each([
  ["is reachable if the peer resets them", false, 0],
  ["stays down if this host has begun to reset them during the round", true, 2_000],
])("a peer whose daemon's port is down, and whose other ports are refused, %s", async (_, blocks, downMs) => {
  let [nowMs, isBlocked] = [0, false];
  const connect = async (_host: string, port: number): Promise<Connection> => {
    if (port === cluster.ports.daemon) return "failed";
    isBlocked = blocks;
    return "refused";
  };
  const detector = new FailureDetector({ resolve: (host) => [host], connect }, () => nowMs);
  for (; nowMs < 2_000; nowMs += 1_000) await detector.probe(cluster, peer, () => isBlocked);
  expect(detector.links([peer])[0]?.downMs).toBe(downMs);
});
