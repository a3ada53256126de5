import { lookup } from "node:dns/promises";
import { isIPv6 } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { clientAddress } from "../../cluster/host";
import { supervisorFile, VIRTUAL_IP_FILE, WATCHDOG_FILE } from "../../cluster/paths";
import { hasMinio } from "../../cluster/pool";
import type { ClusterSpec } from "../../cluster/spec";
import { listensOnVirtualIp, parseVirtualIp, virtualAddress } from "../../cluster/virtual-ip";
import { type Login, Probe, probeCollection } from "../../milvus/probe";
import { MinioAdapter } from "../../minio/adapter";
import type { LockOwner } from "../../minio/locks";
import { monotonicMs } from "../../util/clock";
import type { Log } from "../../util/log";
import { PeerAddresses } from "../../util/peer-addresses";
import { messageOf, until } from "../../util/wait";
import type { DaemonConfig } from "../config";
import { DiskMonitor } from "../disks/disk-monitor";
import type { HostAdapters } from "../host";
import type { SecretsFile } from "../identity/secrets";
import { loginsOf } from "./canary";
import { watchdogState } from "./containers/watchdog";
import { blockConnections } from "./network/barrier";
import { tryConnect } from "./network/connect";
import { readPressure, runnableMs } from "./pressure";
import { StateFile } from "./state-file";
import { Supervisor, type SupervisorOptions, supervisorState } from "./supervisor";
import { DATA_PATH } from "./virtual-ip/holder";
import { HostAddress, removeLeftover } from "./virtual-ip/host-address";

/** Time for another peer to take the virtual IP before a planned change. */
const MOVE_MS = 5_000;
/** When a VM shuts down, Docker signals all containers at once. By then, nginx has closed its port. */
const SHUTDOWN_MS = 500;

interface Peer {
  readonly config: DaemonConfig;
  readonly host: HostAdapters;
  readonly secrets: SecretsFile;
  readonly log: Log;
}

type FromCluster =
  | "keys"
  | "store"
  | "records"
  | "spec"
  | "leads"
  | "heartbeats"
  | "drives"
  | "submit"
  | "catchUp";
type Cluster = Pick<SupervisorOptions, FromCluster | "schedules" | "holds" | "events" | "alerts">;

/** Connects the supervisor to the real host. The simulation in test/unit/supervisor connects it to a fake one. */
export class Supervision {
  readonly supervisor: Supervisor;
  private readonly marker: string;
  private starting: Promise<void> | undefined;

  constructor(
    private readonly peer: Peer,
    private readonly cluster: Cluster,
  ) {
    const { config, host, log } = peer;
    const { name: self, dataRoot } = config.identity;
    const addresses = new PeerAddresses();
    this.marker = join(config.runDir, VIRTUAL_IP_FILE);
    this.supervisor = new Supervisor({
      ...cluster,
      self,
      log,
      now: monotonicMs,
      http: host.pollingHttp,
      components: host.docker.components,
      resolve: (name) => addresses.lastKnown(name),
      connect: tryConnect,
      block: blockConnections,
      releaseLocks: (spec, via, peer, ageMs) => this.releaseLocks(spec, via, { peer, ageMs }),
      address: (spec) => this.address(spec),
      probe: new Probe({
        milvus: host.milvus,
        logins: () => this.logins(),
        collection: () => probeCollection(cluster.spec()),
      }),
      disks: new DiskMonitor(self, host.files, monotonicMs),
      pressure: readPressure,
      runnableMs,
      firewallError: () => host.firewall.problem,
      state: new StateFile(supervisorFile(dataRoot), supervisorState),
      watchdogState: new StateFile(join(config.runDir, WATCHDOG_FILE), watchdogState),
    });
  }

  start(): Promise<void> {
    const leftover = removeLeftover(this.marker, virtualAddress(this.cluster.spec())).catch(this.warn);
    this.starting = Promise.all([this.supervisor.restore(), leftover]).then(() => this.supervisor.start());
    return this.starting;
  }

  async stop(stays: boolean): Promise<void> {
    await this.starting;
    if (stays && this.supervisor.holdsVirtualIp) await sleep(SHUTDOWN_MS);
    await this.supervisor.close(stays).catch(this.warn);
  }

  /** Waits until another peer has the virtual IP, if this one has it and is about to stop components that its clients need. Never rejects. */
  async beforeStop(services: readonly string[]): Promise<void> {
    const { supervisor, peer, cluster } = this;
    if (!supervisor.holdsVirtualIp || !services.some((service) => DATA_PATH.includes(service))) return;
    const { name } = peer.config.identity;
    const missing = async (): Promise<string | undefined> =>
      (cluster.records.cached?.virtualIp ?? name) === name ? "no other peer has it yet" : undefined;
    await until(missing, { what: "the virtual IP", deadlineMs: MOVE_MS, everyMs: 100 }).catch(this.warn);
  }

  private readonly warn = (error: unknown): void => this.peer.log.warn(messageOf(error));

  private address(spec: ClusterSpec): HostAddress {
    const ip = parseVirtualIp(spec.virtualIp!);
    const forwardTo = async (): Promise<{ address: string; port: number }> => {
      const family = isIPv6(ip.address) ? 6 : 4;
      return {
        address: (await lookup(this.peer.config.identity.address, { family })).address,
        port: spec.ports.lb,
      };
    };
    return new HostAddress(ip, { marker: this.marker, ...(!listensOnVirtualIp(spec) && { forwardTo }) });
  }

  private async releaseLocks(spec: ClusterSpec, via: string, owner: LockOwner): Promise<number> {
    const stored = await this.peer.secrets.load();
    if (!stored || !hasMinio(spec)) return 0;
    const { cluster, next } = stored;
    return new MinioAdapter(
      this.peer.host.pollingHttp,
      spec,
      cluster,
      next && [next.cluster],
    ).releaseLogLocks(via, owner);
  }

  private async logins(): Promise<Login[]> {
    const { config, secrets } = this.peer;
    const spec = this.cluster.spec();
    const specs = [spec, this.cluster.records.cached?.change?.value.spec ?? spec];
    const addresses = specs.map((at) => clientAddress(at, config.identity.address, at.ports.lb));
    return loginsOf(addresses, await secrets.load());
  }
}
