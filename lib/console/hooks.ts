import { useEffect, useState } from "preact/hooks";
import { get, lines } from "./api";

const RECONNECT_MS = 2_000;
/** Beyond the polling interval. Status waits 2 s for an unreachable peer. */
const STALE_MS = 4_000;
const MAX_LINES = 5_000;

export interface Resource<T> {
  /** The last successful response, and when it arrived. */
  readonly data?: T;
  readonly atMs?: number;
  /** Of the last request. */
  readonly error?: string;
  readonly intervalMs: number;
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Runs `work` until the component is removed, or `key` changes. */
function useTask(key: string, work: (signal: AbortSignal) => Promise<void>): void {
  useEffect(() => {
    const controller = new AbortController();
    void work(controller.signal);
    return () => controller.abort();
  }, [key]);
}

/** Polls while the tab is visible. A component must not change its `path`. */
export function useResource<T>(path: string, intervalMs: number): Resource<T> {
  const [state, setState] = useState<Resource<T>>({ intervalMs });
  useTask(path, async (signal) => {
    while (!signal.aborted) {
      await get<T>(path, signal, Math.max(intervalMs, 15_000)).then(
        (data) => setState({ data, atMs: Date.now(), intervalMs }),
        ({ message }: Error) => setState((last) => ({ ...last, error: message })),
      );
      await sleep(intervalMs);
      while (document.hidden && !signal.aborted) await sleep(250);
    }
  });
  return state;
}

/** A request to a VM without power only fails at its timeout, so the age counts, too. */
export function useIsStale({ error, atMs = 0, intervalMs }: Resource<unknown>): boolean {
  return useNow() - atMs > intervalMs + Math.max(STALE_MS, intervalMs) || error !== undefined;
}

export interface Stream {
  readonly lines: readonly string[];
  /** Why it isn't connected. */
  readonly error?: string;
}

/** The last lines of a stream. It is read again from its start after a disconnection, unless a line `isLast`. */
export function useStream(path: string, isLast: (line: string) => boolean = () => false): Stream {
  const [state, setState] = useState<Stream>({ lines: [] });
  useTask(path, async (signal) => {
    while (!signal.aborted) {
      let [seen, error]: [string[], string] = [[], "the stream has ended"];
      try {
        for await (const batch of lines(path, signal)) {
          seen = [...seen, ...batch].slice(-MAX_LINES);
          setState({ lines: seen });
        }
      } catch (thrown) {
        error = (thrown as Error).message;
      }
      if (signal.aborted || seen.some(isLast)) return;
      setState((last) => ({ ...last, error }));
      await sleep(RECONNECT_MS);
    }
  });
  return state;
}

export function useNow(): number {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), 1_000);
    return () => clearInterval(timer);
  }, []);
  return Date.now();
}

/** `read()`, again after each such event of the window. */
export function useWindow<T>(event: string, read: () => T): T {
  const [value, setValue] = useState(read);
  useEffect(() => {
    const update = (): void => setValue(read());
    update();
    addEventListener(event, update);
    return () => removeEventListener(event, update);
  }, [event]);
  return value;
}
