import type { Resource } from "../../api/wire";
import { hasEtcd } from "../../cluster/etcd";
import { pulsarHost } from "../../cluster/queue";
import type { ClusterSpec, PeerAddress } from "../../cluster/spec";
import type { Components } from "../../docker/interface";
import type { Store } from "../../etcd/interface";
import type { Probe, ProbeResult } from "../../milvus/probe";
import type { LostDrive } from "../../plan/resilience";
import { etcdClientUrl } from "../../render";
import { peerOf } from "../../cluster/host";
import type { Http } from "../../util/http";
import { messageOf } from "../../util/wait";
import type { DiskMonitor } from "../disks/disk-monitor";
import type { ClusterKeys } from "../store/keys";
import type { Records } from "../store/records";
import { afterProbe, type CanaryState, isServing } from "./canary";
import { isPulsarUp } from "./containers/dependencies";
import { VOTERS } from "./containers/limits";
import { Liveness } from "./containers/liveness";
import { LocalEtcd } from "./local-etcd";
import { FailureDetector, type Prober } from "./network/failure-detector";
import type { Heartbeats } from "./network/heartbeats";
import type { Report } from "./network/report";
import { withProbe } from "./probe-history";
import type { ClusterSnapshot } from "./snapshot";
import type { Tasks } from "./tasks";

/** Intervals of the checks while all is well, and while it isn't. */
const INTERVAL_MS = {
  reconnect: 2_000,
  suspect: 1_000,
  etcdHealth: 2_000,
  etcdLeader: 5_000,
  liveness: 3_000,
  canary: 5_000,
  failingCanary: 2_000,
  slow: 10_000,
};
/** Older reports don't count. */
const FRESH_MS = 2_000;
/** A daemon without heartbeats, one before 0.3.0, responds once per reconnect. */
const UNRESPONSIVE_MS = 3_000;
/** A gap between two ticks in which the other peers may have taken this one for dead. */
const STALL_MS = 1_500;
/** Longer than Milvus' sessions last by default. */
const UNSETTLED_MS = 30_000;
/** Longer than an etcd election. */
const WITHOUT_ETCD_MS = 10_000;

export interface ObserverOptions extends Prober {
  readonly self: string;
  readonly spec: () => ClusterSpec;
  readonly leads: () => boolean;
  readonly keys: ClusterKeys;
  readonly records: Pick<Records, "cached" | "trouble">;
  readonly store: Pick<Store, "get" | "memberStatus">;
  readonly heartbeats: Pick<Heartbeats, "receive" | "last" | "publish">;
  readonly http: Pick<Http, "get">;
  readonly components: Pick<Components, "cpuNs">;
  readonly probe: Pick<Probe, "run" | "close">;
  readonly disks: Pick<DiskMonitor, "disks" | "measure">;
  /** Undefined while MinIO doesn't say. */
  readonly drives: () => readonly LostDrive[] | undefined;
  readonly pressure: () => Promise<readonly Resource[]>;
  readonly runnableMs: () => number;
  /** Kept up to date by their owner. */
  readonly schedules: ClusterSnapshot["schedules"];
  readonly firewallError: () => string | undefined;
  /** Monotonic. */
  readonly now: () => number;
}

/** What the acting parts of the supervisor know. */
interface Actors
  extends
    Pick<ClusterSnapshot, "paused" | "containers" | "proxySessionMs" | "firing">,
    Pick<Report, "virtualIp" | "alerts"> {
  readonly isActiveCoordinator: boolean;
  readonly isBlocked: (peer: string) => boolean;
  readonly restartEtcd: (reason: string) => Promise<void>;
}

/** Starts the checks that are due, and combines their last results into a snapshot. */
export class Observer {
  readonly detector: FailureDetector;
  readonly liveness: Liveness;
  private readonly etcd: LocalEtcd;
  private startedMs: number | undefined;
  private tickedMs: number | undefined;
  private stalledMs = -Infinity;
  private disturbedMs = -Infinity;
  private canary: CanaryState = {};
  private probes: ClusterSnapshot["probes"] = [];
  private drives: ClusterSnapshot["drives"];
  private pressure: ClusterSnapshot["pressure"];
  private isPulsarUp: boolean | undefined;

