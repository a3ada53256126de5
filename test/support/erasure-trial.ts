import { isDeepStrictEqual } from "node:util";
import { say } from "../../lab/progress";
import { hostPort, peerOf } from "../../lib/cluster/host";
import type { MinioSpec } from "../../lib/cluster/pool";
import { MinioAdapter } from "../../lib/minio/adapter";
import { MinioClient, type MinioCredentials, type MinioRequest, problemIn } from "../../lib/minio/client";
import type { Http } from "../../lib/util/http";
import { messageOf } from "../../lib/util/wait";
import { NO_ANSWER, type Outage, outagesOf, overall, type Seen, WORKS } from "./erasure-layout";
import { eventually } from "./eventually";
import { peerName } from "./minio-fleet";

/** Sizes of a trial's objects in bytes. MinIO keeps small ones in their metadata, and large ones in their own files. */
const SIZES = [100, 2 << 20, 100, 100, 100, 100, 2 << 20, 100];
const WHOLE_MS = 300_000;
/** MinIO notices a paused VM only after two unanswered pings, which are 10 s apart. Earlier results say nothing. */
const UNNOTICED_MS = 25_000;
const WAIT_TIMEOUT_MS = 150_000;
const ANSWER_MS = 12_000;

/** The layout as MinIO reports it: a part of madmin's ErasureBackend (minio/madmin-go v3.0.109 info-commands.go). */
export interface Backend {
  readonly standardSCParity: number;
  readonly totalSets: readonly number[];
  readonly totalDrivesPerSet: readonly number[];
}

/** A running MinIO with one layout, and objects in it. */
export class ErasureTrial {
  readonly seen: Seen[] = [];
  private readonly client: MinioClient;

  constructor(
    readonly spec: MinioSpec,
    private readonly http: Http,
    private readonly root: MinioCredentials,
  ) {
    this.client = new MinioClient(http, spec, root);
  }

  /** Waits until each node sees all drives, and MinIO reports itself as healthy. */
  async whole(): Promise<void> {
    const { accessKey: minioRootUser, secretKey: minioRootPassword } = this.root;
    const secrets = { minioRootUser, minioRootPassword, minioUser: "", minioPassword: "" };
    const minio = new MinioAdapter(this.http, this.spec, secrets);
    const sees = async (via: string): Promise<boolean> => {
      const nodes = await minio.nodes(via, 45_000);
      return nodes.every((node) => node.drivesOnline === node.drives) && (await this.health("cluster", via));
    };
    const all = this.spec.peers.map(({ name }) =>
      eventually(`${name} sees all drives of ${this.spec.name}`, WHOLE_MS, () => sees(name)),
    );
    await Promise.all(all);
  }

  /** Creates the bucket, and the objects that exist before each outage. */
  async fill(): Promise<void> {
    const via = this.via([]);
    await this.client.call(via, { method: "PUT", path: `/${this.spec.storage.bucket}` });
    const written = await this.put("old", via);
    if (written !== WORKS)
      throw new Error(`${this.spec.name}: a write failed although all peers run: ${written}`);
  }

  async backend(): Promise<Backend> {
    const answer = await this.client.call(this.via([]), { method: "GET", path: "/minio/admin/v3/info" });
    return (JSON.parse(answer) as { backend: Backend }).backend;
  }

  meets(down: Outage): boolean {
    return outagesOf(this.spec).some((outage) => isDeepStrictEqual(outage, down));
  }

  /** Checks until the results are as expected, or the time is over. Returns the last ones. */
  async observe(expected: Seen): Promise<void> {
    const since = Date.now();
    let last: Seen | undefined;
    const settled = async (): Promise<boolean> => {
      const noticed = Date.now() - since > UNNOTICED_MS;
      last = await this.look(expected.down);
      return noticed && isDeepStrictEqual(last, expected);
    };
    await eventually(`${this.spec.name} answers`, WAIT_TIMEOUT_MS, settled).catch((error: unknown) => {
      if (!last) throw error;
    });
    this.seen.push(last!);
    say(`${this.spec.name}: ${JSON.stringify(last)}`);
  }

  private async look(down: Outage): Promise<Seen> {
    const via = this.via(down);
    const [healthyForReads, healthyForWrites, reads, writes] = await Promise.all([
      this.health("cluster/read", via),
      this.health("cluster", via),
      this.get("old", via),
      this.put(`new-${Date.now()}`, via),
    ]);
    return { down, healthyForReads, healthyForWrites, reads, writes };
  }

  /** The last peer that isn't paused. */
  private via(down: Outage): string {
    const away = down.map(peerName);
    return this.spec.peers.filter(({ name }) => !away.includes(name)).at(-1)!.name;
  }

  private async health(path: string, via: string): Promise<boolean> {
    const at = hostPort(peerOf(this.spec, via).address, this.spec.ports.minio);
    return (await this.http.get(`https://${at}/minio/health/${path}`, 45_000)).status === 200;
  }

  private get(folder: string, via: string): Promise<string> {
    return this.each(folder, (path, size) =>
      this.ask(via, { method: "GET", path }, (body) => body.length === size),
    );
  }

  private put(folder: string, via: string): Promise<string> {
    return this.each(folder, (path, size) => this.ask(via, { method: "PUT", path, body: "x".repeat(size) }));
  }

  /** The result that all objects have in common, or a list of all results. */
  private async each(folder: string, ask: (path: string, size: number) => Promise<string>): Promise<string> {
    const paths = SIZES.map((size, i) => ask(`/${this.spec.storage.bucket}/${folder}/${i}`, size));
    return overall(this.spec, [...new Set(await Promise.all(paths))].sort().join(", "));
  }

  private async ask(via: string, request: MinioRequest, whole = (_: string) => true): Promise<string> {
    try {
      const { status, body } = await this.client.send(via, { ...request, timeoutMs: ANSWER_MS });
      return status === 200 && whole(body) ? WORKS : problemIn(body).code;
    } catch (error) {
      // MinIO may refuse a large object before it has read everything, and then closes the connection.
      if (/ECONNRESET|EPIPE/.test(messageOf(error))) return this.ask(via, request, whole);
      if (/timed out after/.test(messageOf(error))) return NO_ANSWER;
      throw error;
    }
  }
}
