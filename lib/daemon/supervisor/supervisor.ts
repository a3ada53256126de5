import { z } from "zod";
import { peerOf } from "../../cluster/host";
import { pulsarFailover, pulsarHost } from "../../cluster/queue";
import { roleOf, rolesIn } from "../../cluster/roles";
import type { ClusterSpec } from "../../cluster/spec";
import { listensOnVirtualIp, virtualAddress } from "../../cluster/virtual-ip";
import type { Component } from "../../docker/interface";
import type { Store } from "../../etcd/interface";
import { activeCoordinators, MILVUS_SESSIONS, rolesAt, type Sessions } from "../../milvus/sessions";
import { PeriodicTask } from "../../util/periodic-task";
import { messageOf, within } from "../../util/wait";
import { type AlertSink, firingAlert } from "../alerts/alert";
import { conditionsOf, resolutionDetails } from "../alerts/rules";
import { AlertTracker } from "../alerts/tracker";
import { actionEvent, alertEvent } from "../../api/schemas/replies";
import { Election, type ElectionOptions } from "../election/election";
import type { ClusterRecords } from "../store/cluster-records";
import type { ClusterKeys } from "../store/keys";
import { pauseRecord, type PauseRecord } from "../store/records";
import { missingDependencies } from "./containers/dependencies";
import { LIMITS } from "./containers/limits";
import { withSessions } from "./containers/sessions";
import { Watchdog, type WatchdogOptions, type WatchdogState } from "./containers/watchdog";
import type { Events } from "./events";
import type { Blocked } from "./network/barrier";
import { Isolation, listenPorts, peerOutOfService } from "./network/isolation";
import { endLeases, leasesAt } from "./network/leases";
import { Observer, type ObserverOptions } from "./observer";
import { PulsarFailover, type PulsarFailoverOptions } from "./pulsar-failover";
import { type Campaign, PulsarLease } from "./pulsar-lease";
import type { ClusterSnapshot } from "./snapshot";
import { StaleLocks, type StaleLocksOptions } from "./stale-locks";
import type { Persisted } from "./state-file";
import { Tasks } from "./tasks";
import { Holder, type HolderOptions } from "./virtual-ip/holder";

export const TICK_MS = 500;
/** How often the watchdog checks after a disturbance, which may have cost a coordinator its session. */
const UNSETTLED_MS = 2_000;
const SESSIONS_TIMEOUT_MS = 1_500;

/** What outlasts a reboot. The pause is here too, because maintenance may have stopped etcd. */
export type SupervisorState = z.infer<typeof supervisorState>;
export const supervisorState = z.object({
  alerts: z.array(firingAlert).readonly(),
  events: z.array(actionEvent).readonly(),
  alertEvents: z.array(alertEvent).readonly().optional(),
  paused: pauseRecord.optional(),
});

export interface SupervisorOptions
  extends
    ObserverOptions,
    Pick<StaleLocksOptions, "releaseLocks">,
    Pick<WatchdogOptions, "holds" | "log">,
    Pick<PulsarFailoverOptions, "submit" | "catchUp">,
    Pick<ElectionOptions, "sleep"> {
  readonly keys: ClusterKeys;
  readonly store: Store;
  readonly records: Pick<ClusterRecords, "cached" | "trouble" | "read" | "onKeyChange">;
  readonly components: WatchdogOptions["components"];
  readonly block: (blocked: Blocked) => Promise<void>;
  readonly address: (spec: ClusterSpec) => HolderOptions["address"];
  readonly state: Persisted<SupervisorState>;
  readonly watchdogState: Persisted<WatchdogState>;
  readonly alerts: AlertSink;
  readonly events: Events;
}

/** One loop: observe, decide, act. It reads the current spec at each tick, so a change of the cluster loses no state. */
export class Supervisor extends PeriodicTask<SupervisorOptions> {
  protected override readonly tickMs = TICK_MS;
  /** Of the last tick. */
  snapshot: ClusterSnapshot | undefined;
  private readonly tasks = new Tasks(this.now, this.options.log);
  readonly observer = new Observer(this.options, this.tasks);
  private readonly tracker = new AlertTracker(this.options.alerts);
  private readonly isolation = new Isolation({ ...this.options, tasks: this.tasks });
  private readonly staleLocks = new StaleLocks(this.options, this.tasks);
  private readonly read = (): ReturnType<ClusterRecords["read"]> => this.options.records.read();
  private readonly failover = new PulsarFailover({ ...this.options, read: this.read });
  private readonly watchdog = new Watchdog({
    ...this.options,
    node: this.options.self,
    state: this.options.watchdogState,
  });
  private pulsarLease: PulsarLease | undefined;
  private virtualIp: { readonly of: string; readonly holder: Holder } | undefined;
  private saved: SupervisorState | undefined;
  private paused: PauseRecord | undefined;
  /** Milvus' sessions at the watchdog's last pass. */
  private sessions: Sessions = {};
  private isActiveCoordinator = false;
  private proxySessionMs = -Infinity;

