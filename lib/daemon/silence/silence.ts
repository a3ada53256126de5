import { hasEtcd } from "../../cluster/etcd";
import { hostPort, peerOf } from "../../cluster/host";
import { portsOf } from "../../cluster/ports";
import type { ClusterSpec, WatchdogMode } from "../../cluster/spec";
import type { Components } from "../../docker/interface";
import type { Store } from "../../etcd/interface";
import { etcdClientUrl } from "../../render";
import type { Http } from "../../util/http";
import type { Log } from "../../util/log";
import { PeerAddresses } from "../../util/peer-addresses";
import type { Watch } from "../../util/watch";
import { keys } from "../store/keys";
import { answers } from "./answers";
import { type BarrierPorts, blockConnections } from "./barrier";
import { endLease, endSessions } from "./leases";
import { HangingEtcd, Standstill } from "./own-etcd";
import { SilenceWatch, type Standing } from "./silence-watch";

/** Time for another daemon to report whom it hears. */
const ASK_MS = 1_000;
export const HEARD_PATH = "/internal/heard";

export interface SilenceDeps {
  readonly spec: ClusterSpec;
  readonly clusterId: string;
  /** Name of this peer. */
  readonly self: string;
  readonly http: Http;
  readonly store: Pick<Store, "get" | "range" | "revokeLease" | "leaseKeys" | "memberStatus">;
  readonly components: Pick<Components, "kill">;
  readonly mode: () => WatchdogMode;
  readonly log: Log;
}

/** Keeps the programs on this peer from waiting for machines, or members of etcd, that do not answer. */
export class Silence {
  private readonly peers: SilenceWatch;
  private readonly watches: readonly Watch[];

  constructor({ spec, clusterId, self, http, store, components, mode, log }: SilenceDeps) {
    const own = peerOf(spec, self);
    const { leader, virtualIp } = keys(clusterId);
    const ports = barrierPorts(spec);
    const hangingEtcd = new HangingEtcd({
      http,
      etcdAnswers: () =>
        store.get(leader).then(
          () => true,
          () => false,
        ),
      log,
    });
    const standstill = new Standstill({
      leads: async () => (await store.memberStatus(etcdClientUrl(spec, own))).isLeader,
      restartEtcd: () => components.kill("etcd"),
      mode,
      log,
    });
    // A slow or failed DNS lookup says nothing about a peer, so probes only use IP addresses.
    const addresses = new PeerAddresses();
    this.peers = new SilenceWatch({
      peers: spec.peers.filter(({ name }) => name !== self),
      answers: ({ name, address }, before) =>
        answersOnAny(addresses.lastKnown(address), portsToTry(spec, name, before)),
      heardBy: async ({ address }) => {
        const url = `https://${hostPort(address, spec.ports.daemon)}${HEARD_PATH}`;
        return JSON.parse((await http.get(url, ASK_MS)).body) as Record<string, number>;
      },
      resolve: ({ address }) => addresses.lastKnown(address),
      block: (blocked) => blockConnections(ports, blocked),
      endSessions: async ({ name, address }) => {
        await Promise.all([endSessions(store, address), endLease(store, virtualIp, name)]);
      },
      hangingEtcd: () => (hangingEtcd.hangs ? own.address : undefined),
      log,
    });
    this.watches = hasEtcd(spec, own) ? [hangingEtcd, standstill, this.peers] : [this.peers];
  }

  /** How many milliseconds ago this peer heard each of the others. */
  heard(): Record<string, number> {
    return this.peers.ages;
  }

  /** Whether this peer is not cut off itself. */
  hearsMost(): boolean {
    return this.peers.hearsMost();
  }

  start(): void {
    for (const watch of this.watches) watch.start();
  }

  async stop(): Promise<void> {
    await Promise.all(this.watches.map((watch) => watch.stop()));
  }
}

/** The daemon's port is enough while it answers. If it doesn't, all others are tried too: a firewall may have closed only that one. */
function portsToTry(spec: ClusterSpec, peer: string, before: Standing): readonly number[] {
  return before === "missed" ? remotePorts(spec, peer) : [spec.ports.daemon];
}

async function answersOnAny(
  addresses: readonly string[],
  ports: readonly number[],
): Promise<boolean | undefined> {
  if (addresses.length === 0) return undefined;
  const found = await Promise.all(addresses.flatMap((ip) => ports.map((port) => answers(ip, port))));
  return found.includes(true);
}

function barrierPorts(spec: ClusterSpec): BarrierPorts {
  const { daemon, etcdClient: etcd } = spec.ports;
  const ours = new Set(spec.peers.flatMap(({ name }) => remotePorts(spec, name)));
  ours.delete(daemon);
  return { ours: [...ours], etcd };
}

function remotePorts(spec: ClusterSpec, peer: string): number[] {
  return portsOf(spec, peer).flatMap(({ port, remote }) => (remote ? [port] : []));
}
