import { EventEmitter, once } from "node:events";
import { openMilvus } from "../../milvus/client";
import { messageOf } from "../../util/wait";
import type { EngineContext } from "../portable/context";
import { Damaged } from "../portable/verify";
import { backupTarget } from "../stores";
import type { FromWorker, Outcome, Start, ToWorker } from "./messages";
import { runOperation } from "./operations";

/** The worker process: runs one operation for its daemon, and exits. */
export function serveWorker(): void {
  if (!process.send) throw new Error("only a daemon can start this command");
  const stop = new AbortController();
  const inbox = new EventEmitter();
  // The next leader resumes the job, so nothing may continue here.
  process.once("disconnect", () => process.exit(1));
  process.on("message", (message: ToWorker) => inbox.emit(message.kind, message));
  inbox.once("abort", () => stop.abort(new Error("stopped by the daemon")));
  inbox.once("start", (start: Start) => {
    void outcomeOf(start, inbox, stop.signal).then((outcome) =>
      process.send!(outcome, () => process.exit(0)),
    );
  });
}

async function outcomeOf(start: Start, inbox: EventEmitter, signal: AbortSignal): Promise<Outcome> {
  const { spec, secrets, address, caPem, operation, options } = start;
  const send = (message: FromWorker): void => void process.send!(message);
  const onCollection = async (value: unknown): Promise<void> => {
    send({ kind: "collection", value });
    await once(inbox, "continue", { signal });
  };
  try {
    const ctx: EngineContext = {
      milvus: { open: (limits) => openMilvus(address, secrets.milvusRootPassword, limits) },
      target: backupTarget(spec, secrets, { caPem }),
      signal,
      log: (text) => send({ kind: "log", text }),
      progress: (part, detail) => send({ kind: "progress", part, detail }),
    };
    return {
      kind: "result",
      value: await runOperation(ctx, operation, { ...options, onCollection } as never),
    };
  } catch (error) {
    const damaged = error instanceof Damaged ? { path: error.path, problem: error.problem } : undefined;
    return { kind: "error", message: messageOf(error), damaged };
  }
}
