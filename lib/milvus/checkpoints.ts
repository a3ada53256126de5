/**
 * Prefix of Milvus' checkpoints in etcd. For each channel, a binary value says how much of it is in the object store, and where to read on
 * in the queue.
 */
export const MILVUS_CHECKPOINTS = "by-dev/meta/datacoord-meta/channel-cp/";

/** Field of Milvus' MsgPosition (milvus-proto msg.proto): 1 channel_name, 2 msgID, 3 msgGroup, 4 timestamp. */
const MESSAGE_ID = 2;
/** Pulsar's MessageIdData: ledger 0, entry 0, partition 0, batch index 0. Every topic begins there or later. */
const BEGINNING = Buffer.from([0x08, 0, 0x10, 0, 0x18, 0, 0x20, 0]);

const VARINT = 0;
const BYTES = 2;

/**
 * Moves a checkpoint to the beginning of its topic, for a new, empty Pulsar. A Milvus role that starts reads its channel from the checkpoint
 * (GetChannelSeekPosition in milvus-io/milvus, internal/datacoord/handler.go). The new Pulsar numbers its ledgers from 0 again, and treats an
 * old position as the end of the topic. New rows would then be skipped without an error: all of 100 in a test with Milvus 2.3.5 and Pulsar
 * 3.0.0. The timestamp stays, so Milvus ignores messages that are already in the object store.
 */
export function atBeginning(checkpoint: Buffer): Buffer {
  const kept: Buffer[] = [];
  let at = 0;
  while (at < checkpoint.length) {
    const begin = at;
    const tag = varint(checkpoint, at);
    const [field, kind] = [tag.value >>> 3, tag.value & 7];
    if (kind !== VARINT && kind !== BYTES) throw malformed(begin);
    const read = varint(checkpoint, tag.end);
    at = kind === BYTES ? read.end + read.value : read.end;
    if (at > checkpoint.length) throw malformed(begin);
    if (field !== MESSAGE_ID) kept.push(checkpoint.subarray(begin, at));
  }
  return Buffer.concat([...kept, Buffer.from([(MESSAGE_ID << 3) | BYTES, BEGINNING.length]), BEGINNING]);
}

/** Lengths and tags fit into 32 bits. A timestamp doesn't, but only its end matters here. */
function varint(from: Buffer, begin: number): { value: number; end: number } {
  let value = 0;
  for (let end = begin; end < from.length; end += 1) {
    const byte = from[end]!;
    if (end - begin < 5) value += (byte & 0x7f) * 2 ** (7 * (end - begin));
    if (byte < 0x80) return { value, end: end + 1 };
  }
  throw malformed(begin);
}

function malformed(at: number): Error {
  return new Error(
    `can't read a Milvus checkpoint in etcd (byte ${at}): Pulsar can't start empty with this Milvus version`,
  );
}
