import { X509Certificate } from "node:crypto";
import { version } from "../../package.json";
import type { DaemonClient } from "../api/client";
import { peerClient } from "../api/peers";
import type { StagedSecrets } from "../api/wire";
import type { BackupTarget } from "../backups/target";
import { canonicalJson } from "../cluster/canonical";
import { clientAddress } from "../cluster/host";
import type { ClusterSpec, PeerAddress } from "../cluster/spec";
import { etcdMembers } from "../etcd/client";
import { EtcdAdapter } from "../etcd/adapter";
import { openMilvus } from "../milvus/client";
import type { MilvusEndpoint } from "../objects";
import { monotonicMs } from "../util/clock";
import { Conflict } from "../util/errors";
import { HttpClient } from "../util/http";
import type { Log } from "../util/log";
import type { Redactor } from "../util/redact";
import { until } from "../util/wait";
import type { PeriodicTask } from "../util/periodic-task";
import { Alerts } from "./alerts/alerts";
import { Webhook } from "./alerts/webhook";
import { BackupSchedule } from "./backup-schedule";
import type { DaemonConfig } from "./config";
import { MinioDrives } from "./disks/minio-drives";
import { Election } from "./election/election";
import { NewestLeads } from "./election/newest-leads";
import { FirewallReconciler } from "./firewall/reconciler";
import type { Adapters } from "./forming/step";
import type { HostAdapters } from "./host";
import { keySha256 } from "./identity/known-peers";
import { RevokedCertificates } from "./identity/revoked";
import type { SecretsFile } from "./identity/secrets";
import { CrashMarkers } from "./jobs/crash-markers";
import { JobEngine } from "./jobs/engine";
import { JOB_TYPES } from "./jobs/types";
import type { ClusterSources } from "./metrics/collect";
import { ClusterRecords } from "./store/cluster-records";
import { type ClusterKeys, keys } from "./store/keys";
import { RecordKeeper } from "./store/record-keeper";
import type { PauseRecord, Snapshot, StopRecord } from "./store/records";
import { ForgedRecords } from "./store/signature";
import { SignedSince, type SignedSinceMemory } from "./store/signed-since";
import { SignedStore } from "./store/signed-store";
import { Holds } from "./supervisor/containers/holds";
import { Events } from "./supervisor/events";
import { Heartbeats } from "./supervisor/network/heartbeats";
import type { ClusterSnapshot } from "./supervisor/snapshot";
import { Supervision } from "./supervisor/supervision";
import { catchUpWithPulsar } from "./tasks/pulsar";
import { RemoteTasks, TermGate } from "./tasks/remote";
import type { PeerTasks, TaskContext } from "./tasks/task";

/** Time for another daemon to answer. */
const ASK_MS = 3_000;

export interface RuntimeOptions extends Pick<TaskContext, "token" | "certificates" | "leave"> {
  readonly config: DaemonConfig;
  readonly host: HostAdapters;
  readonly secrets: SecretsFile;
  readonly memory: SignedSinceMemory;
  readonly redactor: Redactor;
  readonly log: Log;
}

/** Everything that runs while this peer belongs to a cluster: connections, the election, jobs and watches. */
export class Runtime {
  readonly adapters: Adapters;
  readonly election: Election;
  readonly records: ClusterRecords;
  readonly holds = new Holds();
  readonly events: Events;
  readonly heartbeats: Heartbeats;
  readonly tasks: PeerTasks;
  readonly gate = new TermGate();
  readonly drives: MinioDrives;
  private readonly self: string;
  private readonly keys: ClusterKeys;
  private readonly closing = new AbortController();
  private readonly crashMarkers: CrashMarkers;
  private readonly etcd: EtcdAdapter;
  private readonly signedSince: SignedSince;
  private readonly store: SignedStore;
  /** These always run. */
  private readonly watches: readonly PeriodicTask[];
  /** These run once the cluster is formed. */
  private readonly duties: readonly PeriodicTask[];
  /** Stops listening for renewed certificates. */
  private readonly unfollow: () => void;
  private readonly firewallReconciler: FirewallReconciler;
  private readonly backupSchedule: BackupSchedule;
  /** Both exist once this peer is a member. */
  private supervision: Supervision | undefined;
  private alerts: Alerts | undefined;
  private engine: JobEngine | undefined;

