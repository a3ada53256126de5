import type { z } from "zod";
import type { KeyedValue } from "../../etcd/interface";
import { isTooDeep, MAX_NESTING } from "../../util/nesting";
import type { ClusterKeys } from "./keys";
import {
  certificateRecord,
  committedSpec,
  jobRecord,
  outOfServiceRecord,
  pauseRecord,
  peerRecord,
  type Snapshot,
  stopRecord,
  tokenRecord,
  unfinishedChange,
  unhealedRecord,
  type Versioned,
} from "./records";

/** The records in the entries below a cluster's prefix. */
export function snapshotOf(
  keys: ClusterKeys,
  entries: ReadonlyMap<string, KeyedValue>,
  revision: string,
  parser: Parser,
): Snapshot {
  const one = <T>(key: string, schema: z.ZodType<T>): Versioned<T> | undefined => {
    const entry = entries.get(key);
    return entry && parser.parse(entry, schema);
  };
  const below = <T>(prefix: string, schema: z.ZodType<T>): Map<string, Versioned<T>> => {
    const found = [...entries.values()].filter((e) => e.key.startsWith(prefix));
    const parsed = found.map((e) => [e.key.slice(prefix.length), parser.parse(e, schema)] as const);
    return new Map(parsed.filter((p): p is [string, Versioned<T>] => p[1] !== undefined));
  };
  const spec = one(keys.spec, committedSpec);
  const change = one(keys.change, unfinishedChange);
  const [leader, pulsar] = [entries.get(keys.leader), entries.get(keys.pulsar)];
  return {
    revision,
    leader: leader && { peer: leader.value, term: leader.createRevision },
    spec,
    hasNewerSpec: !spec && entries.has(keys.spec),
    change,
    hasNewerChange: !change && entries.has(keys.change),
    stopped: one(keys.stopped, stopRecord),
    paused: one(keys.paused, pauseRecord),
    outOfService: one(keys.outOfService, outOfServiceRecord),
    unhealed: one(keys.unhealed, unhealedRecord),
    pulsar,
    virtualIp: entries.get(keys.virtualIp)?.value,
    token: one(keys.token, tokenRecord),
    peers: below(keys.peers, peerRecord),
    certificates: below(keys.certificates, certificateRecord),
    jobs: below(keys.jobs, jobRecord),
  };
}

/**
 * Parses records. One that can't be read is left out and reported once, but is never an error: a single broken record must not stop all daemons. Each
 * revision of a key is parsed once.
 */
export class Parser {
  private readonly seen = new Map<string, Versioned<unknown> | { modRevision: string }>();

  constructor(private readonly onCorrupt: (sentence: string) => void) {}

  parse<T>({ key, value, modRevision }: KeyedValue, schema: z.ZodType<T>): Versioned<T> | undefined {
    const known = this.seen.get(key);
    const found = known?.modRevision === modRevision ? known : this.read(key, value, modRevision, schema);
    return "value" in found ? (found as Versioned<T>) : undefined;
  }

  /** Forgets keys that are gone. */
  keepOnly(has: (key: string) => boolean): void {
    for (const key of this.seen.keys()) if (!has(key)) this.seen.delete(key);
  }

  private read<T>(
    key: string,
    text: string,
    modRevision: string,
    schema: z.ZodType<T>,
  ): Versioned<T> | { modRevision: string } {
    const problem = (): Versioned<T> | string => {
      try {
        const given: unknown = JSON.parse(text);
        if (isTooDeep(given)) return `it has more than ${MAX_NESTING} levels of objects and lists`;
        const parsed = schema.safeParse(given);
        if (parsed.success) return { value: deepFreeze(parsed.data), modRevision };
        return parsed.error.issues.map((i) => `${i.path.join(".") || "value"}: ${i.message}`).join("; ");
      } catch {
        return "it is not JSON";
      }
    };
    const result = problem();
    const found = typeof result === "string" ? { modRevision } : result;
    if (typeof result === "string") {
      this.onCorrupt(`record ${key} (revision ${modRevision}) can't be read and is ignored: ${result}`);
    }
    this.seen.set(key, found);
    return found;
  }
}

/** All readers share one object. */
function deepFreeze<T>(value: T): T {
  if (typeof value === "object" && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value);
    Object.values(value).forEach(deepFreeze);
  }
  return value;
}
