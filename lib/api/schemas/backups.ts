/** The types in ../wire.ts, and the OpenAPI document, are derived from these. */
import { z } from "zod";
import { BACKUP_ENGINES } from "../../cluster/spec";

const isoTime = z.iso.datetime().describe("ISO 8601, UTC");
const window = z
  .object({ from: isoTime, to: isoTime })
  .describe("it has all writes acknowledged before `from`, and none begun after `to`");
const count = z.int().min(0);
const engine = z.enum(BACKUP_ENGINES);
const completeness = {
  checked: z.boolean().optional().describe("against its source"),
  warnings: z.array(z.string()).optional().describe("why it may lack rows"),
};

export const backupList = z
  .object({
    target: z.string(),
    oldVersionBytes: count.optional().describe("deleted and replaced files that a versioned bucket keeps"),
    backups: z.array(
      z.object({
        name: z.string(),
        state: z
          .enum(["complete", "unfinished", "damaged"])
          .describe("`unfinished`: in progress or interrupted; `damaged`: its manifest is unreadable"),
        bytes: count,
        createdAt: isoTime.optional(),
        engine: engine.optional(),
        milvus: z.string().optional(),
        collections: count.optional(),
        rows: count.optional(),
        problem: z.string().optional(),
        ...completeness,
        unencrypted: z.boolean().optional().describe("although the cluster encrypts its backups"),
      }),
    ),
  })
  .meta({ id: "BackupList" });

export const backupReply = z
  .object({
    name: z.string(),
    createdAt: isoTime,
    engine,
    cluster: z.object({ name: z.string(), id: z.string(), milvus: z.string(), generation: z.int() }),
    ...completeness,
    read: window,
    collections: z.array(
      z.object({
        name: z.string(),
        rows: count,
        sourceRows: count.optional().describe("count(*) of the source, with duplicate keys"),
        bytes: count,
        read: window,
      }),
    ),
  })
  .meta({ id: "Backup" });

export const backupFile = z.object({ bytes: count, sha256: z.string() }).meta({ id: "BackupFile" });
