import { type Log, withoutRepeats } from "../../util/log";
import { messageOf } from "../../util/wait";

/** Ticks are not exactly periodic. Without this slack, a task would often miss the tick at which it is due. */
const SLACK_MS = 100;

interface Task {
  startedMs: number;
  running?: Promise<unknown>;
  readonly warn: (text?: string) => void;
}

/** The supervisor's I/O. Its loop starts tasks but never waits for one, so a slow disk or etcd can't delay failure detection. */
export class Tasks {
  private readonly tasks = new Map<string, Task>();

  constructor(
    private readonly now: () => number,
    private readonly log: Pick<Log, "warn">,
  ) {}

  /** Starts `work` unless it is still running, or was started less than `intervalMs` ago. A repeated error is logged once. */
  run(name: string, intervalMs: number, work: () => Promise<unknown>): void {
    let task = this.tasks.get(name);
    if (!task) {
      task = { startedMs: -Infinity, warn: withoutRepeats((text) => this.log.warn(text)) };
      this.tasks.set(name, task);
    }
    if (task.running || this.now() - task.startedMs < intervalMs - SLACK_MS) return;
    task.startedMs = this.now();
    const end = (failure?: string): void => {
      task.running = undefined;
      task.warn(failure);
    };
    task.running = (async () => work())().then(
      () => end(),
      (error: unknown) => end(`${name} failed, and will be retried: ${messageOf(error)}`),
    );
  }

  /** Waits for the running tasks, or only for the named ones. */
  async settled(names: readonly string[] = [...this.tasks.keys()]): Promise<void> {
    await Promise.all(names.map((name) => this.tasks.get(name)?.running));
  }
}
