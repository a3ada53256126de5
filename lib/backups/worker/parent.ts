import { WorkerCrashed } from "../../util/errors";
import { Damaged } from "../portable/verify";
import type { FromWorker, Outcome } from "./messages";
import type { Worker } from "./operations";
import { WorkerProcess, type ProcessOptions } from "./process";

/** How long a stopped worker may clean up in Milvus before it is killed. */
const GRACE_MS = 90_000;

/** Runs each operation in a new process. */
export function processWorker(o: ProcessOptions & { readonly caPem: string }): Worker {
  return async ({ spec, secrets, address, signal, log, progress }, operation, all) => {
    signal.throwIfAborted();
    const { onCollection, ...options } = all as { onCollection?(value: unknown): Promise<void> };
    const worker = new WorkerProcess(o);
    let outcome: Outcome | undefined;
    let stopped: { readonly reason: unknown; readonly kill: NodeJS.Timeout } | undefined;
    let recording: Promise<void> | undefined;
    const stop = (reason: unknown): void => {
      stopped ??= { reason, kill: setTimeout(() => worker.child.kill("SIGKILL"), GRACE_MS) };
      worker.send({ kind: "abort" });
    };
    const onAbort = (): void => stop(signal.reason);
    signal.addEventListener("abort", onAbort);
    worker.child.on("message", (message: FromWorker) => {
      if (message.kind === "log") log(message.text);
      else if (message.kind === "progress") progress(message.part, message.detail);
      else if (message.kind === "collection")
        recording = onCollection!(message.value).then(() => worker.send({ kind: "continue" }), stop);
      else outcome = message;
    });
    worker.send({ kind: "start", spec, secrets, address, caPem: o.caPem, operation, options });
    const reason = await worker.ended;
    await recording;
    signal.removeEventListener("abort", onAbort);
    clearTimeout(stopped?.kill);
    if (stopped) throw stopped.reason;
    if (!outcome) throw new WorkerCrashed(`the ${operation} worker ${reason}`);
    if (outcome.kind === "result") return outcome.value as never;
    throw outcome.damaged
      ? new Damaged(outcome.damaged.path, outcome.damaged.problem)
      : new Error(outcome.message);
  };
}
