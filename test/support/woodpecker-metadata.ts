import { Writer } from "protobufjs";

/** Woodpecker's keys for one log and its segments (zilliztech/woodpecker v0.1.29 meta/constant.go and proto/meta.proto). */
export function logKeys(
  id: number,
  segments: readonly number[],
  prefix = "woodpecker",
): { key: string; value: Buffer }[] {
  const log = `${prefix}/logs/by-dev-rootcoord-dml_${id - 1}`;
  // Both messages start with their id; the second field is a duration or a time.
  const message = (first: number): Buffer =>
    Buffer.from(Writer.create().uint32(8).int64(first).uint32(16).int64(60).finish());
  return [
    { key: log, value: message(id) },
    ...segments.map((number) => ({ key: `${log}/segments/${number}`, value: message(number) })),
  ];
}
