import { NGINX_LIVENESS } from "../../../../lib/cluster/ports";
import { pulsarHost } from "../../../../lib/cluster/queue";
import { RESUME_PROBES } from "../../../../lib/daemon/supervisor/virtual-ip/host-address";
import { rolesIn } from "../../../../lib/cluster/roles";
import { virtualAddress } from "../../../../lib/cluster/virtual-ip";
import { Election } from "../../../../lib/daemon/election/election";
import type { Snapshot } from "../../../../lib/daemon/store/records";
import { Parser, snapshotOf } from "../../../../lib/daemon/store/snapshot";
import { Holds } from "../../../../lib/daemon/supervisor/containers/holds";
import { Events } from "../../../../lib/daemon/supervisor/events";
import type { Connection } from "../../../../lib/daemon/supervisor/network/connect";
import { type Heartbeat, LATE_MS } from "../../../../lib/daemon/supervisor/network/heartbeats";
import type { Report } from "../../../../lib/daemon/supervisor/network/report";
import type { Persisted } from "../../../../lib/daemon/supervisor/state-file";
import { Supervisor, type SupervisorOptions, TICK_MS } from "../../../../lib/daemon/supervisor/supervisor";
import type { Store } from "../../../../lib/etcd/interface";
import { HttpTimeout } from "../../../../lib/util/http";
import type { Log } from "../../../../lib/util/log";
import { type Cluster, KEYS } from "./cluster";
import type { Vm } from "./vm";

const STORE_CALLS = [
  "get",
  "list",
  "range",
  "commit",
  "acquire",
  "grantLease",
  "keepAlive",
  "revokeLease",
  "leaseKeys",
] as const;

/** A real supervisor and leader election, whose clock, network, host and etcd are simulated. */
export class Daemon {
  readonly supervisor: Supervisor;
  readonly holds = new Holds(() => this.cluster.clock.nowMs);
  readonly events: Events;
  isStalled = false;
  private readonly leader: Election;
  private readonly heard = new Map<string, Heartbeat>();
  private readonly listeners = new Map<string, () => void>();
  private readonly parser = new Parser((sentence) => this.cluster.violation(sentence));
  private cached: Snapshot | undefined;
  private etcdSeenMs: number;

  constructor(
    private readonly cluster: Cluster,
    private readonly vm: Vm,
  ) {
    const say = (...words: unknown[]): void => cluster.trace(vm, String(words.at(-1)));
    const log = { info: say, warn: say, error: say } as unknown as Log;
    this.etcdSeenMs = cluster.clock.nowMs;
    this.events = new Events(vm.name, { text: (text) => text }, log);
    const options = this.options(log);
    this.supervisor = new Supervisor(options);
    this.leader = new Election({
      ...options,
      key: KEYS.leader,
      candidate: vm.name,
      clock: options.now,
      subscribe: (listener) => options.records.onKeyChange(KEYS.leader, listener),
    });
    void this.run();
  }

  get isRunning(): boolean {
    return this.vm.daemon === this && this.vm.state === "on" && !this.isStalled;
  }

  /** As on SIGTERM. */
  async stop(): Promise<void> {
    await Promise.all([this.supervisor.close(true), this.leader.stop()]);
    if (this.vm.daemon === this) this.vm.daemon = undefined;
  }

  private async run(): Promise<void> {
    await this.sleep(this.cluster.random.next() * TICK_MS);
    await this.supervisor.restore();
    this.leader.start();
    for (; !this.supervisor["stopped"]; await this.sleep(TICK_MS)) {
      this.followEtcd();
      await this.supervisor.tick().catch((error: Error) => this.cluster.violation(error.stack!));
    }
  }

  /** A stalled process gets its timers when it continues, and one that was killed never does. */
  private readonly sleep = (ms: number, signal?: AbortSignal): Promise<void> =>
    new Promise((resolve) => {
      const wake = (): void => {
        signal?.removeEventListener("abort", wake);
        if (this.isRunning) resolve();
        else if (this.vm.daemon === this) this.cluster.clock.after(1, wake);
      };
      this.cluster.clock.after(signal?.aborted ? 0 : ms, wake);
      signal?.addEventListener("abort", wake);
    });

