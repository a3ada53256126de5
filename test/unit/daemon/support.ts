import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import type { StatusReply } from "../../../lib/api/wire";
import type { FormRequest } from "../../../lib/api/wire";
import { FolderTarget } from "../../../lib/backups/folder";
import { compileSpec } from "../../../lib/cluster/compile";
import type { PeerIdentity } from "../../../lib/cluster/identity";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import type { Adapters } from "../../../lib/daemon/forming/step";
import { ImageOffer } from "../../../lib/daemon/images/offer";
import { RenderedOnDisk } from "../../../lib/daemon/rendered";
import { keys } from "../../../lib/daemon/store/keys";
import { FakeDocker } from "../../../lib/docker/fake";
import { MemoryMembership, MemoryStore } from "../../../lib/etcd/fake";
import type { Milvus } from "../../../lib/milvus/interface";
import type { Drift } from "../../../lib/plan/drift";
import type { HttpAnswer, HttpRequest } from "../../../lib/util/http";
import type { Log } from "../../../lib/util/log";

export { MemoryMembership, MemoryStore } from "../../../lib/etcd/fake";
import { withInlineWorker } from "../../support/inline-worker";

// Long enough for a busy machine. A wait that never ends still fails.
jest.setTimeout(30_000);

/** Fakes of what the daemon works with. They behave like a healthy host unless a test changes them. */

export const SECRETS = {
  minioRootUser: "root-of-minio",
  minioRootPassword: "minio-secret-5b1f",
  milvusRootPassword: "milvus-secret-77aa",
  minioUser: "milvus-of-minio",
  minioPassword: "minio-user-secret-09de",
  pulsarTokenKey: "cHVsc2FyLXRva2VuLWtleS0zYjU0",
  pulsarToken: "pulsar-token-c4e1",
};

export function specOf(
  dataRoot: string,
  change: { sessionTtlSeconds?: number; version?: string } = {},
): ClusterSpec {
  const peers = [1, 2, 3].map((i) => ({ name: `peer-${i}`, address: `198.18.0.1${i}` }));
  const { spec, problems } = compileSpec({
    name: "vectors",
    version: "v2.3.5",
    peers,
    storage: { pools: [{ peers: peers.map((p) => p.name), drivesPerPeer: 4 }] },
    queue: { pulsarSingleton: { host: "peer-2" } },
    dataRoot,
    ...change,
  });
  if (!spec) throw new Error(JSON.stringify(problems));
  return spec;
}

export function identityOf(dataRoot: string, name = "peer-1"): PeerIdentity {
  const address = `198.18.0.1${name.at(-1)}`;
  return { clusterId: "c1", name, address, daemonPort: 19500, dataRoot, tokenSha256: "0".repeat(64) };
}

export function formRequest(dataRoot: string, change: { sessionTtlSeconds?: number } = {}): FormRequest {
  return { spec: specOf(dataRoot, change), secrets: { ...SECRETS } };
}

/** A directory that is deleted after each test. */
export function temporaryDir(): { path: () => string } {
  let dir = "";
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), "milvus-onprem-test-"));
  });
  // A daemon that is closed later may still write to it.
  afterEach(() => rm(dir, { recursive: true, force: true, maxRetries: 5 }));
  return { path: () => dir };
}

/** Keeps what was logged. */
export class MemoryLog {
  readonly lines: string[] = [];
  readonly log: Log = {
    info: (...args: unknown[]) => void this.lines.push(JSON.stringify(args)),
    warn: (...args: unknown[]) => void this.lines.push(JSON.stringify(args)),
    error: (...args: unknown[]) => void this.lines.push(JSON.stringify(args)),
  } as Log;
}

/** The offer of a peer that has no images for others. */
export const NO_IMAGES = new ImageOffer(new FakeDocker("/nowhere").images);

