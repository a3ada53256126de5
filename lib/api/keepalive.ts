interface KeepaliveOptions {
  /** Milliseconds between two questions. */
  readonly everyMs: number;
  /** Questions in a row that may stay unanswered. */
  readonly misses: number;
  /** Asks the other side for a sign of life. The caller reports each one to `heard`. */
  readonly ask: () => void;
  /** Called once, at most `misses + 1` intervals after the last sign of life. */
  readonly onLost: () => void;
}

/**
 * Notices that the other side of a connection is gone. A VM that loses power or its network closes no connection, so an idle one would look
 * fine forever.
 *
 * It counts unanswered questions, not time. So a process that was paused doesn't mistake its own pause for silence.
 */
export class Keepalive {
  private readonly timer: NodeJS.Timeout;
  private unanswered = 0;

  constructor(private readonly options: KeepaliveOptions) {
    this.timer = setInterval(() => this.tick(), options.everyMs).unref();
  }

  readonly heard = (): void => {
    this.unanswered = 0;
  };

  readonly stop = (): void => clearInterval(this.timer);

  private tick(): void {
    if (this.unanswered < this.options.misses) {
      this.unanswered += 1;
      return this.options.ask();
    }
    this.stop();
    this.options.onLost();
  }
}

const EVERY_MS = 7_500;
const MISSES = 3;
/** For one answer. It is shorter than EVERY_MS, so there is only one question at a time. */
export const SIGN_MS = 7_000;

/**
 * Calls `onLost` once when a daemon has not answered for 30 s. A single slow request proves nothing: pulling images may take an hour, and a
 * quiet component logs nothing for days. Returns a function that stops it.
 */
export function followDaemon(answers: () => Promise<boolean>, onLost: (reason: Error) => void): () => void {
  const keepalive: Keepalive = new Keepalive({
    everyMs: EVERY_MS,
    misses: MISSES,
    ask: () => void answers().then((yes) => yes && keepalive.heard()),
    onLost: () => onLost(new Error(`it has not responded for ${(EVERY_MS * (MISSES + 1)) / 1_000} s`)),
  });
  return keepalive.stop;
}
