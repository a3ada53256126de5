import { setTimeout as sleep } from "node:timers/promises";
import { createParser, type EventSourceMessage } from "eventsource-parser";
import { DaemonError, type OpenAnswer } from "./transport";
import type { Job, JobLogLine } from "./wire";

interface JobLogSource {
  /** Opens GET /jobs/{id}/log after a line. */
  open(after: number): Promise<OpenAnswer>;
  readonly signal?: AbortSignal;
  /** Tries in a row that may fail. @default 20 */
  readonly tries?: number;
  /** Milliseconds between two. @default 1000 */
  readonly pauseMs?: number;
}

/** A daemon sends at least a comment every 15 s. One of them may be late. */
const SILENCE_MS = 30_000;

/**
 * Each line of a job's log exactly once, as they come, despite lost connections and new leaders. Returns the job when it has ended. Throws the
 * last error if too many tries fail.
 */
export async function* followJobLog(source: JobLogSource, after = 0): AsyncGenerator<JobLogLine, Job> {
  let failures = 0;
  for (;;) {
    try {
      const answer = await source.open(after);
      for await (const { event, data } of events(answer)) {
        failures = 0;
        if (event === "end") return JSON.parse(data) as Job;
        if (event !== "line") continue;
        const line = JSON.parse(data) as JobLogLine;
        after = line.seq;
        yield line;
      }
      throw new Error("the log ended before the job did");
    } catch (error) {
      failures += 1;
      if (isFinal(error) || source.signal?.aborted || failures >= (source.tries ?? 20)) throw error;
    }
    await sleep(source.pauseMs ?? 1_000, undefined, { signal: source.signal });
  }
}

/** Trying again wouldn't help: there is no such job, the token is wrong … */
function isFinal(error: unknown): boolean {
  return error instanceof DaemonError && error.status < 500 && error.status !== 429;
}

/** Events of a stream until it ends. Throws if nothing arrives for a while, not even a comment. */
export async function* events({ body, close }: OpenAnswer) {
  const silence = (): void => void body.destroy(new Error(`no data received for ${SILENCE_MS / 1000} s`));
  let timer = setTimeout(silence, SILENCE_MS);
  body.on("data", () => {
    clearTimeout(timer);
    timer = setTimeout(silence, SILENCE_MS);
  });
  body.pause();
  try {
    yield* serverEvents(body);
  } finally {
    clearTimeout(timer);
    close();
  }
}

async function* serverEvents(body: AsyncIterable<Buffer | string>): AsyncGenerator<EventSourceMessage> {
  const decoder = new TextDecoder();
  const parsed: EventSourceMessage[] = [];
  const parser = createParser({ onEvent: (event) => parsed.push(event) });
  for await (const chunk of body) {
    parser.feed(typeof chunk === "string" ? chunk : decoder.decode(chunk, { stream: true }));
    yield* parsed.splice(0);
  }
}
