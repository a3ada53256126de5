import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { imageOf } from "../../lab/build";
import { DaemonClient } from "../../lib/api/client";
import type { Progress } from "../../lib/api/rescue";
import { SnapshotDir, snapshotName } from "../../lib/backups/etcd-snapshots";
import { listen } from "../../lib/daemon/api/listen";
import { internalRoutes } from "../../lib/daemon/api/routes/internal";
import { rescueRoutes } from "../../lib/daemon/api/routes/rescue";
import { DockerAdapter } from "../../lib/docker/adapter";
import { EtcdAdapter } from "../../lib/etcd/adapter";
import { connectTcp } from "../../lib/api/peers";
import type { Docker } from "../../lib/docker/interface";
import { Redactor } from "../../lib/util/redact";
import { RescueService } from "../../lib/daemon/rescue/service";
import { Serial } from "../../lib/util/serial";
import type { Adapters } from "../../lib/daemon/forming/step";
import type { TaskContext } from "../../lib/daemon/tasks/task";
import { keepRevocationList } from "../../lib/daemon/identity/revoked";
import { TokenInForce } from "../../lib/daemon/identity/token";
import { Holds } from "../../lib/daemon/supervisor/containers/holds";
import { createCa, issuePeerCert, type CertifiedKey } from "../../lib/pki";
import { etcdService } from "../../lib/render/etcd";
import { dataDir } from "../../lib/cluster/disks";
import { CA_CERT, PEER_CERT, PEER_KEY, REVOKED_CERTS } from "../../lib/cluster/paths";
import { etcdPeers, hasEtcd } from "../../lib/cluster/etcd";
import type { ClusterSecrets } from "../../lib/cluster/secrets";
import type { ClusterSpec, S3Storage } from "../../lib/cluster/spec";
import { identityOf, MemoryLog, SECRETS, specOf } from "../unit/daemon/support";
import { ETCD, takeEtcdFromItsImage } from "./etcd-cluster";
import { EtcdProcess } from "./etcd-process";
import { eventually } from "./eventually";
import { freePorts } from "./free-port";

/** Small enough to be filled quickly. */
const QUOTA_BYTES = 16 << 20;

interface Options {
  /** @default 3 */
  readonly peers?: number;
  /** Makes it a cluster with Woodpecker, and with this external object store. */
  readonly woodpecker?: { readonly storage: S3Storage; readonly keys: () => ClusterSecrets["external"] };
}

/** Peers on loopback addresses: daemons with only the rescue, and real etcds with their rendered flags. */
export class RescueCluster {
  readonly log = new MemoryLog();
  readonly peers: RescuePeer[] = [];

  private constructor(
    readonly dir: string,
    readonly ca: CertifiedKey,
    readonly spec: ClusterSpec,
    readonly options: Options,
  ) {}

  static async start(options: Options = {}): Promise<RescueCluster> {
    const dir = await mkdtemp(join(tmpdir(), "milvus-onprem-rescue-"));
    await takeEtcdFromItsImage(dir);
    const [daemon, etcdClient, etcdPeer] = (await freePorts(3)) as [number, number, number];
    const base = specOf(dir);
    const { peers = 3, woodpecker } = options;
    const spec: ClusterSpec = {
      ...base,
      ...(woodpecker && { queue: { kind: "woodpecker" }, storage: woodpecker.storage }),
      peers: Array.from({ length: peers }, (_, i) => ({
        ...base.peers[0]!,
        name: `peer-${i + 1}`,
        address: `127.0.0.1${i + 1}`,
      })),
      ports: { ...base.ports, daemon, etcdClient, etcdPeer },
      images: { ...base.images, etcd: imageOf(ETCD) },
    };
    const cluster = new RescueCluster(dir, await createCa("test"), spec, options);
    const run = oneAtATime(new DockerAdapter());
    for (const { name } of spec.peers) cluster.peers.push(await RescuePeer.prepare(cluster, name, run));
    await Promise.all(cluster.peers.map((peer) => peer.up()));
    await cluster.serves(etcdPeers(spec).map(({ name }) => name));
    return cluster;
  }

  of(name: string): RescuePeer {
    return this.peers.find((p) => p.name === name)!;
  }

