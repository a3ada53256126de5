import type { Readable } from "node:stream";
import { version } from "../../package.json";
import { peerClient } from "../api/peers";
import type {
  FormProgress,
  FormRequest,
  RepairReply,
  RepairRequest,
  StagedSecrets,
  TeardownRequest,
} from "../api/wire";
import { secretsId } from "../cluster/secrets";
import type { ClusterSpec } from "../cluster/spec";
import { specDigest } from "../util/digest";
import { Conflict } from "../util/errors";
import { HttpClient } from "../util/http";
import type { Log } from "../util/log";
import type { Redactor } from "../util/redact";
import { Serial } from "../util/serial";
import { messageOf } from "../util/wait";
import type { Leadership } from "./api/leadership";
import type { Route } from "./api/route";
import { backupRoutes } from "./api/routes/backups";
import { certificateRoutes } from "./api/routes/certificates";
import { clusterRoutes } from "./api/routes/cluster";
import { consoleRoutes } from "./api/routes/console";
import { imageRoutes } from "./api/routes/images";
import { internalRoutes } from "./api/routes/internal";
import { jobRoutes } from "./api/routes/jobs";
import { joinRoutes } from "./api/routes/join";
import { metricsRoutes } from "./api/routes/metrics";
import { monitoringRoutes } from "./api/routes/monitoring";
import { type PeerActions, peerRoutes } from "./api/routes/peer";
import { rescueRoutes } from "./api/routes/rescue";
import { objectRoutes } from "./api/routes/objects";
import { supervisorRoutes } from "./api/routes/supervisor";
import type { DaemonConfig } from "./config";
import { LimitedAccess } from "./console/access";
import { EXECUTORS } from "./forming";
import { Formation } from "./forming/formation";
import type { HostAdapters } from "./host";
import { OwnCertificates } from "./identity/certificates";
import { hasPlace, KnownPeers, refuseOtherPlace } from "./identity/known-peers";
import { RemovalDetector } from "./identity/removal-detector";
import { Renewal } from "./identity/renewal";
import { SecretsFile, type StoredSecrets } from "./identity/secrets";
import { TokenInForce } from "./identity/token";
import { JOB_TYPES } from "./jobs/types";
import { JoinService } from "./joining/join-service";
import { scrapeComponent } from "./metrics/components";
import { RescueService } from "./rescue/service";
import { Runtime } from "./runtime";
import { StateStore } from "./state";
import type { Snapshot } from "./store/records";
import { REPAIR_MS, repairPeer } from "./tasks/containers";
import { PEER_TASKS } from "./tasks/registry";
import { teardown } from "./teardown";
import { View } from "./view";

/** Time for another daemon to say which spec it uses. */
const ASK_MS = 3_000;

export interface DaemonOptions {
  readonly config: DaemonConfig;
  readonly host: HostAdapters;
  readonly redactor: Redactor;
  readonly log: Log;
}

/** The daemon of one peer. */
export class Daemon implements PeerActions {
  private readonly formation: Formation;
  /** Forming and tearing down change the same things. */
  private readonly changes = new Serial();
  /** Adopts specs in the order in which they arrive. */
  private readonly adoptions = new Serial();
  private runtime: Runtime | undefined;
  private removalDetector: RemovalDetector | undefined;
  private readonly view: View;
  private readonly joining: JoinService;
  private readonly renewal: Renewal;
  /** Which bearer token the API accepts. */
  readonly token: TokenInForce;
  readonly access: LimitedAccess;
  readonly certificates: OwnCertificates;
  /** Whose certificates the API accepts. */
  readonly peers: KnownPeers;

