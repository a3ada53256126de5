import { type Log, withoutRepeats } from "./log";
import { messageOf } from "./wait";

export const TICK_MS = 10_000;

export interface PeriodicTaskOptions {
  /** Milliseconds from the start of one tick to the start of the next. @default - depends on the task */
  readonly tickMs?: number;
  /** Monotonic clock. @default performance.now */
  readonly now?: () => number;
  /** Gets the error of a tick that has thrown. @default - standard error, without the message, which nothing would redact */
  readonly log?: Partial<Pick<Log, "info" | "warn" | "error">>;
}

/** Calls `tick` at regular intervals. One that takes longer delays the next; one that throws is logged, and ends neither the loop nor the process. */
export abstract class PeriodicTask<O extends PeriodicTaskOptions = PeriodicTaskOptions> {
  /** Used if the options don't say. */
  protected readonly tickMs: number = TICK_MS;
  /** Whether the first tick comes at once. */
  protected readonly runsAtStart: boolean = true;
  protected readonly now: () => number;
  private readonly stopping = new AbortController();
  private loop: Promise<void> | undefined;
  private endPause: (() => void) | undefined;
  private isWoken = false;

  constructor(protected readonly options: O) {
    this.now = options.now ?? (() => performance.now());
  }

  abstract tick(): Promise<void>;

  start(): void {
    this.loop ??= this.run();
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    this.endPause?.();
    await this.loop;
  }

  /** Fires when `stop` is called. */
  protected get signal(): AbortSignal {
    return this.stopping.signal;
  }

  /** True once `stop` was called. A tick that is still running should then ignore its results. */
  protected get stopped(): boolean {
    return this.signal.aborted;
  }

  /** Starts the next tick now. */
  wake(): void {
    this.isWoken = true;
    this.endPause?.();
  }

  private pause(ms: number): Promise<void> {
    if (this.stopped || this.isWoken) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, Math.max(0, ms));
      this.endPause = () => (clearTimeout(timer), resolve());
    });
  }

  private failure(error: unknown): string {
    const detail = this.options.log?.warn
      ? messageOf(error)
      : (error as Error | undefined)?.stack?.match(/^ +at .*/m)?.[0].trim();
    return `${this.constructor.name} failed, and will be retried: ${detail}`;
  }

  private async run(): Promise<void> {
    const { tickMs = this.tickMs, log } = this.options;
    const report = withoutRepeats((text) => (log?.warn ? log.warn(text) : process.stderr.write(`${text}\n`)));
    if (!this.runsAtStart) await this.pause(tickMs);
    while (!this.stopped) {
      const next = this.now() + tickMs;
      this.isWoken = false;
      await this.tick().then(
        () => report(),
        (error: unknown) => report(this.failure(error)),
      );
      await this.pause(next - this.now());
    }
  }
}
