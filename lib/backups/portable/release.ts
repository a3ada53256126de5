import { lineNumber } from "../../cluster/version";

export function isLite(version: string): boolean {
  return version.startsWith("milvus_lite");
}

/**
 * Whether a restore can keep generated primary keys. `allow_insert_auto_id` came with Milvus 2.6.3 (release notes), and was backported to late
 * 2.5 releases. Milvus Lite takes any key, but counts its own from 1, so new rows would overwrite those restored from another Lite.
 */
export function keepsAutoIds(source: string, destination: string): "yes" | "no" | "maybe" {
  const line = lineNumber(destination);
  if (line < 205 || [source, destination].every(isLite)) return "no";
  return line === 205 || /2\.6\.[012]\b/.test(destination) ? "maybe" : "yes";
}
