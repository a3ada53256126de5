import { Readable } from "node:stream";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { z } from "zod";
import type { FormRequest } from "../../../lib/api/wire";
import { FolderTarget } from "../../../lib/backups/folder";
import type { MilvusAccess } from "../../../lib/backups/portable/context";
import type { BackupStores } from "../../../lib/backups/stores";
import type { BackupTarget } from "../../../lib/backups/target";
import type { ClusterSpec, PeerSpec } from "../../../lib/cluster/spec";
import { listen } from "../../../lib/daemon/api/listen";
import { internalRoutes } from "../../../lib/daemon/api/routes/internal";
import type { DaemonConfig } from "../../../lib/daemon/config";
import type { Adapters } from "../../../lib/daemon/forming/step";
import { OwnCertificates } from "../../../lib/daemon/identity/certificates";
import { SecretsFile } from "../../../lib/daemon/identity/secrets";
import { TokenInForce } from "../../../lib/daemon/identity/token";
import type { JobContext, JobType } from "../../../lib/daemon/jobs/type";
import { jobTypes } from "../../../lib/daemon/jobs/types";
import { ClusterRecords } from "../../../lib/daemon/store/cluster-records";
import { keys } from "../../../lib/daemon/store/keys";
import { PEER_TASKS } from "../../../lib/daemon/tasks/registry";
import { RemoteTasks, TermGate } from "../../../lib/daemon/tasks/remote";
import { type PeerTask, tasksUntil, type TaskContext } from "../../../lib/daemon/tasks/task";
import { Holds } from "../../../lib/daemon/supervisor/containers/holds";
import type { CertifiedKey } from "../../../lib/pki";
import { etcdPeerUrl } from "../../../lib/render";
import { Redactor } from "../../../lib/util/redact";
import { sharedCa, sharedMilvusCert, sharedPeerCert } from "../../support/certificates";
import { freePort } from "../../support/free-port";
import { FakeMilvus } from "../../../lib/milvus/fake";
import {
  FakeHost,
  identityOf,
  MemoryLog,
  MemoryMembership,
  MemoryStore,
  SECRETS,
  specOf,
} from "../../unit/daemon/support";
import { withInlineWorker } from "../../support/inline-worker";

const KEYS = keys("c1");
export const OLD_TOKEN = "0".repeat(64);

/**
 * Peers that run tasks for each other over real TLS on loopback addresses, each with its own directories. etcd and Docker are
 * fakes in memory.
 */
export class Peers {
  readonly store = new MemoryStore();
  /** Has every peer of the spec at first. Newcomers join during a test. */
  readonly membership = new MemoryMembership();
  readonly milvus = new FakeMilvus(SECRETS.milvusRootPassword);
  readonly log = new MemoryLog();
  readonly all: Peer[] = [];
  /** Where a peer stores backups. */
  targetFor: (peer: string, ...asked: Parameters<BackupStores["target"]>) => BackupTarget = () => this.bucket;
  /** The Milvus that peers back up. @default - none */
  milvusAccess: MilvusAccess | undefined;
  /** Only set for clusters that `milvus-onprem init` has formed. */
  caKeyPem: string | undefined;
  /** Names of peers that have left the cluster. */
  readonly left: string[] = [];
  private leader: { name: string; term: string } | undefined;

  private constructor(
    /** Stores the backups, instead of an object store. */
    readonly bucket: FolderTarget,
    readonly spec: ClusterSpec,
    /** Including peers that have not joined yet. */
    readonly everyone: readonly PeerSpec[],
    readonly ca: CertifiedKey,
  ) {
    this.membership.known = spec.peers.map((peer, i) => ({
      id: String(i + 1),
      name: peer.name,
      isLearner: false,
      peerUrls: [etcdPeerUrl(spec, peer)],
    }));
    this.membership.users = new Set(spec.peers.map(({ name }) => name));
  }

  static async start(dir: string, more: readonly PeerTask[] = [], o: PeersOptions = {}): Promise<Peers> {
    const { members = 3, newcomers = 0, ...change } = o;
    const spec = specOf(dir, change);
    const [one] = spec.peers;
    const all = Array.from({ length: members + newcomers }, (_, i): PeerSpec => {
      return { ...one!, name: `peer-${i + 1}`, address: `127.0.0.1${i + 1}` };
    });
    const ports = { ...spec.ports, daemon: await freePort() };
    const bucket = new FolderTarget(join(dir, "bucket"));
    const there = { ...spec, peers: all.slice(0, members), ports };
    const cluster = new Peers(bucket, there, all, await sharedCa("test"));
    for (const peer of all) cluster.all.push(await Peer.prepare(cluster, dir, peer, more));
    await Promise.all(cluster.all.map((peer) => peer.up()));
    return cluster;
  }

  async stop(): Promise<void> {
    await Promise.all(this.all.map((peer) => peer.down()));
  }

