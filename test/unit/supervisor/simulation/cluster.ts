import type { PeerStatus, StatusReply } from "../../../../lib/api/wire";
import type { ClusterSpec, ClusterSpecInput } from "../../../../lib/cluster/spec";
import { type Alert, alertLine, identityOf } from "../../../../lib/daemon/alerts/alert";
import { supervision } from "../../../../lib/daemon/status/cluster";
import { clusterHealth } from "../../../../lib/daemon/status/health";
import { clusterService } from "../../../../lib/daemon/status/service";
import { keys } from "../../../../lib/daemon/store/keys";
import { serviceStatus } from "../../../../lib/daemon/supervisor/canary";
import { Random } from "../../../support/random";
import { peers, spec as specOf } from "../../cluster/fixture";
import { Clock } from "./clock";
import { Daemon } from "./daemon";
import { Etcd } from "./etcd";
import { Milvus } from "./milvus";
import { Vm } from "./vm";

export const KEYS = keys("simulated");
const UPDATE_MS = 500;
/** Docker calls a container unhealthy after three failed checks. */
const UNHEALTHY_MS = 30_000;
const ONCE = ["COMPONENT_RESTART", "VIRTUAL_IP_ALERT", "PULSAR_FAILOVER_ALERT"];

/** Three to five whole supervisors, on a simulated clock and network. Pulsar runs on peer-2. */
export class Cluster {
  readonly clock = new Clock();
  readonly random: Random;
  readonly vms: Vm[];
  readonly etcd: Etcd;
  readonly milvus: Milvus;
  spec: ClusterSpec;
  /** Everything that was logged, and the lines of all alerts. */
  readonly log: string[] = [];
  readonly alerts: string[] = [];
  readonly firing = new Set<string>();
  readonly violations: string[] = [];
  /** Called after each update of the models. */
  onUpdate = (): void => undefined;
  onRevoke = (_by: Vm, _lease: string): void => undefined;
  // Faults of the whole cluster.
  readonly unresolved = new Set<string>();
  probeError: string | undefined;
  nftError: string | undefined;
  closedPort: number | undefined;
  hasForeignHost = false;
  canMoveAddresses = true;
  private readonly losses = new Map<Vm, Map<Vm, number>>();
  private readonly failingSinceMs = new Map<string, number>();

  private constructor(size: number, seed: number, input: Partial<ClusterSpecInput>) {
    this.random = new Random(seed);
    this.spec = specOf({ peers: peers(size), virtualIp: "198.18.0.10/24", ...input });
    this.vms = this.spec.peers.map((peer) => new Vm(this.spec, peer, this.clock));
    this.etcd = new Etcd(this);
    this.milvus = new Milvus(this);
    this.put(KEYS.spec, { generation: 1, digest: "d", spec: this.spec });
    this.update();
    for (const vm of this.vms) this.startDaemon(vm);
  }

  /** Returns once it is healthy. */
  static async start(size = 3, seed = 1, input: Partial<ClusterSpecInput> = {}): Promise<Cluster> {
    const cluster = new Cluster(size, seed, input);
    await cluster.until("the cluster is healthy", 10_000, () => cluster.isOk);
    return cluster;
  }

  vm(name: string | number): Vm {
    return typeof name === "number" ? this.vms[name - 1]! : this.vms.find((vm) => vm.name === name)!;
  }

  async run(ms: number): Promise<void> {
    for (const end = this.clock.nowMs + ms; this.clock.nowMs < end;) {
      await this.clock.step();
      if (this.clock.nowMs % UPDATE_MS === 0) this.update();
    }
  }

  /** Returns how long it took. */
  async until(what: string, deadlineMs: number, holds: () => boolean): Promise<number> {
    const { nowMs: from } = this.clock;
    while (!holds()) {
      if (this.clock.nowMs - from >= deadlineMs)
        throw new Error(`not within ${deadlineMs} ms: ${what}\n${this.log.slice(-60).join("\n")}`);
      await this.run(UPDATE_MS);
    }
    return this.clock.nowMs - from;
  }

  // What an operator or a client sees.

  get holders(): Vm[] {
    return this.vms.filter((vm) => vm.hasVirtualIp && vm.state === "on");
  }

  /** Whether clients of the virtual IP can read and write. */
  get serves(): boolean {
    return this.holders.some((vm) => this.milvus.servesAt(vm));
  }

  get isOk(): boolean {
    return this.vms.every((vm) => vm.daemon?.isRunning && this.status(vm).health === "ok");
  }