  constructor(
    private readonly options: ObserverOptions,
    private readonly tasks: Tasks,
  ) {
    const { store, spec, self, keys } = options;
    this.detector = new FailureDetector(options, options.now);
    this.liveness = new Liveness(options);
    this.etcd = new LocalEtcd({
      ...options,
      quorumRead: () => store.get(keys.leader),
      leads: async () => (await store.memberStatus(etcdClientUrl(spec(), peerOf(spec(), self)))).isLeader,
    });
  }

  /** Whether something has gone wrong recently. Some checks then run more often. */
  get isUnsettled(): boolean {
    return this.options.now() - this.disturbedMs < UNSETTLED_MS;
  }

  observe(actors: Actors): ClusterSnapshot {
    const s = this.snapshot(actors);
    const hasLinks = [...s.reports.values()].some(({ links }) => links.length > 0);
    const isDisturbed = hasLinks || !s.records || s.isEtcdLagging || s.sinceStallMs === 0;
    if (isDisturbed || (!s.stopped && !isServing(s.canary))) this.disturbedMs = s.nowMs;
    for (const peer of s.spec.peers) if (peer.name !== s.self) this.checkPeer(s, peer, actors);
    this.checkComponents(s, actors);
    this.checkService(s);
    this.tasks.run("checking disks", INTERVAL_MS.slow, () => this.options.disks.measure(s.spec));
    this.tasks.run(
      "checking pressure",
      INTERVAL_MS.slow,
      async () => (this.pressure = await this.options.pressure()),
    );
    return s;
  }

  close(): void {
    this.options.probe.close();
  }

  private snapshot(actors: Actors): ClusterSnapshot {
    const { self, records, heartbeats, now } = this.options;
    const [nowMs, spec] = [now(), this.options.spec()];
    const gapMs = nowMs - (this.tickedMs ?? nowMs);
    this.startedMs ??= nowMs;
    this.tickedMs = nowMs;
    if (gapMs >= STALL_MS) this.stalledMs = nowMs;
    this.etcd.noteStall(gapMs);
    this.drives = this.options.drives() ?? this.drives;
    const { cached, trouble } = records;
    const others = spec.peers.filter(({ name }) => name !== self);
    const reports = new Map([[self, this.ownReport(others, actors)]]);
    const unresponsive = new Map<string, number>();
    for (const { name } of others) {
      const last = heartbeats.last(name);
      const ageMs = nowMs - (last?.atMs ?? this.startedMs);
      if (last?.report && ageMs < FRESH_MS) reports.set(name, last.report);
      if (!last || ageMs >= UNRESPONSIVE_MS) unresponsive.set(name, ageMs);
    }
    return {
      nowMs,
      uptimeMs: nowMs - this.startedMs,
      sinceStallMs: nowMs - this.stalledMs,
      self,
      spec,
      leads: this.options.leads(),
      records: trouble ? undefined : cached,
      stopped: cached?.stopped?.value,
      paused: actors.paused,
      outOfService: (trouble?.sinceMs ?? 0) < WITHOUT_ETCD_MS ? cached?.outOfService?.value : undefined,
      unhealed: cached?.unhealed?.value.peers ?? [],
      mayAct: !actors.paused && spec.control.watchdog === "auto",
      reports,
      unresponsive,
      containers: actors.containers,
      proxySessionMs: actors.proxySessionMs,
      hung: this.liveness.hung,
      isEtcdLagging: this.etcd.isLagging && hasEtcd(spec, { name: self }),
      canary: this.canary,
      probes: this.probes,
      firing: actors.firing,
      schedules: this.options.schedules,
      disks: this.options.disks.disks,
      drives: this.drives,
      pressure: this.pressure,
      isPulsarUp: this.isPulsarUp,
      firewallError: this.options.firewallError(),
    };
  }