  /** Client of etcd through these members. */
  store(...names: string[]): EtcdAdapter {
    const { certPem, keyPem } = this.of("peer-1").papers;
    const members = etcdPeers(this.spec).filter((p) => names.length === 0 || names.includes(p.name));
    return new EtcdAdapter({
      members: members.map((p) => ({
        name: p.name,
        url: `https://${p.address}:${this.spec.ports.etcdClient}`,
      })),
      tls: { ca: this.ca.certPem, cert: certPem, key: keyPem },
      callTimeoutMs: 3_000,
    });
  }

  /** All keys of the test that a member returns if it has a majority. */
  async read(name: string): Promise<Record<string, string>> {
    const store = this.store(name);
    const { entries } = await store.range("/test/").finally(() => store.close());
    return Object.fromEntries(entries.map(({ key, value }) => [key.replace("/test/", ""), value]));
  }

  async write(key: string, value: string, ...through: string[]): Promise<void> {
    const store = this.store(...through);
    await store.commit([{ key: `/test/${key}`, value }]).finally(() => store.close());
  }

  /** Writes a snapshot to the disk of one peer, like those that jobs make. Returns its name. */
  async snapshotOn(name: string, job = "backup"): Promise<string> {
    const file = snapshotName(job, new Date());
    const store = this.store();
    const content = await store.snapshot(new AbortController().signal);
    await new SnapshotDir(this.of(name).config.identity.dataRoot).write(file, content);
    store.close();
    return file;
  }

  /** Waits until each of them answers with a majority. */
  async serves(names: readonly string[]): Promise<void> {
    await eventually(`${names.join(", ")} serve`, 60_000, async () => {
      await Promise.all(names.map((name) => this.read(name)));
      return true;
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.peers.map((peer) => peer.down()));
    await rm(this.dir, { recursive: true, force: true });
  }
}

export class RescuePeer {
  private readonly token: TokenInForce;
  readonly holds = new Holds();
  private readonly spec: ClusterSpec;
  private store: EtcdAdapter | undefined;
  private close: (() => Promise<void>) | undefined;

  private constructor(
    private readonly cluster: RescueCluster,
    readonly name: string,
    readonly papers: CertifiedKey,
    readonly etcd: EtcdProcess,
    /** Runs etcdutl. Replace it to make a step of the rescue fail. */
    public run: Docker["run"],
  ) {
    this.spec = specFor(cluster, name);
    this.token = new TokenInForce({ config: this.config, onChange: () => undefined });
  }

  static async prepare(cluster: RescueCluster, name: string, run: Docker["run"]): Promise<RescuePeer> {
    const spec = specFor(cluster, name);
    const { address } = spec.peers.find((p) => p.name === name)!;
    const papers = await issuePeerCert(cluster.ca, { name, address, days: 1 });
    await mkdir(spec.dataRoot, { recursive: true });
    const files = { [CA_CERT]: cluster.ca.certPem, [PEER_CERT]: papers.certPem, [PEER_KEY]: papers.keyPem };
    for (const [path, pem] of Object.entries(files))
      await writeFile(here(cluster, name, path), pem, { mode: 0o600 });
    await keepRevocationList(here(cluster, name, REVOKED_CERTS));
    return new RescuePeer(
      cluster,
      name,
      papers,
      new EtcdProcess(join(cluster.dir, "etcd"), flags(cluster, name)),
      run,
    );
  }

  get config() {
    const { cluster, name, papers } = this;
    const { dataRoot, ports, peers } = this.spec;
    const { address } = peers.find((p) => p.name === name)!;
    const identity = { ...identityOf(dataRoot, name), address, daemonPort: ports.daemon };
    const tls = { ca: cluster.ca.certPem, cert: papers.certPem, key: papers.keyPem };
    return { identity, tls, configDir: dataRoot, runDir: dataRoot };
  }

  /** The revocation list, which its etcd reads at each handshake. */
  get revocationList(): string {
    return here(this.cluster, this.name, REVOKED_CERTS);
  }

  get etcdDir(): string {
    return dataDir(this.spec, "etcd");
  }

  get client(): DaemonClient {
    const { identity, tls } = this.config;
    const { address, daemonPort } = identity;
    const connect = () => connectTcp(address, daemonPort);
    return new DaemonClient({ caPem: tls.ca, cert: tls.cert, key: tls.key, servername: this.name, connect });
  }

