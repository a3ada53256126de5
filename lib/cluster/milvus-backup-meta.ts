import * as z from "zod";
import { slice } from "./go-json";

/** The description that milvus-backup writes of a backup. As in milvus-backup.ts, comments name the source file. */

/** In the backup's folder. It is the last file that is written (internal/storage/mpath/path.go, core/backup/task.go, writeMeta). */
export const META = "meta/full_meta.json";

const id = z.string().default("0");
const log = z.object({ log_id: id, log_size: z.coerce.number().default(0) });
const fieldLogs = z.object({ fieldID: id, binlogs: slice(log) });
const segment = z.object({
  segment_id: id,
  collection_id: id,
  partition_id: id,
  group_id: id,
  num_of_rows: z.coerce.number().default(0),
  size: z.coerce.number().default(0),
  binlogs: slice(fieldLogs),
  deltalogs: slice(fieldLogs),
});
const partition = z.object({
  partition_name: z.string(),
  segment_backups: slice(segment),
});
const collection = z.object({
  db_name: z.string().default("default"),
  collection_name: z.string(),
  load_state: z.string().default(""),
  aliases: slice(z.string()),
  partition_backups: slice(partition),
  l0_segments: slice(segment),
});

/**
 * core/proto/backup.proto, as Go's encoding/json writes it: zero and empty values are left out. Whole numbers are text here, see parseExactly.
 */
const meta = z.object({
  name: z.string(),
  milvus_version: z.string().default(""),
  database_backups: slice(z.object({ db_name: z.string() })),
  collection_backups: slice(collection),
  rbac_meta: z.unknown().optional(),
});

export type BackupMeta = z.infer<typeof meta>;
export type MetaCollection = z.infer<typeof collection>;
type MetaSegment = z.infer<typeof segment>;

/** Throws if the text has another form. */
export function parseMeta(text: string): BackupMeta {
  return meta.parse(parseExactly(text));
}

/** meta.LoadStateLoaded (internal/meta/meta.go). */
export function wasLoaded({ load_state }: MetaCollection): boolean {
  return load_state === "Loaded";
}

export function segmentsOf(c: MetaCollection): MetaSegment[] {
  return [...c.partition_backups.flatMap(({ segment_backups }) => segment_backups), ...c.l0_segments];
}

/** Partition id of a segment that belongs to all partitions. Its path has no group. */
const EVERY_PARTITION = "-1";

/** Objects of a segment in the backup's folder (core/backup/coll_dml_task.go, internal/storage/mpath/path.go). */
export function objectsOfSegment(s: MetaSegment): { path: string; bytes: number }[] {
  const place = [s.collection_id, s.partition_id];
  const grouped = [...place, s.group_id, s.segment_id].join("/");
  const deltas = s.partition_id === EVERY_PARTITION ? [...place, s.segment_id].join("/") : grouped;
  const inserted = s.binlogs.flatMap(({ fieldID, binlogs }) =>
    binlogs.map((b) => ({
      path: `binlogs/insert_log/${grouped}/${fieldID}/${b.log_id}`,
      bytes: b.log_size,
    })),
  );
  const deleted = s.deltalogs.flatMap(({ binlogs }) =>
    binlogs.map((b) => ({ path: `binlogs/delta_log/${deltas}/${b.log_id}`, bytes: b.log_size })),
  );
  return [...inserted, ...deleted];
}

const STRING_OR_NUMBER = /"(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

/** Reads JSON with all whole numbers as text, because Milvus' ids have 18 digits, and JavaScript's numbers are exact only up to 15. */
function parseExactly(text: string): unknown {
  return JSON.parse(text.replace(STRING_OR_NUMBER, (m) => (/^-?\d+$/.test(m) ? `"${m}"` : m)));
}