  of(name: string): Peer {
    return this.all.find((p) => p.config.identity.name === name)!;
  }

  /** Makes a peer the leader, in a new term. */
  elect(name: string): Peer {
    this.store.kv.delete(KEYS.leader);
    this.leader = { name, term: this.store.put(KEYS.leader, name) };
    return this.of(name);
  }

  termOf(name: string): string | undefined {
    return this.leader?.name === name ? this.leader.term : undefined;
  }
}

interface PeersOptions {
  /** Number of peers in the current spec. @default 3 */
  readonly members?: number;
  /** Number of peers that are ready to join. @default 0 */
  readonly newcomers?: number;
  /** Of Milvus. */
  readonly version?: string;
}

export class Peer {
  readonly host: FakeHost;
  readonly secrets: SecretsFile;
  /** What a newcomer got when it was admitted. */
  admitted: FormRequest | undefined;
  readonly holds = new Holds();
  readonly certificates: OwnCertificates;
  gate = new TermGate();
  readonly lastSeen = (): Record<string, number> => ({});
  readonly heartbeats = { subscribe: () => Readable.from([]) };
  token: TokenInForce;
  records: ClusterRecords;
  tasks: RemoteTasks;
  private close: (() => Promise<void>) | undefined;

  private constructor(
    private readonly cluster: Peers,
    readonly config: DaemonConfig,
    private readonly known: ReadonlyMap<string, PeerTask>,
  ) {
    this.host = new FakeHost(config.configDir);
    this.secrets = new SecretsFile(config.configDir);
    this.certificates = this.newCertificates();
    this.token = this.newToken();
    this.records = this.newRecords();
    this.tasks = this.newTasks();
  }

  static async prepare(
    cluster: Peers,
    dir: string,
    { name, address }: PeerSpec,
    more: readonly PeerTask[],
  ): Promise<Peer> {
    const names = { name, address, days: 1 };
    const { certPem: cert, keyPem: key } = await sharedPeerCert(cluster.ca, names);
    const milvus = await sharedMilvusCert(cluster.ca, names);
    const dataRoot = join(dir, name, "data");
    const configDir = join(dir, name, "etc");
    const runDir = join(dir, name, "run");
    const identity = { ...identityOf(dataRoot, name), address, daemonPort: cluster.spec.ports.daemon };
    await Promise.all([mkdir(dataRoot, { recursive: true }), mkdir(configDir, { recursive: true })]);
    await writeFile(join(configDir, "identity.json"), JSON.stringify(identity), { mode: 0o600 });
    for (const dir of ["tls", "milvus-tls"]) await mkdir(join(configDir, dir));
    await writeFile(join(configDir, "tls", "peer.crt"), cert);
    await writeFile(join(configDir, "milvus-tls", "milvus.crt"), milvus.certPem);
    await writeFile(join(configDir, "milvus-tls", "milvus.key"), milvus.keyPem, { mode: 0o600 });
    await new SecretsFile(configDir).save({ cluster: SECRETS, caKeyPem: cluster.caKeyPem });
    const known = new Map([...PEER_TASKS, ...more.map((task) => [task.name, task] as const)]);
    return new Peer(
      cluster,
      { identity, tls: { ca: cluster.ca.certPem, cert, key }, configDir, runDir },
      known,
    );
  }

  get name(): string {
    return this.config.identity.name;
  }

  get ports(): Adapters {
    const { store, spec, milvus, membership } = this.cluster;
    const term = (): string | undefined => this.cluster.termOf(this.name);
    const own = this.host.adapters(spec, this.name);
    const backups: BackupStores = {
      ...own.backups,
      target: (...asked) => this.cluster.targetFor(this.name, ...asked),
      milvus: (...asked) => this.cluster.milvusAccess ?? own.backups.milvus(...asked),
    };
    return { ...own, backups: withInlineWorker(backups), store, milvus, membership, term };
  }

  /** Starts the daemon. It only knows what its files say. */
  async up(): Promise<void> {
    if (this.close) return;
    this.gate = new TermGate();
    const text = await readFile(join(this.config.configDir, "identity.json"), "utf8");
    Object.assign(this.config, { identity: JSON.parse(text) as DaemonConfig["identity"] });
    this.token = this.newToken();
    this.records = this.newRecords();
    this.tasks = this.newTasks();
    this.token.follow(this.records);
    this.records.start();
    const { tls, identity } = this.config;
    const stop = await listen({
      routes: internalRoutes({
        tasks: this.known,
        dataRoot: identity.dataRoot,
        cluster: () => (this.belongs ? this : undefined),
        admit: async (request) => {
          this.admitted = request;
        },
        records: () => ({}),
      }),
      leadership: { leads: () => false, address: async () => undefined },
      tokenSha256: () => this.token.sha256,
      isMember: async () => true,
      redactor: new Redactor(),
      log: this.cluster.log.log,
      tls,
      addresses: [identity.address],
      port: identity.daemonPort,
      onRenewed: (renew) => this.certificates.onRenewed(renew),
    });
    this.close = async () => {
      await Promise.all([stop(), this.records.stop()]);
    };
  }

