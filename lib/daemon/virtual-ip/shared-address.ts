import { lookup } from "node:dns/promises";
import { isIPv6 } from "node:net";
import { peerClient } from "../../api/peers";
import type { ServiceStatus } from "../../api/wire";
import { peerOf } from "../../cluster/host";
import type { ClusterSpec } from "../../cluster/spec";
import { parseVirtualIp, type VirtualIp } from "../../cluster/virtual-ip";
import type { Store } from "../../etcd/interface";
import { type Log, withoutRepeats } from "../../util/log";
import { messageOf, until } from "../../util/wait";
import { Watch, type WatchOptions } from "../../util/watch";
import type { AlertSink } from "../alerts/alert";
import { virtualIpDown, virtualIpMoved, virtualIpUp } from "../alerts/catalogue";
import { type Problem, Problems } from "../alerts/problems";
import type { DaemonConfig } from "../config";
import { Election } from "../election/election";
import { endLease } from "../silence/leases";
import { keys } from "../store/keys";
import type { MaintenanceMarks } from "../watchdog/marks";
import { Forwarding } from "./forwarding";
import { accepts, Comparison, Holder, LoadBalancerCheck } from "./holder";
import { HostAddress } from "./host-address";

/** Long enough for etcd to elect a leader and to accept writes again: a healthy peer keeps the address through that. */
const TTL_SECONDS = 10;
const ASK_MS = 1_000;
/** Time for another peer to take over before a planned change. */
const MOVE_MS = 5_000;
/** Components of this peer that clients' connections pass through. */
const IN_BETWEEN = ["nginx", "proxy", "standalone"];

export interface SharedAddressOptions {
  readonly config: Pick<DaemonConfig, "identity" | "tls">;
  /** The spec in force. */
  readonly spec: () => ClusterSpec;
  readonly store: Store;
  readonly marks: MaintenanceMarks;
  /** Whether this peer hears most of the others. */
  readonly hearsMost: () => boolean;
  /** Name of the peer that has the address, as far as this one knows. */
  readonly holder: () => string | undefined;
  /** Only the leader reports that no peer has the address. */
  readonly leads: () => boolean;
  /** Whether somebody has stopped the cluster: then nobody expects the address to be there. */
  readonly stopped: () => boolean;
  /** What clients can do through this peer's load balancer. */
  readonly service: () => ServiceStatus | undefined;
  readonly alerts: AlertSink;
  readonly log: Log;
}

/** This peer's part in keeping the virtual IP reachable. */
export class SharedAddress {
  private readonly comparison: Comparison;
  private readonly vacancy: Vacancy;
  private readonly key: string;
  private readonly self: string;
  /** It never changes: for another address, the runtime makes a new SharedAddress. */
  private readonly ip: VirtualIp;
  private readonly host: HostAddress;
  private holder: Holder | undefined;
  private starting: Promise<void> | undefined;
  private readonly closing = new AbortController();

  constructor(private readonly o: SharedAddressOptions) {
    const { clusterId, name } = o.config.identity;
    this.self = name;
    this.key = keys(clusterId).virtualIp;
    this.ip = parseVirtualIp(o.spec().virtualIp!);
    this.host = new HostAddress(this.ip);
    this.comparison = new Comparison({ own: o.service, others: () => this.others() });
    this.vacancy = new Vacancy({ ...o, address: this.ip.address });
  }

  start(): void {
    this.comparison.start();
    this.vacancy.start();
    this.starting ??= this.begin();
  }

  async stop(): Promise<void> {
    this.closing.abort();
    await Promise.all([this.comparison.stop(), this.vacancy.stop(), this.starting]);
    await this.holder?.stop();
    await this.host.remove().catch((error: unknown) => this.o.log.warn(messageOf(error)));
  }

