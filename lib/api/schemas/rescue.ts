/** The types in ../rescue.ts, and the OpenAPI document, are derived from these. */
import { z } from "zod";

const silent = z.array(z.object({ peer: z.string(), error: z.string() })).describe("unreachable peers");
const bytes = z.int().nonnegative();

export const nospaceReply = z
  .object({
    cluster: z.string(),
    raisedBy: z.array(z.string()).describe("members that have raised the alarm NOSPACE"),
    databases: z.array(
      z.object({
        peer: z.string(),
        isLeader: z.boolean(),
        bytes,
        bytesInUse: bytes.describe("after a defragmentation"),
      }),
    ),
    silent,
  })
  .meta({ id: "EtcdSpace" });

export const evidenceReply = z
  .object({
    peer: z.string(),
    etcd: z
      .enum(["serving", "alone", "down", "none"])
      .describe(
        "`serving`: part of a majority; `alone`: it responds, but has no majority; `down`: no response; `none`: not a member",
      ),
    clusterId: z.string().optional(),
    revision: z.int().optional().describe("newest revision in its data"),
    problem: z.string().optional().describe("why its data cannot be read"),
    snapshot: z
      .object({ file: z.string(), sha256: z.string(), bytes, revision: z.int() })
      .optional()
      .describe("the requested one if it is complete here, otherwise the newest complete one"),
    interrupted: z.boolean().optional().describe("an earlier run hasn't started Milvus again"),
  })
  .meta({ id: "EtcdEvidence" });

export const planReply = z
  .object({
    cluster: z.string(),
    peers: z.array(evidenceReply),
    silent,
    source: z
      .object({
        kind: z.enum(["member", "snapshot"]),
        peer: z.string(),
        revision: z.int(),
        file: z.string().optional(),
      })
      .optional(),
    warnings: z.array(z.string()),
    refusal: z.string().optional().describe("why etcd can't be rebuilt, if it can't"),
  })
  .meta({ id: "EtcdReformPlan" });

const name = z.string().min(1).max(128);
const cluster = z.string().min(1).describe("name of the cluster, as a confirmation");
const without = z.array(name).optional().describe("unreachable peers to leave out");
export const from = name.optional().describe("peer or snapshot to use; default: the highest revision");
export const snapshot = name.describe("name of a file in backups/etcd on any peer");
const force = z.boolean().optional().describe("even if there is no alarm");
const rejoin = z.boolean().optional().describe("also include peers that are not part of the majority");

export const nospaceRequest = z.strictObject({ cluster, force });
export const reformRequest = z.strictObject({ cluster, from, rejoin, without });
export const restoreRequest = z.strictObject({ cluster, snapshot, without });