  constructor(
    private readonly options: RuntimeOptions,
    private spec: ClusterSpec,
  ) {
    const { config, host, certificates, token, log } = options;
    const { identity, tls } = config;
    this.self = identity.name;
    this.keys = keys(identity.clusterId);
    this.events = new Events(this.self, options.redactor, log);
    this.heartbeats = new Heartbeats(identity.daemonPort, tls, monotonicMs);
    this.crashMarkers = new CrashMarkers(config.runDir, log);
    this.etcd = new EtcdAdapter({ members: etcdMembers(spec, this.self), tls });
    this.unfollow = certificates.onRenewed(() => this.etcd.reconnect());
    this.signedSince = this.newSignedSince();
    const forged = new ForgedRecords({ node: this.self, alerts: () => this.alerts });
    this.store = new SignedStore(this.etcd, {
      keys: this.keys,
      trust: this.signedSince,
      onForged: (entry) => forged.saw(entry),
    });
    this.election = new Election({
      store: this.store,
      key: this.keys.leader,
      candidate: this.self,
      ttlSeconds: spec.control.leaderTtlSeconds,
      subscribe: (listener) => this.records.onKeyChange(this.keys.leader, listener),
      onChange: (sentence) => log.info(sentence),
    });
    const term = (): string | undefined => this.election.term();
    this.adapters = { ...host, store: this.store, membership: this.etcd, term };
    this.records = new ClusterRecords({ store: this.store, keys: this.keys, term, log });
    const context = (signal: AbortSignal): TaskContext => this.taskContext(signal);
    this.tasks = new RemoteTasks({ identity, tls, spec: () => this.spec, gate: this.gate, term, context });
    this.records.onChange(({ leader }) => this.gate.saw(leader?.term));
    token.follow(this.records);
    this.drives = new MinioDrives({
      self: this.self,
      spec: () => this.spec,
      http: host.pollingHttp,
      leads: this.leads,
      isPaused: this.isPaused,
      events: this.events,
      stopped: () => this.stopped !== undefined,
      unhealed: () => this.records.cached?.unhealed?.value.peers,
      setUnhealed: (peers) => this.records.commit([{ key: this.keys.unhealed, value: { peers } }]),
      log,
    });
    this.firewallReconciler = this.newFirewallReconciler();
    this.watches = [this.signedSince, this.newRevokedCertificates(), this.firewallReconciler];
    this.records.onChange(() => this.firewallReconciler.wake());
    this.backupSchedule = this.newBackupSchedule();
    this.duties = this.newDuties();
    this.records.start();
    for (const watch of this.watches) watch.start();
  }

  readonly leads = (): boolean => this.election.term() !== undefined;

  private readonly isPaused = (): boolean => this.snapshot?.paused !== undefined;

  /** What the daemons have agreed on. Undefined while etcd doesn't answer, because it may have changed since. */
  private readonly known = (): Snapshot | undefined =>
    this.records.trouble ? undefined : this.records.cached;

  private readonly daemonOf = (peer: PeerAddress): DaemonClient => {
    const { identity, tls } = this.options.config;
    return peerClient(peer, identity.daemonPort, tls, ASK_MS);
  };

  private newSignedSince(): SignedSince {
    const { secrets, memory, log } = this.options;
    return new SignedSince({
      self: this.self,
      spec: () => this.spec,
      ask: (peer) => this.daemonOf(peer).records(),
      secrets: async () => (await secrets.load().catch(() => undefined))?.cluster,
      memory,
      leads: this.leads,
      revision: async () => (await this.etcd.range(this.keys.leader)).revision,
      log,
    });
  }

  private newRevokedCertificates(): RevokedCertificates {
    const { config, certificates, log } = this.options;
    const { keys, store, records, leads } = this;
    const instance = (): string | undefined => this.instance;
    return new RevokedCertificates({ config, instance, certificates, keys, store, records, leads, log });
  }

  private newFirewallReconciler(): FirewallReconciler {
    const specs = (): ClusterSpec[] => {
      const { spec, change } = this.records.cached ?? {};
      const recorded = [spec, change].flatMap((record) => record?.value.spec ?? []);
      // The last one decides who is admitted. Until this peer is a member, etcd may have an older spec than its own.
      return this.engine ? [this.spec, ...recorded] : [...recorded, this.spec];
    };
    const { events, isPaused } = this;
    return new FirewallReconciler({
      firewall: this.options.host.firewall,
      specs,
      isPaused,
      events,
      log: this.options.log,
    });
  }

  /** Distinguishes this VM from earlier ones that had the same name and address; see PeerSpec. */
  private get instance(): string | undefined {
    return this.spec.peers.find(({ name }) => name === this.self)?.instance;
  }