/** One host with Docker, on which compose starts what the spec says. */
export class FakeHost {
  readonly store = new MemoryStore();
  readonly events: string[] = [];
  readonly docker: FakeDocker;
  /** Answers by URL; anything else is 200 "ok". */
  readonly answers = new Map<string, HttpAnswer | Error>();
  /** Requests that were made with `send`, as "METHOD /path?query". */
  readonly sentTo: string[] = [];
  /** What this daemon's GET /status adds to that of a healthy cluster. */
  status: Partial<StatusReply> = {};
  passwords = ["Milvus"];
  /** Term while this peer leads; undefined makes it a follower. */
  term: string | undefined = this.store.put(keys("c1").leader, "peer-1");

  /** What is missing apart from rendered files and containers. */
  lost: Drift[] = [];
  /** Why this VM can't have the virtual IP. */
  obstacle: string | undefined;
  /** Why this VM can't load the firewall. */
  firewallError: string | undefined;
  readonly firewall: Adapters["firewall"] = {
    problem: undefined,
    enforce: async () => false,
    remove: async () => undefined,
    untilEnforced: async () => {
      if (this.firewallError) throw new Error(this.firewallError);
      this.events.push("firewall");
    },
  };
  /** Free space by directory. All others have 1 TiB. */
  readonly freeBytes = new Map<string, number>();

  constructor(readonly dir: string) {
    this.docker = new FakeDocker(join(dir, "rendered"), this.events);
  }

  adapters(spec: ClusterSpec, peer = "peer-1"): Adapters {
    const files = new RenderedOnDisk(peer, join(this.dir, "rendered"), spec.dataRoot);
    const makeDataDir = async (path: string, mode: number, uid: number, gid: number): Promise<void> => {
      this.events.push(`mkdir ${path.slice(spec.dataRoot.length)} ${mode.toString(8)} ${uid}:${gid}`);
    };
    return {
      store: this.store,
      membership: this.membership,
      term: () => this.term,
      obstacleTo: async () => this.obstacle,
      firewall: this.firewall,
      files: Object.assign(files, {
        makeDataDir,
        lost: async () => this.lost,
        space: async (path: string) => {
          const freeBytes = this.freeBytes.get(path) ?? 2 ** 40;
          return { device: path, totalBytes: 2 ** 41, freeBytes };
        },
      }),
      http: { get: (url) => this.answer(url), send: (request: HttpRequest) => this.sent(request) },
      milvus: this.milvus,
      backups: withInlineWorker({
        target: () => new FolderTarget(join(this.dir, "bucket")),
        milvus: () => ({ open: () => this.openMilvus() }),
        tls: () => ({ ca: "ca", cert: "cert", key: "key" }),
      }),
      docker: this.docker,
      imageCopies: { copy: async () => false, coming: () => undefined },
    };
  }

  openMilvus: () => Promise<MilvusClient> = () => Promise.reject(new Error("no Milvus here"));

  private readonly milvus: Milvus = {
    accepts: async (_address, password) => this.passwords.includes(password),
    changeRootPassword: async (_address, _from, to) => {
      this.events.push("password changed");
      this.passwords = [to];
    },
    session: async () => {
      throw new Error("no session here");
    },
  };

  private sent({ method, url }: HttpRequest): Promise<HttpAnswer> {
    const { pathname, search } = new URL(url);
    this.sentTo.push(`${method} ${pathname}${search}`);
    if (pathname === "/minio/admin/v3/info" && !this.answers.has(url)) return this.answerWith("{}");
    return this.answer(url);
  }

  readonly membership = new MemoryMembership();

  private async answerWith(body: string): Promise<HttpAnswer> {
    return { status: 200, body };
  }

  private async answer(url: string): Promise<HttpAnswer> {
    if (new URL(url).pathname === "/status")
      return this.answerWith(JSON.stringify({ health: "ok", peers: [], ...this.status }));
    const found = this.answers.get(url) ?? { status: 200, body: "ok" };
    if (found instanceof Error) throw found;
    return found;
  }
}