  /** Waits until another peer has the address, if this one has it and is about to stop components that its clients need. Never fails. */
  async beforeStop(services: readonly string[]): Promise<void> {
    if (!this.holder?.holds || !services.some((service) => IN_BETWEEN.includes(service))) return;
    const missing = async (): Promise<string | undefined> => {
      const holder = this.o.holder();
      return holder === undefined || holder === this.self ? "no other peer has it yet" : undefined;
    };
    const wait = { what: "the virtual IP", deadlineMs: MOVE_MS, everyMs: 100, signal: this.closing.signal };
    await until(missing, wait).catch((error: unknown) => this.o.log.warn(messageOf(error)));
  }

  private async begin(): Promise<void> {
    const spec = this.o.spec();
    const { lb: port } = spec.ports;
    let own = "";
    const prepare = async (): Promise<undefined> => {
      const family = isIPv6(this.ip.address) ? 6 : 4;
      own = (await lookup(peerOf(spec, this.self).address, { family })).address;
      await this.host.prepare(port, own);
      // A daemon that was killed here may still hold the key, and everybody would have to wait for it to expire.
      await endLease(this.o.store, this.key, this.self);
    };
    await until(prepare, {
      what: "the virtual IP",
      deadlineMs: Infinity,
      everyMs: 1_000,
      signal: this.closing.signal,
      onDetail: withoutRepeats((detail) => this.o.log.warn(detail)),
    }).catch(() => undefined);
    if (this.closing.signal.aborted) return;
    const { store, hearsMost, alerts, log } = this.o;
    const forwarding = new Forwarding({
      holds: () => this.holder?.holds ?? false,
      acceptsAtOwn: () => accepts(own, port),
      acceptsAtVirtual: () => accepts(this.ip.address, port),
      restore: () => this.host.prepare(port, own),
      log,
    });
    const loadBalancer = new LoadBalancerCheck(() => forwarding.accepts());
    this.holder = new Holder({
      address: this.host,
      hearsMost,
      log,
      unfit: () => this.unfit(loadBalancer),
      candidacy: () => new Election({ store, key: this.key, candidate: this.self, ttlSeconds: TTL_SECONDS }),
      onTaken: () => alerts.raise(virtualIpMoved(this.self, this.ip.address)),
    });
    this.holder.start();
  }

  private async unfit(loadBalancer: LoadBalancerCheck): Promise<string | undefined> {
    if (this.o.stopped()) return "the cluster is stopped";
    for (const service of IN_BETWEEN) {
      const why = this.o.marks.why(service);
      if (why !== undefined) return `${service}: ${why}`;
    }
    if (await loadBalancer.isDown()) return "its load balancer accepts no connections";
    return this.comparison.worksElsewhere
      ? "clients can read and write through another peer only"
      : undefined;
  }

  private async others(): Promise<ServiceStatus[]> {
    const { spec, config } = this.o;
    const { peers, ports } = spec();
    const others = peers.filter(({ name }) => name !== this.self);
    const asked = others.map(async (peer) => {
      const daemon = peerClient(peer, ports.daemon, config.tls, ASK_MS);
      return (await daemon.status({ localOnly: true })).peers[0]?.service;
    });
    const answers = await Promise.all(asked.map((answer) => answer.catch(() => undefined)));
    return answers.filter((service) => service !== undefined);
  }
}

/** Longer than another peer needs to take the address. */
const DOWN_MS = 15_000;

export interface VacancyOptions
  extends WatchOptions, Pick<SharedAddressOptions, "holder" | "leads" | "stopped" | "alerts"> {
  readonly address: string;
}

/** Notices that no peer has the virtual IP. */
export class Vacancy extends Watch<VacancyOptions> {
  protected override readonly tickMs = 1_000;
  private readonly problems = new Problems();

  async tick(): Promise<void> {
    const { address, holder, leads, stopped, alerts } = this.o;
    const vacant: Problem = {
      key: address,
      patienceMs: leads() ? DOWN_MS : Infinity,
      begins: (ms) => virtualIpDown(address, ms),
      ends: (ms) => virtualIpUp(address, ms),
    };
    const found = holder() === undefined && !stopped() ? [vacant] : [];
    for (const alert of this.problems.update(found, this.now())) alerts.raise(alert);
  }
}