  private newBackupSchedule(): BackupSchedule {
    const { records, leads } = this;
    return new BackupSchedule({
      backups: () => records.cached?.spec?.value.spec.backups,
      isSuspended: () => !records.cached?.spec || this.stopped !== undefined || this.isPaused(),
      jobs: () => [...(records.cached?.jobs.values() ?? [])].map(({ value }) => value),
      submit: (request) => this.jobs.submit(request),
      leads,
      log: this.options.log,
    });
  }

  /** Watches that keep the control plane in order, together with the other peers. */
  private newDuties(): readonly PeriodicTask[] {
    const { self, keys, records, known, leads, daemonOf } = this;
    const { token, log } = this.options;
    const peers = (): readonly PeerAddress[] => this.spec.peers;
    return [
      this.backupSchedule,
      new NewestLeads({ self, version, peers, known, daemonOf, log }),
      new RecordKeeper({
        self,
        keys,
        records,
        peers,
        leads,
        announce: () => this.announce(),
        token: () => token.current,
        ask: (peer) => daemonOf(peer).spec(),
        log,
      }),
    ];
  }

  /** True if this started without the cluster's secrets, and so can't read any record. */
  get lacksSecrets(): boolean {
    return this.signedSince.secret === undefined;
  }

  /** Takes part in the election. A peer that is about to join doesn't. */
  campaign(): void {
    this.election.start();
    void this.announce();
  }

  /** Starts the work of a member. Before that, only `Formation` may change containers and drives. */
  async startWork(): Promise<void> {
    this.engine ??= this.newEngine();
    this.engine.start();
    this.firewallReconciler.wake();
    for (const duty of this.duties) duty.start();
    const stored = await this.options.secrets.load().catch(() => undefined);
    if (this.closing.signal.aborted) return;
    if (stored) this.drives.start(stored);
    if (!this.supervision) await this.startSupervision(stored?.alertWebhookUrl);
  }

  /** Uses another spec from now on. */
  async adopt(spec: ClusterSpec): Promise<void> {
    const before = this.spec;
    this.spec = spec;
    this.firewallReconciler.wake();
    if (canonicalJson(connectionsOf(before)) === canonicalJson(connectionsOf(spec))) return;
    this.etcd.setMembers(etcdMembers(spec, this.self));
    await this.refreshDrives();
  }

  private newEngine(): JobEngine {
    const { self, keys, records, adapters, tasks } = this;
    const { config, secrets, redactor, log } = this.options;
    return new JobEngine({
      peer: self,
      keys,
      records,
      term: adapters.term,
      types: JOB_TYPES,
      markers: this.crashMarkers,
      alerts: { raise: (alert) => this.alerts?.raise(alert) },
      environment: async (inForce) => ({
        identity: config.identity,
        secrets: await secrets.of(inForce),
        secretsOf: (spec) => secrets.of(spec),
        adapters,
        tasks,
        handOver: () => this.election.stepDown(),
      }),
      spec: () => this.spec,
      redactor,
      log,
    });
  }

  /** Throws Conflict until the cluster is formed. */
  get jobs(): JobEngine {
    if (!this.engine) throw new Conflict("this peer's cluster is not formed yet");
    return this.engine;
  }

  private async startSupervision(url: string | undefined): Promise<void> {
    const { keys, store, records, holds, events, heartbeats, leads } = this;
    const { redactor, log } = this.options;
    const alerts = (this.alerts = new Alerts({
      cluster: this.spec.name,
      log,
      redactor,
      format: () => this.spec.control.alertFormat,
      onRaise: (alert) => events.recordAlert(alert),
      // Without this peer's certificate, and with public CAs, because the receiver is outside the cluster.
      webhook: url ? new Webhook({ url, http: new HttpClient(), log }) : undefined,
    }));
    this.supervision = new Supervision(this.options, {
      ...{ keys, store, records, holds, events, heartbeats, leads, alerts },
      spec: () => this.spec,
      schedules: this.backupSchedule.states,
      drives: () => {
        const { own } = this.drives;
        // While this peer's MinIO is down, all its drives are offline. There is another alert for that.
        return own && own.uptime > 0 ? own.lost : undefined;
      },
      submit: (request) => this.jobs.submit(request),
      catchUp: (to) => catchUpWithPulsar(to, this.taskContext(this.closing.signal)),
    });
    await this.supervision.start();
    // Reads the records again: problems that were found earlier couldn't be reported yet.
    void records.read().catch(() => undefined);
  }