  get holdsVirtualIp(): boolean {
    return this.virtualIp?.holder.holds ?? false;
  }

  /** Call it before the first tick. */
  async restore(): Promise<void> {
    const { alerts = [], events = [], alertEvents = [], paused } = (await this.options.state.load()) ?? {};
    this.tracker.restore(alerts, this.now());
    this.options.events.list = [...events, ...this.options.events.list];
    this.options.events.alerts = [...alertEvents, ...this.options.events.alerts];
    this.paused = paused;
  }

  async tick(): Promise<void> {
    const { records, heartbeats } = this.options;
    if (records.cached) this.paused = records.cached.paused?.value;
    const s = (this.snapshot = this.observer.observe({
      paused: this.paused,
      containers: this.watchdog.states,
      virtualIp: this.virtualIp?.holder.report,
      alerts: this.tracker.announced,
      firing: this.tracker.firing,
      isActiveCoordinator: this.isActiveCoordinator,
      proxySessionMs: this.proxySessionMs,
      isBlocked: (peer) => this.isolation.isBlocked(peer),
      restartEtcd: (reason) => this.restartEtcd(reason),
    }));
    const out = peerOutOfService(s);
    heartbeats.publish({ ...s.reports.get(s.self)!, outOfService: out === s.self ? undefined : out });
    this.superviseVirtualIp(s, out);
    this.supervisePulsar(s);
    this.isolation.tick(s, out);
    this.staleLocks.tick(s, out);
    this.superviseContainers(s, out);
    this.tracker.update(conditionsOf(s), s, (name) => resolutionDetails(s, name));
    this.save();
  }

  /** Containers keep running. A peer that `stays` in the cluster also keeps the virtual IP and its state. */
  async close(stays: boolean): Promise<void> {
    const { state, watchdogState, spec, log } = this.options;
    await this.stop();
    this.observer.close();
    const stops = [this.virtualIp?.holder.stop(stays), this.pulsarLease?.stop(), this.isolation.stop(spec())];
    await Promise.all(stops.map((done) => done?.catch((error: unknown) => log.warn(messageOf(error)))));
    await this.tasks.settled(["saving the supervisor's state"]);
    if (stays && this.snapshot) this.save();
    await this.tasks.settled(["saving the supervisor's state", "watchdog"]);
    if (!stays) await Promise.all([state.remove(), watchdogState.remove()]);
  }

  private election(key: string, campaign: Campaign): Election {
    const { store, records, self, sleep } = this.options;
    const subscribe = (listener: () => void): (() => void) => records.onKeyChange(key, listener);
    return new Election({ ...campaign, store, key, candidate: self, subscribe, clock: this.now, sleep });
  }

  private superviseVirtualIp(s: ClusterSnapshot, out: string | undefined): void {
    const { spec } = s;
    const ip = virtualAddress(spec);
    const of = ip && `${spec.virtualIp} ${spec.ports.lb} ${listensOnVirtualIp(spec)}`;
    const { virtualIp: current, tasks } = this;
    if (current && current.of !== of) {
      const isSameAddress = current.of.startsWith(`${spec.virtualIp} `);
      tasks.run("removing the virtual IP", 0, async () => {
        await current.holder.stop(isSameAddress);
        this.virtualIp = undefined;
      });
    } else if (of) {
      const election = (campaign: Campaign): Election => this.election(this.options.keys.virtualIp, campaign);
      const holder =
        current?.holder ??
        new Holder({ ...this.options, ip, address: this.options.address(spec), election, tasks });
      this.virtualIp = current ?? { of, holder };
      holder.tick(s, out);
    }
  }

  private supervisePulsar(s: ClusterSnapshot): void {
    const { tasks, watchdog, failover, read } = this;
    const host = pulsarHost(s.spec);
    const canFailOver = pulsarFailover(s.spec) !== undefined;
    if (canFailOver && host === s.self) {
      const election = (campaign: Campaign): Election => this.election(this.options.keys.pulsar, campaign);
      (this.pulsarLease ??= new PulsarLease({ ...this.options, tasks, election, read, watchdog })).tick(s);
    } else if (this.pulsarLease) {
      void this.pulsarLease.stop();
      this.pulsarLease = undefined;
    }
    if (canFailOver) tasks.run("Pulsar's failover", LIMITS.tickMs, () => failover.failOver(s));
    const hasPulsar = s.containers?.components.some(({ service }) => service === "pulsar");
    if (hasPulsar && host !== s.self && !s.paused)
      tasks.run("replacing the old Pulsar", LIMITS.tickMs, () => failover.catchUp(s.self));
  }

