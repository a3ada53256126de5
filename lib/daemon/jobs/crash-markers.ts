import { rm } from "node:fs/promises";
import { join } from "node:path";
import { namesIn, writeAtomic } from "../../util/files";
import type { Log } from "../../util/log";
import { messageOf } from "../../util/wait";
import type { Snapshot } from "../store/records";

/** Bounds the peer record. Job ids sort by time, so the newest crashes are kept. */
const MAX_MARKERS = 64;

/**
 * A file `<job>@<term>` for each job that this daemon is running. One that exists at startup proves that the daemon crashed during that job.
 * A step-down or network partition leaves none, and a reboot empties the run directory, so those don't count against a job.
 */
export class CrashMarkers {
  /** Markers of earlier processes. The peer record publishes them to the next leader. */
  readonly found: Promise<string[]>;
  private readonly dir: string;

  constructor(
    runDir: string,
    private readonly log: Pick<Log, "warn">,
  ) {
    this.dir = join(runDir, "jobs");
    this.found = this.read().catch((error: unknown) => (this.warn(error), []));
  }

  async set(job: string, term: string): Promise<void> {
    await this.found;
    await writeAtomic(join(this.dir, `${job}@${term}`), "", 0o600).catch(this.warn);
  }

  async clear(job: string, term: string): Promise<void> {
    await rm(join(this.dir, `${job}@${term}`), { force: true }).catch(this.warn);
  }

  private async read(): Promise<string[]> {
    const names = (await namesIn(this.dir)).sort();
    for (const name of names.slice(0, -MAX_MARKERS)) await rm(join(this.dir, name), { force: true });
    return names.slice(-MAX_MARKERS);
  }

  /** Jobs must also run on a full disk. */
  private readonly warn = (error: unknown): void =>
    this.log.warn(`can't track job crashes in ${this.dir}: ${messageOf(error)}`);
}

/** One description for each daemon crash during a job. */
export function daemonCrashes({ peers }: Pick<Snapshot, "peers">, job: string): string[] {
  return [...peers.values()].flatMap(({ value: { name, crashedJobs = [] } }) =>
    crashedJobs
      .filter((marker) => marker.startsWith(`${job}@`))
      .map(() => `the daemon on ${name} exited unexpectedly (see docker logs milvus-onprem there)`),
  );
}