  private constructor(
    private readonly options: DaemonOptions,
    private readonly state: StateStore,
    private readonly secrets: SecretsFile,
  ) {
    const { config, redactor, log } = options;
    const { docker } = options.host;
    const onChange = (sentence: string): void => log.info(sentence);
    this.token = new TokenInForce({ config, onChange });
    const tokenSha256 = (): string => this.token.sha256;
    this.access = new LimitedAccess({ config, secrets, tokenSha256, spec: () => this.state.current.spec });
    this.certificates = new OwnCertificates({ config, docker, secrets, onChange });
    this.peers = new KnownPeers({
      own: () => config.tls.cert,
      state: () => this.state.current,
      records: () => this.runtime?.records,
    });
    this.formation = new Formation({
      identity: config.identity,
      state,
      secrets,
      adapters: (spec) => {
        const runtime = this.join(spec);
        runtime.campaign();
        return runtime.adapters;
      },
      backups: options.host.backups,
      executors: EXECUTORS,
      redactor,
      log,
      onFormed: () => void this.startWork(),
    });
    this.view = new View({
      ...options,
      certificates: this.certificates,
      state: () => this.state.current,
      forming: () => this.formation.progress().state,
      runtime: () => this.runtime,
      waitingFor: () => this.joining.waitingFor(),
    });
    this.renewal = new Renewal({
      certificates: this.certificates,
      log,
      known: () => this.runtime?.records.cached,
      leads: () => this.runtime?.leads() ?? false,
      drift: () => this.view.drift(false),
      submit: (request) => this.member().jobs.submit(request),
    });
    this.joining = new JoinService({
      ...options,
      secrets,
      self: {
        health: async () => this.view.health(),
        form: (request) => this.form(request),
        formProgress: async () => this.formProgress(),
      },
      tokenSha256,
      state: () => this.state.current,
      cluster: () => this.member(),
    });
  }

  /** Continues where the daemon stopped. */
  static async open(o: DaemonOptions): Promise<Daemon> {
    const { identity, configDir } = o.config;
    const daemon = new Daemon(o, await StateStore.open(identity.dataRoot), new SecretsFile(configDir));
    await daemon.renewal.renewRefused();
    daemon.renewal.start();
    await daemon.forgetOtherPlace();
    const { state, spec, admitted } = daemon.state.current;
    o.log.info({ peer: identity.name, state, version }, "daemon starts");
    await daemon.formation.resume();
    if (state === "member" && spec) {
      await daemon.secrets.settle(spec);
      await daemon.token.learn(daemon.join(spec).records);
      // A leader without the cluster's secrets couldn't run any job.
      if (await daemon.secrets.load()) daemon.runtime?.campaign();
      await daemon.startWork();
    }
    if (admitted) daemon.watchForRemoval();
    if (state === "removed") daemon.dismissed();
    await daemon.joining.open();
    return daemon;
  }

  /** If a VM was prepared again as another peer, its data directory may still contain the state of the old one. */
  private async forgetOtherPlace(): Promise<void> {
    const { state, spec = this.state.current.admitted } = this.state.current;
    if (!["member", "unjoined"].includes(state) || !spec || hasPlace(spec, this.options.config.identity))
      return;
    this.options.log.warn("this VM used to be another peer: it starts from scratch");
    await this.state.change({ state: "unjoined" });
  }

  routes(): Route[] {
    const { options: o, certificates, access, view } = this;
    const { config, host } = o;
    const cluster = (): Runtime | undefined => this.runtime;
    return [
      ...clusterRoutes(this.view),
      ...metricsRoutes({
        config,
        certificates,
        status: () => this.view.status(false),
        cluster: () => this.runtime?.metricSources(),
      }),
      ...monitoringRoutes({
        spec: () => view.formed().spec,
        newReadToken: (validSeconds) => access.newReadToken(validSeconds),
        scrape: (component, signal) => this.scrape(component, signal),
        probes: () => this.runtime?.snapshot?.probes ?? [],
        host: (peer) => view.host(peer),
      }),
      ...consoleRoutes({ config, access, leader: () => view.leaderClient() }),
      ...supervisorRoutes({ config, spec: () => this.state.current.spec, cluster: () => this.member() }),
      ...peerRoutes(this),
      ...certificateRoutes(certificates),
      ...imageRoutes(host.imageOffer),
      ...joinRoutes(this.joining),
      ...jobRoutes({ types: JOB_TYPES, cluster: () => this.member() }),
      ...backupRoutes(async () => this.member().backups()),
      ...objectRoutes(async () => this.member().milvus()),
      ...internalRoutes({
        tasks: PEER_TASKS,
        dataRoot: config.identity.dataRoot,
        cluster,
        admit: (request) => this.admit(request),
        records: () => ({ signedSince: this.state.signedSince }),
      }),
      ...rescueRoutes(new RescueService({ ...o, cluster })),
    ];
  }

