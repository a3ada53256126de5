import { Zip, ZipDeflate } from "fflate";
import { version } from "../../package.json";
import { type DaemonClient, DaemonError } from "../api/client";
import type { Job, PeerStatus, StatusReply } from "../api/wire";
import { messageOf } from "../util/wait";
import type { Cluster } from "./cluster";

/** For one component's log. */
const LOG_MS = 300_000;
/** Without a quorum, each job's log would take this long, so the remaining ones are skipped after a failure. */
const JOB_LOG_MS = 3_000;

type Content = AsyncIterable<Uint8Array | string>;

/** What the API says about a cluster, as a ZIP archive. The daemons redact it. What can't be collected is listed in missing.json. */
export class SupportBundle {
  readonly missing: { path: string; reason: string }[] = [];
  private jobLogsFail = false;

  constructor(
    private readonly cluster: Cluster,
    private readonly status: StatusReply,
    private readonly sinceSeconds: number,
  ) {}

  /** Holds one chunk in memory at a time. */
  async *archive(): AsyncGenerator<Uint8Array> {
    const chunks: Uint8Array[] = [];
    const zip = new Zip((error, chunk) => {
      if (error) throw error;
      chunks.push(chunk);
    });
    for await (const [path, content] of this.files()) {
      const file = new ZipDeflate(path, { level: 3 });
      zip.add(file);
      try {
        for await (const chunk of content) {
          file.push(Buffer.from(chunk));
          yield* chunks.splice(0);
        }
      } catch (error) {
        this.missing.push({ path, reason: messageOf(error) });
      }
      file.push(new Uint8Array(), true);
    }
    zip.end();
    yield* chunks;
  }

  private async *files(): AsyncGenerator<[string, Content]> {
    const { status, sinceSeconds } = this;
    const jobs: Job[] = [];
    yield ["about.json", json(async () => ({ version, createdAt: new Date().toISOString(), sinceSeconds }))];
    yield ["status.json", json(async () => status)];
    yield ["spec.json", this.reply((client) => client.spec())];
    yield ["events.json", this.reply((client) => client.events())];
    yield ["jobs.json", json(async () => ({ jobs: await this.listJobs(jobs) }))];
    const since = new Date(Date.now() - sinceSeconds * 1_000).toISOString();
    for (const job of jobs.filter(({ endedAt = since }) => endedAt >= since)) {
      const path = `jobs/${job.id}.log`;
      if (this.jobLogsFail) this.missing.push({ path, reason: "skipped after another job's log failed" });
      else yield [path, this.jobLog(job)];
    }
    for (const peer of status.peers) yield* this.peerFiles(peer);
    yield ["missing.json", json(async () => this.missing)];
  }

  private async listJobs(into: Job[], after?: string): Promise<Job[]> {
    const { jobs, next } = await this.cluster.ask((client) => client.jobs.list({ limit: 500, after }));
    into.push(...jobs);
    return next ? this.listJobs(into, next) : into;
  }

  private *peerFiles({ name, reachable, error, components }: PeerStatus): Generator<[string, Content]> {
    const folder = `peers/${name}/`;
    if (!reachable) return void this.missing.push({ path: folder, reason: `unreachable: ${error}` });
    yield [`${folder}host.json`, this.reply((client) => client.host(name))];
    for (const component of ["daemon", ...components.map((c) => c.name)])
      yield [`${folder}${component}.log`, this.log(name, component)];
  }

  private reply(request: (client: DaemonClient) => Promise<unknown>): Content {
    return json(() => this.cluster.ask(request));
  }

  private async *log(peer: string, component: string): Content {
    const o = { peer, sinceSeconds: this.sinceSeconds, signal: AbortSignal.timeout(LOG_MS) };
    yield* await this.cluster.ask((client) => client.logs(component, o));
  }

  private async *jobLog({ id, endedAt }: Job): Content {
    const signal = AbortSignal.timeout(JOB_LOG_MS);
    let hasLines = false;
    try {
      for await (const { at, level, text } of this.cluster.jobLog(id, { signal, tries: 1 })) {
        hasLines = true;
        yield `${at} ${level} ${text}\n`;
      }
    } catch (error) {
      if (endedAt === undefined && signal.aborted) {
        // The log of a running job has no end.
        if (hasLines) return;
        throw new Error(`no log output within ${JOB_LOG_MS / 1_000} s; the job may be queued`, {
          cause: error,
        });
      }
      this.jobLogsFail = !(error instanceof DaemonError && error.status === 404);
      throw error;
    }
  }
}

async function* json(value: () => Promise<unknown>): Content {
  yield `${JSON.stringify(await value(), null, 2)}\n`;
}