  /** Milliseconds since each other peer responded; empty before this one is a member. */
  lastSeen(): Record<string, number> {
    return this.supervision?.supervisor.observer.detector.ages ?? {};
  }

  /** Switches automatic actions off or on, as leader. A pause that has begun keeps its time and reason. */
  async setPause(pause: PauseRecord | undefined): Promise<PauseRecord | undefined> {
    const known = (await this.records.read()).paused?.value;
    if (!known !== !pause) await this.records.commit([{ key: this.keys.paused, value: pause }]);
    return pause && (known ?? pause);
  }

  private async refreshDrives(): Promise<void> {
    const stored = await this.options.secrets.load();
    if (stored) await this.drives.restart(stored);
  }

  /** Stores secrets that a change will activate. MinIO's root may have the new password at any moment from then on. */
  async stage(given: StagedSecrets): Promise<void> {
    this.options.redactor.learnCluster(given.cluster);
    await this.options.secrets.stage(given);
    await this.refreshDrives();
  }

  /** Where this cluster's backups are stored. */
  async backups(): Promise<BackupTarget> {
    return this.adapters.backups.target(this.spec, (await this.options.secrets.of(this.spec)).cluster);
  }

  /** Milvus, through this peer's load balancer. */
  async milvus(): Promise<MilvusEndpoint> {
    const { spec } = this;
    const address = clientAddress(spec, this.options.config.identity.address, spec.ports.lb);
    const root = {
      username: "root",
      password: (await this.options.secrets.of(spec)).cluster.milvusRootPassword,
    };
    return {
      version: spec.version,
      open: ({ username, password } = root) => openMilvus(address, password, { username }),
    };
  }

  /** What the supervisor knows; undefined before this peer is a member. */
  get snapshot(): ClusterSnapshot | undefined {
    return this.supervision?.supervisor.snapshot;
  }

  /** Sources of the cluster's metrics. */
  metricSources(): ClusterSources {
    return {
      spec: this.spec,
      store: this.store,
      probeKey: this.keys.leader,
      leads: this.leads(),
      leader: this.leader(),
      snapshot: this.records.cached,
      drives: this.drives.nodes,
      supervisor: this.snapshot,
    };
  }

  /** The context for tasks of this peer. */
  taskContext(signal: AbortSignal): TaskContext {
    const { spec, adapters, holds } = this;
    const { config, secrets, token, certificates, leave } = this.options;
    return {
      config,
      spec,
      adapters,
      holds,
      token,
      certificates,
      leave,
      signal,
      secrets: (wanted) => secrets.of(wanted),
      stage: (given) => this.stage(given),
      forget: (of) => secrets.forget(of),
      beforeStop: async (services) => this.supervision?.beforeStop(services),
    };
  }

  /** Who leads, as far as this peer knows. */
  leader(): Snapshot["leader"] {
    return this.known()?.leader;
  }

  /** Set if somebody has stopped the cluster, as far as this peer knows. */
  get stopped(): StopRecord | undefined {
    return this.records.cached?.stopped?.value;
  }

  /** Resigns, and closes every connection. A peer that `stays` in the cluster keeps the virtual IP for its next daemon. */
  async close(stays: boolean): Promise<void> {
    this.closing.abort();
    this.unfollow();
    this.heartbeats.close();
    const watching = [
      this.supervision?.stop(stays),
      ...[...this.watches, ...this.duties].map((task) => task.stop()),
    ];
    // Stop the jobs first: the next leader must not start them while they still run here.
    await this.engine?.stop();
    await Promise.all([this.election.stop(), this.records.stop(), this.drives.stop(), ...watching]);
    await this.alerts?.stop();
    this.store.close();
  }

  /** Records in etcd which daemon runs here, as soon as etcd accepts it. */
  async announce(): Promise<void> {
    const { identity, tls } = this.options.config;
    const own = {
      name: identity.name,
      address: identity.address,
      daemonVersion: version,
      startedAt: new Date().toISOString(),
      keySha256: keySha256(new X509Certificate(tls.cert)),
      instance: this.instance,
      crashedJobs: await this.crashMarkers.found,
    };
    const written = (): Promise<undefined> => this.records.announce(own).then(() => undefined);
    const wait = { what: "etcd", deadlineMs: Infinity, everyMs: 2_000, signal: this.closing.signal };
    await until(written, wait).catch(() => undefined);
  }
}

/** The part of a spec on which the clients of etcd and MinIO depend. */
function connectionsOf({ peers, ports, storage, secrets }: ClusterSpec): unknown[] {
  return [peers, ports, storage, secrets ?? null];
}
