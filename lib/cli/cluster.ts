import type { Duplex } from "node:stream";
import { DaemonError, DaemonUnreachableError, type DaemonClient } from "../api/client";
import { followJobLog } from "../api/job-log";
import type { Job, JobLogLine } from "../api/wire";

export interface Daemon {
  readonly client: DaemonClient;
  /** Opens a TCP connection, to see who is up. */
  readonly connect: () => Promise<Duplex>;
}

export interface ClusterOptions {
  /** How errors and questions name it: "context prod", "this peer". */
  readonly name: string;
  /** Name of the context, if it is one. */
  readonly context?: string;
  /** Certificate of the cluster CA, PEM. */
  readonly caPem: string;
  readonly daemons: readonly Daemon[];
  /** Name of this peer. @default - this is not a peer */
  readonly peer?: string;
  /** On a peer: the only directory of the VM that this container sees. @default - this is not a peer */
  readonly dataRoot?: string;
  /** Other daemons to ask when the token is refused, if there is another token. */
  readonly otherwise?: () => Promise<readonly Daemon[] | undefined>;
}

/** A cluster through whichever of its peers answers. */
export class Cluster {
  private daemons: readonly Daemon[];
  private sorted = false;

  constructor(readonly options: ClusterOptions) {
    this.daemons = options.daemons;
  }

  /**
   * Asks one peer, and the next one if that can't be reached or can't help. So a question may be asked twice: requests that change
   * something must be idempotent. Throws the answer of a peer that refuses, or an error that lists every peer.
   */
  async ask<T>(question: (client: DaemonClient) => Promise<T>): Promise<T> {
    try {
      return await this.askInTurn(question);
    } catch (error) {
      if (!(error instanceof DaemonError) || error.status !== 401) throw error;
      const others = await this.options.otherwise?.();
      if (!others) throw refused(error, this.options);
      this.daemons = others;
      return this.askInTurn(question);
    }
  }

  /** Every line of a job's log once, through whichever peers answer meanwhile; returns the job once it has ended. */
  jobLog(
    id: string,
    o: { after?: number; signal?: AbortSignal; tries?: number } = {},
  ): AsyncGenerator<JobLogLine, Job> {
    const open = (seen: number) => this.ask((client) => client.openJobLog(id, seen, o.signal));
    return followJobLog({ open, signal: o.signal, tries: o.tries }, o.after);
  }

  private async askInTurn<T>(question: (client: DaemonClient) => Promise<T>): Promise<T> {
    await this.sort();
    const problems: Error[] = [];
    for (const daemon of this.daemons) {
      try {
        const answer = await question(daemon.client);
        this.prefer(daemon);
        return answer;
      } catch (error) {
        if (!anotherMayHelp(error)) throw error;
        problems.push(error as Error);
      }
    }
    throw summed(problems, this.options.name);
  }

  /** Once, finds the peer that accepts a connection first, so that nobody waits for one that is down. */
  private async sort(): Promise<void> {
    if (this.sorted || this.daemons.length < 2) return;
    this.sorted = true;
    const up = this.daemons.map(async (daemon) => {
      (await daemon.connect()).destroy();
      return daemon;
    });
    const first = await Promise.any(up).catch(() => undefined);
    if (first) this.prefer(first);
  }

  private prefer(daemon: Daemon): void {
    this.daemons = [daemon, ...this.daemons.filter((d) => d !== daemon)];
  }
}

/** Whether the peer is down, or cut off from the others. */
function anotherMayHelp(error: unknown): boolean {
  return error instanceof DaemonUnreachableError || (error instanceof DaemonError && error.status === 503);
}

/** The answer of one peer explains more than the errors of unreachable ones. */
function summed(problems: readonly Error[], name: string): Error {
  const said = problems.find((p) => p instanceof DaemonError);
  if (said) return said;
  const [only] = problems;
  if (problems.length === 1) return only!;
  return new DaemonUnreachableError(
    name,
    `no peer is reachable:\n  ${problems.map((p) => p.message).join("\n  ")}`,
    { cause: only },
  );
}

function refused(error: DaemonError, { context }: ClusterOptions): Error {
  if (context === undefined) return error;
  const fix = `the token of context ${context} is no longer valid: add the context again with the current one`;
  return new DaemonError(error.peer, error.status, { ...error.problem, detail: fix });
}
