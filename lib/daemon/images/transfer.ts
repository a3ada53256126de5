import { Transform, pipeline, type Readable } from "node:stream";
import type { Images } from "../../docker/interface";

/** What peers need of Docker to copy images from each other. */
export type ImageArchives = Pick<Images, "bytes" | "save" | "load" | "freeBytes" | "bytesToLoad">;

/** The same stream. Reports how many bytes have passed so far, and its end, also after an error. */
export function counted(
  source: Readable,
  onBytes: (total: number) => void,
  onEnd: () => void = () => undefined,
): Readable {
  let total = 0;
  const counter = new Transform({
    transform: (chunk: Buffer, _, done) => {
      onBytes((total += chunk.length));
      done(null, chunk);
    },
  });
  return pipeline(source, counter, () => onEnd());
}

/** Gives up on a sender that has sent nothing for a while. A slow one may take its time. */
export class Stall {
  last = "";
  private movedAt = performance.now();

  constructor(
    private readonly ms: number,
    /** Name of the sender for errors, such as "the registry". */
    private readonly who: string,
  ) {}

  moved(to: string): void {
    this.last = to;
    this.movedAt = performance.now();
  }

  isOver(): boolean {
    return performance.now() - this.movedAt >= this.ms;
  }

  /** The signal that `work` gets fires when nothing has moved for too long, or when `outer` fires. */
  async watch<T>(outer: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const own = new AbortController();
    const timer = setInterval(() => {
      if (this.isOver()) own.abort(new Error(`${this.who} has sent nothing for ${this.ms / 1000} s`));
    }, 1_000);
    try {
      return await work(AbortSignal.any([outer, own.signal]));
    } finally {
      clearInterval(timer);
    }
  }
}
