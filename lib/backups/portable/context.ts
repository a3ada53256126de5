import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import type { ClientLimits } from "../../milvus/client";
import type { BackupTarget } from "../target";

/** Opens Milvus clients. */
export interface MilvusAccess {
  /** A connected client; the caller closes it. */
  open(limits?: ClientLimits): Promise<MilvusClient>;
}

export interface EngineContext {
  readonly milvus: MilvusAccess;
  readonly target: BackupTarget;
  readonly signal: AbortSignal;
  /** Adds a line to the job's log. */
  log(text: string): void;
  /** `part`: from 0 to 1. */
  progress(part: number, detail: string): void;
}

/** Something wrong with a backup. */
export interface Finding {
  readonly path: string;
  readonly problem: string;
}