  private followEtcd(): void {
    const { etcd, clock } = this.cluster;
    if (!etcd.isAvailableTo(this.vm)) return;
    this.etcdSeenMs = clock.nowMs;
    const before = this.cached;
    if (before?.revision === String(etcd.revision)) return;
    const entries = new Map([...etcd.kv].map(([key, stored]) => [key, { key, ...stored }]));
    const now = (this.cached = snapshotOf(KEYS, entries, String(etcd.revision), this.parser));
    if (before?.leader?.term !== now.leader?.term) this.listeners.get(KEYS.leader)?.();
    if (before?.virtualIp !== now.virtualIp) this.listeners.get(KEYS.virtualIp)?.();
    if (before?.pulsar?.value !== now.pulsar?.value) this.listeners.get(KEYS.pulsar)?.();
  }

  private options(log: Log): SupervisorOptions {
    const { cluster, vm, holds, events, sleep } = this;
    const { clock } = cluster;
    const [cached, troubleMs] = [() => this.cached, () => clock.nowMs - this.etcdSeenMs];
    const store = this.store();
    return {
      ...{ holds, events, sleep, log, store },
      self: vm.name,
      keys: KEYS,
      spec: () => cluster.spec,
      now: () => clock.nowMs,
      leads: () => this.leader.term() !== undefined,
      records: {
        get cached() {
          return cached();
        },
        get trouble() {
          return troubleMs() > 3_000 ? { reason: "no quorum", sinceMs: troubleMs() } : undefined;
        },
        read: () => store.get(KEYS.spec).then(() => (this.followEtcd(), this.cached!)),
        onKeyChange: (key, listener) => (this.listeners.set(key, listener), () => this.listeners.delete(key)),
      },
      heartbeats: {
        receive: () => new Promise(() => undefined),
        last: (peer) => this.heard.get(peer),
        publish: (report) => this.publish(report),
      },
      resolve: (host) => (cluster.unresolved.has(host) ? [] : [host]),
      connect: (host, port) => this.connect(host, port),
      http: { get: async (url, timeoutMs) => ({ status: await this.statusOf(url, timeoutMs), body: "" }) },
      components: vm,
      block: async (rules) => {
        if (cluster.nftError) throw new Error(cluster.nftError);
        vm.block(rules);
      },
      address: () => ({
        isLocal: () => vm.hasVirtualIp,
        add: async () => void (vm.hasVirtualIp = true),
        remove: async () => void (vm.hasVirtualIp = false),
        announce: async () => void (vm.announcedMs = this.cluster.clock.nowMs),
        yieldToDuplicate: async () => {
          for (let i = 0; i < RESUME_PROBES.count && vm.hasVirtualIp; i++) {
            if (cluster.hasDuplicateFor(vm)) vm.hasVirtualIp = false;
            else await sleep(RESUME_PROBES.intervalMs);
          }
        },
        isTaken: async () => cluster.hasDuplicateFor(vm) || sleep(500).then(() => false),
      }),
      probe: {
        run: async () => {
          if (cluster.probeError) return { unclear: cluster.probeError };
          if (!cluster.milvus.servesAt(vm)) await sleep(3_000);
          return { findings: cluster.milvus.servesAt(vm) ? {} : { read: "timeout", write: "timeout" } };
        },
        close: () => undefined,
      },
      disks: { disks: [], measure: async () => [] },
      drives: () => [],
      releaseLocks: async () => 0,
      pressure: async () => vm.pressure,
      runnableMs: () => 0,
      schedules: {},
      firewallError: () => cluster.nftError,
      state: this.file("supervisor"),
      watchdogState: this.file("/run/watchdog"),
      alerts: { raise: (alert) => cluster.alert(vm, alert) },
      submit: async (request) => cluster.trace(vm, `submit ${request.type}`),
      catchUp: async () => undefined,
    };
  }