  status(at: Vm): Pick<StatusReply, "health" | "virtualIp" | "brokenLinks" | "outOfService" | "paused"> {
    const own = at.daemon!.supervisor.snapshot;
    if (!own) return { health: "degraded" };
    const statuses = this.vms.map((vm): PeerStatus => {
      const s = vm.daemon?.isRunning && this.isLinked(at, vm) ? vm.daemon.supervisor.snapshot : undefined;
      const components = [...vm.containers.values()].map(({ service: name, health }) => ({
        name,
        health: s?.hung.includes(name)
          ? ("unhealthy" as const)
          : health === "none"
            ? ("stopped" as const)
            : health,
      }));
      const service = s && serviceStatus(s.canary, s.nowMs);
      return { name: vm.name, address: vm.address, reachable: !!s, state: "member", components, service };
    });
    const supervised = supervision(own);
    return {
      ...supervised,
      health: clusterHealth(this.spec, statuses, { service: clusterService(statuses), supervised }),
    };
  }

  /** E.g. "peer-1 block peer-3". */
  actions(...kinds: string[]): string[] {
    const all = this.vms.flatMap((vm) => vm.daemon?.events.list ?? []);
    const wanted = all.filter(({ action }) => kinds.length === 0 || kinds.includes(action));
    return wanted.map(({ peer, action, target }) => `${peer} ${action} ${target}`);
  }

  // The network.

  isLinked(a: Vm, b: Vm): boolean {
    return a.state === "on" && b.state === "on" && this.lossOf(a, b) < 1 && this.lossOf(b, a) < 1;
  }

  /** Whether another host responds to a VM's ARP probe for the virtual IP. */
  hasDuplicateFor(vm: Vm): boolean {
    return this.hasForeignHost || this.holders.some((other) => other !== vm && this.isLinked(vm, other));
  }

  drops(from: Vm, to: Vm): boolean {
    const loss = this.lossOf(from, to);
    return loss > 0 && this.random.chance(loss);
  }

  connects(from: Vm, to: Vm, port: number): boolean {
    return (
      this.isLinked(from, to) &&
      !from.resets(to, port) &&
      !to.resets(from, port) &&
      !to.rules?.local.includes(port)
    );
  }

  lossOf(from: Vm, to: Vm): number {
    return this.losses.get(from)?.get(to) ?? 0;
  }

  // Faults.

  /** In one direction. */
  lose(from: Vm, to: Vm, loss: number): void {
    if (from !== to) this.losses.set(from, (this.losses.get(from) ?? new Map<Vm, number>()).set(to, loss));
  }

  cut(vm: Vm, others = this.vms, loss = 1): void {
    for (const other of others)
      for (const [a, b] of [
        [vm, other],
        [other, vm],
      ])
        this.lose(a!, b!, loss);
  }

  heal(vm: Vm, others = this.vms): void {
    this.cut(vm, others, 0);
  }

  powerOff(vm: Vm): void {
    [vm.state, vm.daemon, vm.hasVirtualIp] = ["off", undefined, false];
    vm.files.delete("/run/watchdog");
    vm.block(undefined);
  }

  powerOn(vm: Vm): void {
    vm.state = "on";
    for (const service of vm.containers.keys()) vm.run(service);
    this.startDaemon(vm);
  }

  startDaemon(vm: Vm): void {
    vm.streams.length = 0;
    vm.daemon = new Daemon(this, vm);
  }

  async restartDaemon(vm: Vm, downMs = 3_000): Promise<void> {
    void vm.daemon!.stop();
    await this.until("the daemon has stopped", 10_000, () => !vm.daemon);
    await this.run(downMs);
    this.startDaemon(vm);
  }

  put(key: string, record: object | undefined): void {
    void this.etcd.commit([{ key, value: record && JSON.stringify(record) }]);
  }

  // For the daemons.

  trace(vm: Vm | undefined, text: string): void {
    this.log.push(`${(this.clock.nowMs / 1000).toFixed(1)} ${vm?.name ?? "---"}: ${text}`);
  }

  violation(text: string): void {
    this.trace(undefined, `VIOLATION: ${text}`);
    this.violations.push(text);
  }

  alert(vm: Vm, alert: Alert): void {
    this.trace(vm, alertLine(alert));
    this.alerts.push(alertLine(alert));
    const key = [alert.resolves ?? alert.name, ...Object.values(identityOf(alert.fields))].join(" ");
    if (alert.resolves) this.firing.delete(key);
    else if (!ONCE.includes(alert.name)) this.firing.add(key);
  }

  private update(): void {
    this.etcd.update();
    this.milvus.update();
    for (const vm of this.vms) this.checkHealth(vm);
    this.onUpdate();
  }

  private checkHealth(vm: Vm): void {
    for (const { service, phase, health } of vm.containers.values()) {
      const fails = phase === "running" && (vm.frozen.has(service) || vm.slow.has(service));
      if (!fails && health !== "unhealthy") continue;
      const key = `${vm.name} ${service}`;
      const sinceMs = this.failingSinceMs.get(key) ?? this.clock.nowMs;
      this.failingSinceMs.set(key, sinceMs);
      if (!fails) vm.set({ service, phase, health: "healthy" });
      else if (health === "healthy" && this.clock.nowMs - sinceMs >= UNHEALTHY_MS) vm.unhealthy(service);
      if (!fails || health === "starting") this.failingSinceMs.delete(key);
    }
  }
}
