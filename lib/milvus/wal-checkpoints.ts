import { parse } from "protobufjs";
import type { Store } from "../etcd/interface";

/** Each physical channel has a key PREFIX/CHANNEL/SUFFIX (Milvus internal/metastore/kv/streamingnode/kv_catalog.go). */
const PREFIX = "by-dev/meta/streamingnode-meta/wal/";
const SUFFIX = "/consume-checkpoint";
/** The part of Milvus' WALCheckpoint that names the log (pkg/proto/streaming.proto of 2.6.22, and common.proto of milvus-proto). */
const MESSAGES = `syntax = "proto3";
  message MessageId { int32 wal = 2; }
  message Checkpoint { MessageId position = 1; }`;
const WOODPECKER = 4;

/**
 * Whether each physical channel uses Woodpecker. A streaming node opens the log that the channel's checkpoint names, and rewrites that as
 * the last step of a switch (internal/streamingnode/server/wal/adaptor/opener.go).
 */
export async function channelsOnWoodpecker(store: Pick<Store, "bytes">): Promise<Map<string, boolean>> {
  const type = parse(MESSAGES).root.lookupType("Checkpoint");
  const checkpoints = (await store.bytes(PREFIX)).filter(({ key }) => key.endsWith(SUFFIX));
  return new Map(
    checkpoints.map(({ key, value }) => {
      const { position } = type.toObject(type.decode(value)) as { position?: { wal?: number } };
      return [key.slice(PREFIX.length, -SUFFIX.length), position?.wal === WOODPECKER];
    }),
  );
}