  private file<T>(name: string): Persisted<T> {
    const { files } = this.vm;
    return {
      load: async () => (files.has(name) ? (JSON.parse(files.get(name)!) as T) : undefined),
      save: async (value) => void files.set(name, JSON.stringify(value)),
      remove: async () => void files.delete(name),
    };
  }

  private store(): Store {
    const { cluster, vm } = this;
    const { etcd } = cluster;
    const calls = STORE_CALLS.map((name) => [
      name,
      async (...args: never[]): Promise<unknown> => {
        if (!etcd.isAvailableTo(vm)) await this.sleep(1_500);
        if (!etcd.isAvailableTo(vm)) throw new Error("no quorum");
        if (name === "revokeLease") cluster.onRevoke(vm, args[0]!);
        return (etcd[name] as (...args: never[]) => unknown)(...args);
      },
    ]);
    return {
      ...Object.fromEntries(calls),
      moveLeader: async (fromUrl: string) => {
        const leads = etcd.leader !== undefined && fromUrl.includes(`${etcd.leader.address}:`);
        if (leads) etcd.leader = vm;
        return leads;
      },
      memberStatus: async () => ({ isLeader: etcd.leader === vm }),
    } as Store;
  }

  /** TCP retransmits a lost heartbeat, so it arrives late. */
  private publish(report: Report): void {
    const { cluster, vm } = this;
    for (const other of cluster.vms) {
      if (other === vm || !cluster.isLinked(vm, other)) continue;
      const deliver = (): void => {
        if (!other.daemon?.isRunning) return;
        const { heard } = other.daemon;
        const atMs = cluster.clock.nowMs;
        const { atMs: before = atMs, lateMs = -Infinity } = heard.get(vm.name) ?? {};
        heard.set(vm.name, { atMs, lateMs: atMs - before > LATE_MS ? atMs : lateMs, report });
      };
      if (cluster.drops(vm, other)) cluster.clock.after(200, deliver);
      else deliver();
    }
  }

  private async connect(host: string, port: number): Promise<Connection> {
    const { cluster, vm } = this;
    const isVirtual = host === virtualAddress(cluster.spec);
    const target = isVirtual
      ? [vm, ...(cluster.canMoveAddresses ? cluster.vms : [])].find(
          (v) => v.hasVirtualIp && cluster.isLinked(vm, v),
        )
      : (cluster.vms.find(({ address }) => address === host) ?? vm);
    if (target && vm.resets(target, port)) return "refused";
    const isClosed = cluster.closedPort === port && target !== vm;
    if (
      !target ||
      isClosed ||
      !cluster.isLinked(vm, target) ||
      cluster.drops(vm, target) ||
      cluster.drops(target, vm)
    )
      return this.sleep(400).then(() => "failed");
    if (target.resets(vm, port)) return this.sleep(400).then(() => "failed");
    return port !== cluster.spec.ports.lb || target.runs("nginx") ? "accepted" : "refused";
  }

  private async statusOf(url: string, timeoutMs: number): Promise<number> {
    const { cluster, vm } = this;
    const { spec, etcd } = cluster;
    if (url.includes("/admin/") && !vm.frozen.has("pulsar") && !vm.slow.has("pulsar")) {
      const host = cluster.vm(pulsarHost(spec)!);
      return host.serves("pulsar") && cluster.connects(vm, host, spec.ports.pulsarHttp) ? 200 : 502;
    }
    if (url.endsWith("/cluster")) return 200;
    const role = rolesIn(spec).find(({ metricsIndex: i }) =>
      url.includes(`:${spec.ports.milvusMetricsBase + i}/`),
    );
    const other = url.includes("/minio/") ? "minio" : url.includes("/admin/") ? "pulsar" : "etcd";
    const service = url.includes(NGINX_LIVENESS) ? "nginx" : (role?.name ?? other);
    if (!vm.runs(service)) throw new Error("connect ECONNREFUSED");
    if (!vm.frozen.has(service) && !vm.slow.has(service))
      return service !== "etcd" || etcd.isHealthy(vm) ? 200 : 503;
    await this.sleep(timeoutMs);
    throw new HttpTimeout("timeout");
  }
}
