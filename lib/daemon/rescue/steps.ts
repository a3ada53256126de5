import { z } from "zod";
import { SNAPSHOT_NAME } from "../../backups/etcd-snapshots";

/** Id of a run: `<UTC time>-rescue-<random>`. It is part of the names of the copy and of the old data. */
const run = z.string().regex(/^\d{8}T\d{6}Z-rescue-[0-9a-f]{8}$/);
const file = z.string().regex(SNAPSHOT_NAME);
const sha256 = z.string().regex(/^[0-9a-f]{64}$/);
const bytes = z.number().int().nonnegative();

/** The steps that form etcd again, in this order, and how long a peer may take for each. */
export const RESCUE_STEPS = {
  /** Stop Milvus and etcd. `rejoin`: even if etcd has a majority. */
  freeze: { params: z.strictObject({ run, rejoin: z.boolean() }), deadlineMs: 240_000 },
  /** Write the data as a snapshot. */
  copy: { params: z.strictObject({ run }), deadlineMs: 900_000 },
  /** Copy the snapshot from the peer that has it. */
  fetch: { params: z.strictObject({ run, from: z.string(), file, sha256, bytes }), deadlineMs: 900_000 },
  /** Create the new data next to the old. */
  prepare: {
    params: z.strictObject({
      run,
      file,
      members: z.array(z.string()).min(1),
      bump: z.int().positive().optional(),
    }),
    deadlineMs: 660_000,
  },
  /** Replace the old data with the new, and keep the old. */
  swap: { params: z.strictObject({ run }), deadlineMs: 60_000 },
  /** Start only etcd, so that Woodpecker's log can be compared with it. */
  startEtcd: { params: z.strictObject({ run }), deadlineMs: 180_000 },
  /** Start etcd, and Milvus once it has a majority. */
  start: { params: z.strictObject({ run }), deadlineMs: 180_000 },
  /** Undo `freeze`: start everything again with the old data. */
  thaw: { params: z.strictObject({ run }), deadlineMs: 180_000 },
} as const;

export type RescueStep = keyof typeof RESCUE_STEPS;
export type StepParams<S extends RescueStep> = z.infer<(typeof RESCUE_STEPS)[S]["params"]>;

/** What a peer answers to each step. */
export interface StepAnswers {
  readonly freeze: { readonly revision?: number; readonly problem?: string };
  readonly copy: { readonly file: string; readonly sha256: string; readonly bytes: number };
  readonly fetch: { readonly fetched: boolean };
  readonly prepare: Record<string, never>;
  readonly swap: Record<string, never>;
  readonly startEtcd: Record<string, never>;
  readonly start: Record<string, never>;
  readonly thaw: Record<string, never>;
}

/** Does a step on this peer or another one. Errors name the peer. */
export type StepRunner = <S extends RescueStep>(
  peer: string,
  step: S,
  params: StepParams<S>,
) => Promise<StepAnswers[S]>;

/** Name of the directory with the old data, next to `member`. */
export const asideOf = (runId: string): string => `member.old-${runId}`;