  /** Starts its daemon and its etcd. */
  async up(): Promise<void> {
    const { config, cluster } = this;
    const service = new RescueService({
      log: cluster.log.log,
      redactor: new Redactor(),
      cluster: () => this,
    });
    const internal = internalRoutes({
      tasks: new Map(),
      dataRoot: config.identity.dataRoot,
      cluster: () => undefined,
      admit: async () => undefined,
      records: () => ({}),
    });
    const { address, daemonPort } = config.identity;
    if (hasEtcd(this.spec, this)) await this.etcd.start("etcd");
    this.close ??= await listen({
      routes: [...internal, ...rescueRoutes(service)],
      leadership: { leads: () => false, address: async () => undefined },
      tokenSha256: () => this.token.sha256,
      isMember: async () => true,
      redactor: new Redactor(),
      log: cluster.log.log,
      tls: config.tls,
      addresses: [address],
      port: daemonPort,
    });
  }

  /** Switches off the VM. */
  async down(): Promise<void> {
    await this.etcd.kill();
    await this.close?.();
    this.store?.close();
    this.close = this.store = undefined;
  }

  /** Kills its etcd, and deletes all its data. */
  async wipe(): Promise<void> {
    await this.etcd.kill();
    await rm(this.etcdDir, { recursive: true, force: true });
  }

  inEtcdDir(): Promise<string[]> {
    return readdir(this.etcdDir);
  }

  taskContext(signal: AbortSignal): TaskContext {
    const { config, spec, holds, token } = this;
    const nobody = (): never => {
      throw new Error("a rescue changes no secrets, and removes no peer");
    };
    // A rescue doesn't use other adapters.
    const store = (this.store ??= this.cluster.store());
    const adapters = { docker: { run: this.run, components: this.etcd }, store } as unknown as Adapters;
    const certificates = undefined as unknown as TaskContext["certificates"];
    const secrets: TaskContext["secrets"] = async () => ({
      cluster: { ...SECRETS, external: this.cluster.options.woodpecker?.keys() },
    });
    const asked = { secrets, stage: nobody, forget: nobody, beforeStop: nobody, leave: nobody };
    const own = { token, certificates, ...asked };
    return { config, spec, adapters, holds, ...own, signal };
  }
}

/** The result of a rescue, and its lines of progress. */
export async function finished<R>(told: Promise<Progress<R>>): Promise<{ result: R; said: string[] }> {
  const said: string[] = [];
  const work = await told;
  for (;;) {
    const next = await work.next();
    if (next.done) return { result: next.value, said };
    said.push(next.value);
  }
}

/** Peers of a cluster have the same directories, but these peers are all on one machine. */
function specFor({ spec, dir }: RescueCluster, name: string): ClusterSpec {
  return { ...spec, dataRoot: join(dir, name) };
}

function here({ dir }: RescueCluster, name: string, path: string): string {
  return join(dir, name, path.split("/").at(-1)!);
}

/** The rendered flags, but with paths of this machine, a small quota, and only one address. */
function flags(cluster: RescueCluster, name: string): string[] {
  const spec = specFor(cluster, name);
  const peer = spec.peers.find((p) => p.name === name)!;
  // The tag of the lab's image doesn't have a version.
  const { images } = specOf(cluster.dir);
  const { command, bootstrap } = etcdService({ ...spec, images }, peer);
  const kept = [...command!.slice(1), ...bootstrap!].filter(
    (flag) => !/^--(listen-metrics-urls|quota-backend-bytes|data-dir)=/.test(flag),
  );
  const local = kept
    .map((flag) => flag.replace(`,https://127.0.0.1:${spec.ports.etcdClient}`, ""))
    .map((flag) =>
      [CA_CERT, PEER_CERT, PEER_KEY, REVOKED_CERTS].reduce(
        (f, path) => f.replace(path, here(cluster, name, path)),
        flag,
      ),
    );
  return [...local, `--data-dir=${dataDir(spec, "etcd")}`, `--quota-backend-bytes=${QUOTA_BYTES}`];
}

/** An engine removes leftovers of others with the same image, so the peers share one. */
function oneAtATime(docker: Docker): Docker["run"] {
  const turn = new Serial();
  return (program) => turn.run(() => docker.run(program));
}