  private superviseContainers(s: ClusterSnapshot, out: string | undefined): void {
    const { tasks, watchdog, observer, signal } = this;
    tasks.run("following Docker's events", 2_000, () => watchdog.docker.listen(signal));
    const hasHung = s.containers?.components.some((c) => !c.isHung && s.hung.includes(c.service)) ?? false;
    const isUrgent = hasHung || watchdog.docker.hasPending;
    const intervalMs = isUrgent ? 0 : observer.isUnsettled ? UNSETTLED_MS : LIMITS.tickMs;
    tasks.run("watchdog", intervalMs, async () => {
      await watchdog.reconcile({
        mode: s.mayAct ? "auto" : "monitor",
        isPaused: s.paused !== undefined,
        roles: rolesIn(s.spec).map(({ name }) => name),
        stopped: s.stopped,
        pressure: s.pressure,
        annotate: (found) => this.annotate(s, found),
        // A hung component is restarted whatever else is missing, so that doesn't wait for timeouts.
        missing: (allHealthy) => missingDependencies(s, allHealthy || hasHung, this.options, out === s.self),
        heldBy: (service) => this.whyLeaveAlone(service),
        // Nothing else ends the sessions of a killed role before they expire.
        onForceRestart: (service) => {
          observer.liveness.forget(service);
          tasks.run(`ending the sessions of ${service}`, 0, () => this.endSessions(s, service));
        },
        onExit: (service, exitCode) => this.afterExit(s, service, exitCode),
      });
    });
  }

  private whyLeaveAlone(service: string): string | undefined {
    if (this.stopped) return "the daemon is stopping";
    if (this.paused) return "automatic actions are paused";
    const isFenced = service === "pulsar" && this.pulsarLease?.holds === false;
    return isFenced ? "is fenced: this peer doesn't hold its lease" : undefined;
  }

  private async annotate({ spec, self, records }: ClusterSnapshot, found: Component[]): Promise<Component[]> {
    const { address } = peerOf(spec, self);
    const { liveness } = this.observer;
    const readMs = this.now();
    // Without etcd nobody can have a session, and a restart would not help.
    const sessions = records && (await this.options.store.list(MILVUS_SESSIONS).catch(() => undefined));
    if (sessions) this.isActiveCoordinator = activeCoordinators(sessions, address).length > 0;
    this.sessions = sessions ?? this.sessions;
    if (sessions && rolesAt(sessions, address).includes("proxy")) this.proxySessionMs = readMs;
    const { hung } = liveness;
    return found.map((component) => ({
      ...(sessions ? withSessions(component, sessions, spec, address) : component),
      isHung: hung.includes(component.service),
      isFrozen: liveness.isFrozen(component.service),
    }));
  }

  /** Docker may have started the next process already, so only sessions from before the exit are ended. */
  private afterExit(s: ClusterSnapshot, service: string, exitCode: number | undefined): void {
    if (!s.mayAct || !s.records || !roleOf(s.spec, service)) return;
    this.tasks.run(`ending the sessions of ${service}`, 0, async () => {
      if ((await this.endSessions(s, service, this.sessions)) > 0)
        this.options.events.record("end-sessions", service, `it has exited with code ${exitCode}`);
    });
  }

  private async endSessions(s: ClusterSnapshot, service: string, known?: Sessions): Promise<number> {
    const { store } = this.options;
    const listed = leasesAt(store, peerOf(s.spec, s.self).address, listenPorts(s.spec, service), known);
    // A later response could list the sessions of the new process.
    const leases = await within(SESSIONS_TIMEOUT_MS, "etcd", listed);
    await endLeases(store, leases);
    return leases.length;
  }

  private async restartEtcd(reason: string): Promise<void> {
    const { holds, log } = this.options;
    if (this.snapshot?.mayAct && !holds.why("etcd")) await this.watchdog.act("etcd", "forceRestart", reason);
    else log.warn(`would restart etcd: ${reason}`);
  }

  private save(): void {
    const { list: events, alerts: alertEvents } = this.options.events;
    const state = { alerts: this.tracker.firing, events, alertEvents, paused: this.paused };
    const names = Object.keys(state) as (keyof SupervisorState)[];
    if (names.every((name) => state[name] === this.saved?.[name])) return;
    this.tasks.run("saving the supervisor's state", 0, async () => {
      await this.options.state.save(state);
      this.saved = state;
    });
  }
}
