import { createHmac, timingSafeEqual } from "node:crypto";
import type { KeyedValue } from "../../etcd/interface";
import type { AlertSink } from "../alerts/alert";
import { recordForged } from "../alerts/catalogue";
import type { ClusterKeys } from "./keys";

/**
 * A signature covers a record, its key, and the one write that put it there. etcd counts the writes of each key, and a key that was
 * deleted and created again has another create revision. So an old record that somebody puts back doesn't count.
 */
export type Write = string;

export function writeOf({ createRevision, version }: Pick<KeyedValue, "createRevision" | "version">): Write {
  return `${createRevision}/${version}`;
}

/** The write that creates a key: its revision is not known before. */
export const FIRST: Write = "first";

/** For keys that are written once and that no daemon acts on: an old record may be put back there. */
export const ANY: Write = "any";

/** The last member of a record. Daemons of older releases ignore it. */
const SIGNATURE = /,"signature":"([\w-]{43})"\}$/;

/** Adds the signature to a record: a JSON object with at least one member. */
export function sign(secret: Buffer, key: string, write: Write, record: string): string {
  if (!/^\{.+\}$/s.test(record)) throw new Error(`${key}: only a JSON object can be signed`);
  return `${record.slice(0, -1)},"signature":"${signatureOf(secret, key, write, record)}"}`;
}

interface Signed {
  readonly record: string;
  readonly signature?: string;
}

/** A record and its signature apart. */
function split(value: string): Signed {
  const found = SIGNATURE.exec(value);
  return found ? { record: `${value.slice(0, found.index)}}`, signature: found[1] } : { record: value };
}

function isRight(secret: Buffer, key: string, write: Write, { record, signature }: Signed): boolean {
  if (signature === undefined) return false;
  return timingSafeEqual(Buffer.from(signature), Buffer.from(signatureOf(secret, key, write, record)));
}

function signatureOf(secret: Buffer, key: string, write: Write, record: string): string {
  return createHmac("sha256", secret)
    .update(JSON.stringify([key, write]))
    .update(record)
    .digest("base64url");
}

/** What a peer needs to know to check records. */
export interface RecordTrust {
  /** Resolves once the rest is known. */
  ready(): Promise<void>;
  /** Signs records. Undefined while this peer has lost the cluster's secrets. */
  readonly secret: Buffer | undefined;
  /**
   * Revision of etcd up to which records count without a signature, because daemons of 0.1.0 wrote them. Undefined while such a daemon
   * may still write: then all of them count.
   */
  readonly signedSince: string | undefined;
}

export interface RecordCheckOptions {
  readonly keys: ClusterKeys;
  readonly trust: RecordTrust;
  /** Called whenever a record is read that no daemon has written. */
  readonly onForged: (entry: KeyedValue) => void;
}

/** Decides which entries of etcd the daemons may trust, because Milvus uses the same etcd. */
export class RecordCheck {
  /** Keys that hold the name of a peer, under a lease. A forged one can only make daemons wait. */
  private readonly names: ReadonlySet<string>;

  constructor(private readonly options: RecordCheckOptions) {
    const { leader, pulsar, virtualIp } = options.keys;
    this.names = new Set([leader, pulsar, virtualIp]);
  }

  /** A line of a job's log is written once, and only people read it. Undefined: neither it nor a record. */
  kindOf(key: string): "record" | "line" | undefined {
    if (key.startsWith(this.options.keys.jobLogs)) return "line";
    return key.startsWith(this.options.keys.prefix) && !this.names.has(key) ? "record" : undefined;
  }

  /** The entry without its signature; undefined if it doesn't count. */
  checked(entry: KeyedValue): KeyedValue | undefined {
    const { key, value } = entry;
    const kind = this.kindOf(key);
    if (!kind) return entry;
    const { secret } = this.options.trust;
    const signed = split(value);
    const write = kind === "line" ? ANY : writeOf(entry);
    const plain = { ...entry, value: signed.record };
    if (secret && isRight(secret, key, write, signed)) return plain;
    // Whoever creates a record writes it a second time at once, see SignedStore.
    if (secret && isRight(secret, key, FIRST, signed)) return undefined;
    if (this.mayBeUnsigned(entry)) return plain;
    // Without the secret, this peer can't tell whether the record is forged.
    if (secret) this.options.onForged(entry);
    return undefined;
  }

  private mayBeUnsigned({ modRevision }: KeyedValue): boolean {
    const { signedSince } = this.options.trust;
    return signedSince === undefined || BigInt(modRevision) <= BigInt(signedSince);
  }
}

/** A record that is still there is reported again after this time. */
const AGAIN_MS = 3_600_000;
/** Whoever can forge one record can forge thousands. */
const AT_MOST = 10;

interface ForgedRecordsOptions {
  /** Name of this peer. */
  readonly node: string;
  /** Undefined while this peer can't raise alerts yet. */
  readonly alerts: () => AlertSink | undefined;
  /** Milliseconds on a clock that never jumps. @default performance.now */
  readonly now?: () => number;
}

/** Raises an alert for each key with a record that no daemon has written: once an hour, and for a few keys only. */
export class ForgedRecords {
  private readonly reported = new Map<string, number>();

  constructor(private readonly options: ForgedRecordsOptions) {}

  saw({ key, modRevision }: KeyedValue): void {
    const { node, alerts, now = () => performance.now() } = this.options;
    for (const [known, ms] of this.reported) if (now() - ms >= AGAIN_MS) this.reported.delete(known);
    const sink = alerts();
    if (!sink || this.reported.has(key) || this.reported.size >= AT_MOST) return;
    this.reported.set(key, now());
    sink.raise(recordForged(node, key, modRevision));
  }
}
