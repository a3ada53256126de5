interface CachedOptions {
  /** Milliseconds for which a value is returned without loading it again. @default 1000 */
  readonly freshMs?: number;
  /** Milliseconds for which an older value is returned at once, while the next one is loaded in the background. @default 5000 */
  readonly staleMs?: number;
  /** Milliseconds on a clock that never jumps. @default performance.now */
  readonly now?: () => number;
}

/** Caches a value that is expensive to load and may be some seconds old. Loads it only on demand, and once for all callers. */
export class Cached<T> {
  private last: { readonly value: T; readonly at: number } | undefined;
  private pending: Promise<T> | undefined;
  private epoch = 0;

  constructor(
    private readonly load: () => Promise<T>,
    private readonly options: CachedOptions = {},
  ) {}

  async get(): Promise<T> {
    const age = this.last ? this.now() - this.last.at : Infinity;
    if (this.last && age <= (this.options.freshMs ?? 1_000)) return this.last.value;
    const next = this.refresh();
    if (!this.last || age > (this.options.staleMs ?? 5_000)) return next;
    // If the cached value is too old, the caller gets the error.
    next.catch(() => undefined);
    return this.last.value;
  }

  /** Drops the value, so that the next call loads it again. */
  forget(): void {
    this.epoch += 1;
    this.last = undefined;
    this.pending = undefined;
  }

  private refresh(): Promise<T> {
    return (this.pending ??= this.loadOnce());
  }

  private async loadOnce(): Promise<T> {
    const { epoch } = this;
    // Its age counts from before it was loaded.
    const at = this.now();
    try {
      const value = await this.load();
      if (epoch === this.epoch) this.last = { value, at };
      return value;
    } finally {
      if (epoch === this.epoch) this.pending = undefined;
    }
  }

  private now(): number {
    return (this.options.now ?? (() => performance.now()))();
  }
}