  private get belongs(): boolean {
    return this.admitted !== undefined || this.cluster.spec.peers.some(({ name }) => name === this.name);
  }

  /** Restarts the VM. Docker then starts stopped containers, too. */
  async reboot(): Promise<void> {
    await this.down();
    await rm(this.config.runDir, { recursive: true, force: true });
    this.host.docker.containers = this.host.docker.containers.map((c) => ({ ...c, health: "healthy" }));
    await this.up();
  }

  async down(): Promise<void> {
    await this.close?.();
    this.close = undefined;
  }

  taskContext(signal: AbortSignal): TaskContext {
    const { config, ports: adapters, holds, token, certificates } = this;
    const leave = (): void => void this.cluster.left.push(this.name);
    const spec = this.admitted?.spec ?? this.cluster.spec;
    const beforeStop = async (): Promise<void> => undefined;
    return { config, spec, adapters, holds, token, certificates, beforeStop, leave, signal, ...this.keeps };
  }

  private get keeps(): Pick<TaskContext, "secrets" | "stage" | "forget"> {
    const { secrets } = this;
    return {
      secrets: (spec) => secrets.of(spec),
      stage: (given) => secrets.stage(given),
      forget: (of) => secrets.forget(of),
    };
  }

  private newCertificates(): OwnCertificates {
    const { docker } = this.host;
    const onChange = (s: string): void => this.cluster.log.log.info(s);
    return new OwnCertificates({ config: this.config, docker, secrets: this.secrets, onChange });
  }

  private newToken(): TokenInForce {
    return new TokenInForce({ config: this.config, onChange: (s) => this.cluster.log.log.info(s) });
  }

  private newRecords(): ClusterRecords {
    const { store, log } = this.cluster;
    const term = (): string | undefined => this.cluster.termOf(this.name);
    return new ClusterRecords({ store, keys: KEYS, term, log: log.log, pulseMs: 20 });
  }

  private newTasks(): RemoteTasks {
    const { identity, tls } = this.config;
    const term = (): string | undefined => this.cluster.termOf(this.name);
    const context = (signal: AbortSignal): TaskContext => this.taskContext(signal);
    return new RemoteTasks({ identity, tls, spec: () => this.cluster.spec, gate: this.gate, term, context });
  }
}

/** A job that several leaders can work on, with all that they logged and their common result. */
export class TestJob<P> {
  readonly lines: string[] = [];
  result: Record<string, unknown> = {};
  readonly done = new Set<string>();
  /** Called at each safe point. */
  onSafePoint: () => void = () => undefined;
  /** Called when the leader hands over. Tests elect the next one here. */
  onHandOver: () => void = () => undefined;
  private readonly params: P;

  constructor(
    private readonly cluster: Peers,
    private readonly type: JobType<P>,
    params: z.input<JobType<P>["params"]>,
    readonly id = "0mijk2x9a-4f8q1z",
  ) {
    jobTypes([type as unknown as JobType]);
    this.params = type.params.parse(params);
  }

  /** Has a leader run the steps that are not done yet, to the end or up to and including `until`. */
  async run(
    leader: Peer,
    o: { until?: string; signal?: AbortSignal } = {},
  ): Promise<Record<string, unknown>> {
    const ctx = this.context(leader, o.signal);
    for (const step of this.type.steps(this.params, this.cluster.spec)) {
      if (this.done.has(step.name)) continue;
      if (!(await step.isDone?.(ctx))) await step.run(ctx);
      this.done.add(step.name);
      if (step.name === o.until) break;
    }
    return this.result;
  }

  context(leader: Peer, signal = new AbortController().signal): JobContext<P> {
    const current = (): Record<string, unknown> => this.result;
    return {
      jobId: this.id,
      params: this.params,
      spec: this.cluster.spec,
      identity: leader.config.identity,
      secrets: { cluster: SECRETS, caKeyPem: this.cluster.caKeyPem },
      secretsOf: (spec) => leader.secrets.of(spec),
      adapters: leader.ports,
      records: leader.records,
      tasks: tasksUntil(signal, leader.tasks),
      signal,
      handOver: async () => this.onHandOver(),
      get result() {
        return current();
      },
      log: (text, level = "info") => void this.lines.push(`${level}: ${text}`),
      detail: () => undefined,
      progress: () => undefined,
      setResult: async (members) => {
        this.result = { ...this.result, ...(JSON.parse(JSON.stringify(members)) as object) };
      },
      safePoint: () => this.onSafePoint(),
    };
  }
}