  /** Whether a VM may join with this token. */
  isJoinToken(token: string): Promise<boolean> {
    return this.joining.isJoinToken(token);
  }

  get leadership(): Leadership {
    return this.view.leadership;
  }

  form(request: FormRequest): Promise<FormProgress> {
    return this.changes.run(() => this.formation.form(request));
  }

  formProgress(): FormProgress {
    return this.formation.progress();
  }

  /** Gets ready to join. Then the leader gives this peer its tasks, and it becomes a member with the spec that names it. */
  admit(request: FormRequest): Promise<void> {
    return this.changes.run(async () => {
      const { identity } = this.options.config;
      const { state } = this.state.current;
      if (state === "member") return;
      if (state === "forming")
        throw new Conflict("this peer is forming a cluster: tear it down before it joins another");
      refuseOtherPlace(request.spec, identity);
      const { spec, secrets: cluster, ...others } = request;
      const stored: StoredSecrets = { of: secretsId(spec), cluster, ...others };
      this.options.redactor.learnCluster(cluster, stored.registryAuth?.password);
      this.options.redactor.learn(stored.alertWebhookUrl, stored.caKeyPem);
      await this.state.change({ state: "unjoined", admitted: spec });
      await this.secrets.save(stored);
      await this.leave();
      // The others must know its key before it is a member, because another VM may have had its place.
      void this.join(spec).announce();
      this.watchForRemoval();
    });
  }

  async stage(given: StagedSecrets): Promise<void> {
    await this.member().stage(given);
  }

  /** Restores a member that has lost files, even if only its identity and certificates are left. */
  repair({ spec, generation, drift, secrets: cluster, ...others }: RepairRequest): Promise<RepairReply> {
    return this.changes.run(async () => {
      refuseOtherPlace(spec, this.options.config.identity);
      const { state } = this.state.current;
      if (state === "forming" || state === "removed")
        throw new Conflict(`this peer is ${state}: only a member can be repaired`);
      if (this.runtime?.stopped)
        throw new Conflict("the cluster is stopped: start it first (milvus-onprem start)");
      this.options.redactor.learnCluster(cluster, others.registryAuth?.password);
      this.options.redactor.learn(others.alertWebhookUrl);
      await this.secrets.restore({ of: secretsId(spec), cluster, ...others });
      const forgotten = { state: "member", spec, specDigest: specDigest(spec), generation } as const;
      // Also write a known state again, because its file may be missing.
      await this.state.change(state === "member" ? this.state.current : forgotten);
      if (this.runtime?.lacksSecrets) await this.leave(true);
      const runtime = this.join(spec);
      runtime.campaign();
      await this.startWork();
      const known = this.state.current.spec ?? spec;
      return repairPeer.run(
        { spec: known, drift: [...drift] },
        runtime.taskContext(AbortSignal.timeout(REPAIR_MS)),
      );
    });
  }

  async teardown(request: TeardownRequest): Promise<void> {
    const { docker, files, firewall } = this.options.host;
    const { formation, state, secrets } = this;
    // Not in the queue of changes, because the bootstrap may be waiting there for this peer to form the cluster.
    await this.joining.close();
    return this.changes.run(async () => {
      const { compose } = docker;
      await teardown(
        { formation, state, secrets, compose, files, firewall, leave: () => this.leave() },
        request,
      );
      this.options.log.info({ deleteData: request.deleteData }, "torn down");
    });
  }