  private ownReport(others: readonly PeerAddress[], actors: Actors): Report {
    const { containers, virtualIp, alerts, isActiveCoordinator } = actors;
    const failed = (containers?.components ?? []).filter(
      ({ service, phase, isHung }) =>
        VOTERS.includes(service) &&
        (phase !== "running" || isHung || (service === "minio" && this.drives?.length)),
    );
    return {
      links: this.detector.links(others),
      failed: failed.map(({ service }) => service),
      failovers: [this.etcd.led, isActiveCoordinator, virtualIp?.holds].filter(Boolean).length,
      virtualIp,
      alerts,
    };
  }

  private checkPeer(s: ClusterSnapshot, peer: PeerAddress, { isBlocked }: Actors): void {
    const { heartbeats, spec } = this.options;
    const { name, address } = peer;
    const isPeer = (): boolean => spec().peers.some((p) => p.name === name && p.address === address);
    this.tasks.run(`heartbeats of ${name}`, INTERVAL_MS.reconnect, () => {
      // Without DNS, if the name leaves no choice.
      const [ip = address, ...more] = this.options.resolve(address);
      return heartbeats.receive({ name, address: more.length > 0 ? address : ip }, isPeer);
    });
    // Both ends of a suspect link are measured by all, which shows whether the fault is the link's or a peer's.
    const isAccused = [...s.reports].some(([from, { links }]) =>
      links.some(({ to }) => from === name || to === name),
    );
    if (this.detector.isSuspect(name, heartbeats.last(name)) || isAccused)
      this.tasks.run(`probing ${name}`, 0, () => this.detector.probe(s.spec, peer, () => isBlocked(name)));
  }

  private checkComponents(s: ClusterSnapshot, { restartEtcd }: Actors): void {
    const { tasks, liveness, etcd } = this;
    const running = (s.containers?.components ?? []).filter(
      (c) => c.phase === "running" || c.phase === "paused",
    );
    liveness.keepOnly(running);
    for (const component of running) {
      const intervalMs = liveness.isSuspect(component.service) ? INTERVAL_MS.suspect : INTERVAL_MS.liveness;
      tasks.run(`checking ${component.service}`, intervalMs, () =>
        liveness.check(s.spec, s.self, component, isServing(s.canary)),
      );
    }
    if (!hasEtcd(s.spec, { name: s.self })) return;
    tasks.run("checking etcd's health", this.isUnsettled || etcd.isSuspect ? 0 : INTERVAL_MS.etcdHealth, () =>
      etcd.checkHealth(),
    );
    tasks.run("checking etcd's leader", etcd.isResuming ? 0 : INTERVAL_MS.etcdLeader, async () => {
      if (await etcd.checkLeadership()) await restartEtcd("VM pause detected and etcd leadership lost");
    });
  }

  private checkService(s: ClusterSnapshot): void {
    const { probe, http, records, now } = this.options;
    this.tasks.run("checking Pulsar", INTERVAL_MS.slow, async () => {
      this.isPulsarUp = pulsarHost(s.spec) === undefined || (await isPulsarUp(s.spec, http));
    });
    this.tasks.run(
      "canary",
      isServing(s.canary) ? INTERVAL_MS.canary : INTERVAL_MS.failingCanary,
      async () => {
        if (s.stopped) probe.close();
        const inconclusive = (error: unknown): ProbeResult => ({ unclear: messageOf(error) });
        const startedMs = now();
        const found = s.stopped ? undefined : await probe.run().catch(inconclusive);
        const moment = { ms: now(), at: new Date().toISOString() };
        this.canary = found && !records.cached?.stopped ? afterProbe(this.canary, found, moment) : {};
        const latencyMs = isServing(this.canary) ? moment.ms - startedMs : undefined;
        if (this.canary.operations) this.probes = withProbe(this.probes, Date.now(), latencyMs);
      },
    );
  }
}
