/** Simulated time. Timers are rounded up to a step, so that few turns of the real event loop are needed. */
export class Clock {
  nowMs = 0;
  private readonly timers = new Map<number, (() => void)[]>();

  static readonly STEP_MS = 100;

  after(ms: number, run: () => void): void {
    const at = Math.ceil((this.nowMs + Math.max(ms, 1)) / Clock.STEP_MS) * Clock.STEP_MS;
    const known = this.timers.get(at);
    if (known) known.push(run);
    else this.timers.set(at, [run]);
  }

  /** Runs the timers of the next step, and everything that they resolve. */
  async step(): Promise<void> {
    this.nowMs += Clock.STEP_MS;
    const due = this.timers.get(this.nowMs);
    if (!due) return;
    this.timers.delete(this.nowMs);
    for (const run of due) run();
    await new Promise(setImmediate);
  }
}