  /** Resigns. Containers keep running. */
  async close(): Promise<void> {
    await Promise.all([this.joining.stop(), this.formation.stop(), this.renewal.stop()]);
    await this.leave(true);
  }

  private join(spec: ClusterSpec): Runtime {
    if (this.runtime) return this.runtime;
    const { options: o, secrets, token, certificates, state: memory } = this;
    const leave = (): void => this.dismissed();
    this.runtime = new Runtime({ ...o, secrets, token, certificates, memory, leave }, spec);
    this.runtime.records.onChange((snapshot) => void this.adoptions.run(() => this.adopt(snapshot)));
    return this.runtime;
  }

  /** Leaves the cluster for good. First, the request that asked for it gets its answer, because leaving closes its connection. */
  private dismissed(): void {
    const work = async (): Promise<void> => {
      const { docker, files, firewall } = this.options.host;
      const { state, admitted } = this.state.current;
      // If the VM dies now, its daemon continues here after the next start.
      if (state === "member") await this.state.change({ state: "removed" });
      await this.leave();
      await docker.compose.down();
      await firewall.remove();
      await files.removeRendered();
      await this.secrets.remove();
      if (admitted) await this.state.change({ state: "unjoined" });
      else await this.secrets.forgetCaKey();
      this.options.log.info("this peer no longer belongs to the cluster; its data is kept");
    };
    const onError = (error: unknown): void => this.options.log.error(`leaving: ${messageOf(error)}`);
    setImmediate(() => void this.changes.run(work).catch(onError));
  }

  /** Uses the spec that the daemons have agreed on, as soon as this peer learns about it. */
  private async adopt({ spec: found }: Snapshot): Promise<void> {
    const { state, specDigest } = this.state.current;
    if (state === "forming" || !found || found.value.digest === specDigest) return;
    const { spec, digest, generation } = found.value;
    if (!hasPlace(spec, this.options.config.identity)) return;
    try {
      await this.state.change({ state: "member", spec, specDigest: digest, generation });
      await this.secrets.settle(spec);
      await this.runtime?.adopt(spec);
      this.options.log.info(
        { generation },
        `generation ${generation} of the cluster's spec is the current one`,
      );
      if (state === "member") return;
      this.runtime?.campaign();
      await this.startWork();
    } catch (error) {
      this.options.log.error(`can't use generation ${generation} of the cluster's spec: ${messageOf(error)}`);
    }
  }

  private async leave(stays = false): Promise<void> {
    await this.removalDetector?.stop();
    this.removalDetector = undefined;
    await this.runtime?.close(stays);
    this.runtime = undefined;
  }

  private async scrape(component: string, signal: AbortSignal): Promise<Readable> {
    const { identity, tls } = this.options.config;
    const { spec } = this.view.formed();
    const stored = await this.secrets.load();
    const secrets = [stored, stored?.next].flatMap((set) => set?.cluster ?? []);
    return scrapeComponent(component, {
      spec,
      self: identity.name,
      http: new HttpClient(tls),
      secrets,
      signal,
    });
  }

  private member(): Runtime {
    if (!this.runtime) throw new Conflict("this peer doesn't belong to a cluster yet");
    return this.runtime;
  }

  private async startWork(): Promise<void> {
    await this.runtime?.startWork();
    this.watchForRemoval();
  }

  private watchForRemoval(): void {
    const { identity, tls } = this.options.config;
    this.removalDetector ??= new RemovalDetector({
      identity,
      own: () => {
        const { spec, generation, admitted } = this.state.current;
        if (spec && generation) return { spec, generation };
        return admitted && { spec: admitted, generation: 0 };
      },
      // Not from a cache, which may be behind: a join is recorded just before its peer is admitted.
      ask: (peer) => peerClient(peer, identity.daemonPort, tls, ASK_MS).spec({ linearizable: true }),
      onRemoved: (generation) => {
        this.options.log.warn(
          { generation },
          `generation ${generation} of the cluster's spec does not include this peer`,
        );
        this.dismissed();
      },
    });
    this.removalDetector.start();
  }
}
