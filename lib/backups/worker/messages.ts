import type { Finding } from "../portable/context";
import type { Operation, WorkerContext } from "./operations";

/** Sent over the IPC channel, so that no secret is in the process list or the environment. */
export interface Start extends Pick<WorkerContext, "spec" | "secrets" | "address"> {
  readonly kind: "start";
  readonly caPem: string;
  readonly operation: Operation;
  readonly options: object;
}

/** "continue" acknowledges a "collection". */
export type ToWorker = Start | { readonly kind: "continue" | "abort" };

export type Outcome =
  | { readonly kind: "result"; readonly value: unknown }
  | { readonly kind: "error"; readonly message: string; readonly damaged?: Finding };

export type FromWorker =
  | Outcome
  | { readonly kind: "log"; readonly text: string }
  | { readonly kind: "progress"; readonly part: number; readonly detail: string }
  | { readonly kind: "collection"; readonly value: unknown };
