import { Readable } from "node:stream";
import type { Job, JobLogLine } from "../../api/wire";
import type { Log } from "../../util/log";
import { Serial } from "../../util/serial";
import { Changed, type Records } from "../store/records";
import { Notifier } from "./notifier";
import { hasEnded, retryTransient, type JobStore } from "./record";

interface JobLogOptions extends JobStore {
  readonly jobId: string;
  readonly log: Log;
  readonly signal: AbortSignal;
  /** @default 5000 */
  readonly maxLines?: number;
}

const MAX_LINES = 5_000;
/** Longer lines are cut. */
const MAX_TEXT = 2_000;
/** etcd takes at most 128 operations in one transaction (--max-txn-ops). */
const BATCH = 100;
const FLUSH_MS = 500;

/** Writes a job's log in batches. Lines that are not written yet are lost if the leader dies. */
export class JobLog {
  private readonly writes = new Serial();
  private readonly maxLines: number;
  private waiting: Omit<JobLogLine, "seq">[] = [];
  private timer: NodeJS.Timeout | undefined;
  /** Number of the last line in etcd; undefined until it was looked up. */
  private last: number | undefined;
  private taken = 0;

  constructor(private readonly options: JobLogOptions) {
    this.maxLines = options.maxLines ?? MAX_LINES;
  }

  append(text: string, level: JobLogLine["level"] = "info"): void {
    const at = new Date().toISOString();
    for (const line of text.split(/\r?\n/)) {
      // Further lines would never be written.
      if (this.taken++ < this.maxLines) this.waiting.push({ at, level, text: cut(line) });
    }
    this.timer ??= setTimeout(() => void this.flush().catch(() => undefined), FLUSH_MS);
  }

  /** Resolves when everything that was appended so far is in etcd. */
  flush(): Promise<void> {
    clearTimeout(this.timer);
    this.timer = undefined;
    return this.writes.run(() => this.writeAll());
  }

  /** Drops the lines that are not written yet. */
  close(): void {
    clearTimeout(this.timer);
    this.waiting = [];
  }

  private async writeAll(): Promise<void> {
    const { log, signal, jobId } = this.options;
    const onProblem = (problem: string): void =>
      log.warn({ job: jobId }, `cannot write the log of job ${jobId}: ${problem}`);
    while (this.waiting.length > 0) await retryTransient(() => this.writeBatch(), { signal, onProblem });
  }

  private async writeBatch(): Promise<void> {
    const before = (this.last ??= await this.lastInEtcd());
    const numbered = this.waiting.slice(0, BATCH).map((line, i) => ({ seq: before + 1 + i, ...line }));
    const batch = this.bounded(numbered);
    if (batch.length > 0) this.last = await this.commit(batch);
    const isFull = batch.length === 0 || this.last >= this.maxLines;
    this.waiting.splice(0, isFull ? this.waiting.length : this.last - before);
  }

  /** Returns the number of the last line in etcd. */
  private async commit(batch: readonly JobLogLine[]): Promise<number> {
    const { records, keys, jobId } = this.options;
    try {
      await records.commit(
        batch.map((line) => ({ key: keys.jobLogLine(jobId, line.seq), value: line, expected: "0" })),
      );
      return batch.at(-1)!.seq;
    } catch (error) {
      if (!(error instanceof Changed)) throw error;
      // Nobody else writes this log in our term, so an earlier try wrote these lines and its answer was lost.
      const found = await records.jobLog(jobId, batch[0]!.seq - 1);
      if (found[0]?.text !== batch[0]!.text || found[0].at !== batch[0]!.at) throw error;
      return found.at(-1)!.seq;
    }
  }

  /** Replaces the last line that fits by a remark that the log stops there. */
  private bounded(lines: readonly JobLogLine[]): JobLogLine[] {
    const text = `the log stops here: it holds at most ${this.maxLines} lines`;
    return lines
      .filter(({ seq }) => seq <= this.maxLines)
      .map((line) => (line.seq === this.maxLines ? { ...line, level: "warn" as const, text } : line));
  }

  private async lastInEtcd(): Promise<number> {
    return (await this.options.records.jobLog(this.options.jobId, 0)).at(-1)?.seq ?? 0;
  }
}

function cut(text: string): string {
  return text.length <= MAX_TEXT ? text : `${text.slice(0, MAX_TEXT)}… (${text.length} characters)`;
}

interface LogStreamOptions {
  readonly records: Records;
  readonly job: Job;
  /** Number of the last line that the reader has. */
  readonly after: number;
  /** Fires when the reader has gone. */
  readonly signal: AbortSignal;
  /** Longest silence, so that proxies keep the connection open. @default 15000 */
  readonly keepAliveMs?: number;
}

/** Streams a job's log as server-sent events: each line, and `end` with the job once it has ended. */
export function jobLogStream(o: LogStreamOptions): Readable {
  return Readable.from(events(o), { objectMode: false });
}

async function* events(o: LogStreamOptions): AsyncGenerator<string> {
  const notifier = new Notifier();
  const lines: JobLogLine[] = [];
  const { records, job, signal, after } = o;
  const stops = [
    records.onChange(notifier.notify),
    await records.followJobLog(job.id, after, (line) => {
      lines.push(line);
      notifier.notify();
    }),
  ];
  signal.addEventListener("abort", notifier.notify, { once: true });
  try {
    // Sends the headers, and tells browsers when to reconnect.
    yield "retry: 1000\n\n";
    yield* follow(o, notifier, lines);
  } finally {
    signal.removeEventListener("abort", notifier.notify);
    for (const stop of stops) stop();
  }
}

async function* follow(o: LogStreamOptions, notifier: Notifier, lines: JobLogLine[]): AsyncGenerator<string> {
  const { records, signal, keepAliveMs = 15_000 } = o;
  let last = o.after;
  let sentMs = performance.now();
  while (!signal.aborted) {
    // A follower's cache may not have the job yet.
    const job = hasEnded(o.job) ? o.job : (records.cached?.jobs.get(o.job.id)?.value ?? o.job);
    // A job ends after its last line is written, so one more read then gives the complete log.
    if (hasEnded(job)) lines.push(...(await records.jobLog(job.id, last)));
    for (const line of lines.splice(0)) {
      if (line.seq <= last) continue;
      last = line.seq;
      sentMs = performance.now();
      yield `id: ${line.seq}\n${event("line", line)}`;
    }
    if (hasEnded(job)) return yield event("end", job);
    await notifier.wait(Math.max(0, sentMs + keepAliveMs - performance.now()));
    if (performance.now() - sentMs < keepAliveMs) continue;
    sentMs = performance.now();
    yield ": still here\n\n";
  }
}

function event(name: string, data: unknown): string {
  return `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;
}
