import { defaultReplicas } from "../cluster/replicas";
import { peersWith } from "../cluster/roles";
import type { ClusterSpec } from "../cluster/spec";
import { DeadlineError, messageOf, within } from "../util/wait";
import { isRefusal } from "./client";
import { withoutStackTraces } from "./errors";
import type { Collection, Milvus, MilvusSession } from "./interface";
import { randomRows } from "./test-data";

/** For one operation, including the connection. */
const OPERATION_MS = 3_000;
/** gRPC status. */
const DEADLINE_EXCEEDED = 4;
/** Milvus' errors may have a stack trace, and alerts are read on a phone. */
const REASON_LENGTH = 200;
/** Begins like everything that the daemons create in Milvus, so backups leave it out (see backups/portable/names.ts). */
export const PROBE_DATABASE = "milvus_onprem_probe";
/** Milvus' default for both limits. */
const CHANNELS = 16;
const SHARD_LIMITS = ["rootCoord.dmlChannelNum", "proxy.maxShardNum"];

export interface ProbeCollection extends Collection {
  readonly replicas: number;
}

/**
 * With streaming nodes, it has a shard on every channel. A strong read waits for all shards, and so for each streaming node and for any
 * client's stuck write. It has as many replicas as clients' collections by default, and Milvus picks one for each shard.
 */
export function probeCollection(spec: ClusterSpec): ProbeCollection {
  const isSpread = spec.mode === "cluster" && peersWith(spec, "streaming").length > 1;
  const shards = isSpread ? Math.min(...SHARD_LIMITS.map((key) => Number(spec.config[key] ?? CHANNELS))) : 1;
  const replicas = defaultReplicas(spec) ?? 1;
  const name = shards * replicas === 1 ? "probe" : `probe_${shards}x${replicas}`;
  return { name, dimension: 4, vectorFields: 1, ttlSeconds: 3_600, shards, replicas };
}

export interface Login {
  /** Of a load balancer, as for clients. */
  readonly address: string;
  /** Of Milvus' root. */
  readonly password: string;
}

export interface ProbeOptions {
  readonly milvus: Milvus;
  readonly collection: () => ProbeCollection;
  /** More than one while a change replaces the port or the password. After a failure, the next one is tried. */
  readonly logins: () => Promise<readonly Login[]>;
  /** Milliseconds. @default 3000 */
  readonly operationMs?: number;
}

/** Why an operation failed; undefined if it worked. */
export interface Findings {
  readonly read?: string;
  readonly write?: string;
}

/** `unclear`: why this probe says nothing about clients. */
export type ProbeResult = { readonly findings: Findings } | { readonly unclear: string };

/** Writes a row into a collection of its own, and at the same time reads the previous one. */
export class Probe {
  private session: Promise<MilvusSession> | undefined;
  /** The last row. If its write failed, it is written again: another id could go to another shard, and hide the failure. */
  private last: { readonly id: number; readonly isWritten: boolean } | undefined;
  /** Name of the collection that this probe has already found or created. */
  private ready: string | undefined;
  private failures = 0;

  constructor(private readonly options: ProbeOptions) {}

  async run(): Promise<ProbeResult> {
    const logins = await this.options.logins();
    const session = (this.session ??= this.connect(logins[this.failures % logins.length]!));
    const collection = this.options.collection();
    const unclear = this.ready === collection.name ? undefined : await this.repair(session, collection);
    return unclear === undefined ? this.probe(session, collection) : { unclear };
  }

  /** Ends the session; the next probe opens another one. */
  close(): void {
    // Not awaited, because the SDK waits for calls that hang.
    this.session?.then((s) => s.close()).catch(() => undefined);
    this.session = undefined;
  }

  private async probe(session: Promise<MilvusSession>, collection: ProbeCollection): Promise<ProbeResult> {
    const { last } = this;
    const id = last && !last.isWritten ? last.id : Math.floor(Math.random() * Number.MAX_SAFE_INTEGER);
    const errorOf = (work: (s: MilvusSession) => Promise<void>): Promise<unknown> =>
      this.inTime(session.then(work)).catch((error: unknown) => error);
    const [write, read] = await Promise.all([
      errorOf((s) => writeRow(s, collection, id)),
      errorOf((s) => readRow(s, collection, last?.isWritten ? last.id : undefined)),
    ]);
    this.last = { id, isWritten: write === undefined };
    if (write === undefined && read === undefined) return { findings: {} };
    const isRefused = [write, read].some((error) => error !== undefined && isRefusal(error));
    const unclear = isRefused ? "Milvus rejects root's password" : await this.repair(session, collection);
    this.failures += 1;
    this.close();
    if (unclear !== undefined) return { unclear };
    return { findings: { read: reasonOf(read), write: reasonOf(write) } };
  }

  /** Creates what the probe needs, and reports that it was missing. Undefined if nothing was, or Milvus doesn't answer. */
  private async repair(
    session: Promise<MilvusSession>,
    wanted: ProbeCollection,
  ): Promise<string | undefined> {
    const isNew = this.ready !== wanted.name;
    if (isNew) this.last = undefined;
    const steps = await this.inTime(session.then((s) => missingSteps(s, wanted))).catch(() => undefined);
    if (steps === undefined) return undefined;
    try {
      for (const step of steps) await this.inTime(step());
    } catch (error) {
      return `${PROBE_DATABASE}/${wanted.name} can't be created: ${reasonOf(error)}`;
    }
    // Only once, so that peers with different specs don't keep dropping each other's. The next restart tries again.
    if (isNew) await this.inTime(session.then((s) => dropOthers(s, wanted))).catch(() => undefined);
    this.ready = wanted.name;
    return steps.length === 0 ? undefined : "its collection was missing until now";
  }

  private inTime<T>(work: Promise<T>): Promise<T> {
    return within(this.options.operationMs ?? OPERATION_MS, "Milvus", work);
  }

  private connect({ address, password }: Login): Promise<MilvusSession> {
    const { milvus, operationMs = OPERATION_MS } = this.options;
    return milvus.session(address, password, { database: PROBE_DATABASE, callMs: operationMs });
  }
}

/** What is left to do before the collection can be probed. Throws when Milvus doesn't answer. */
async function missingSteps(s: MilvusSession, wanted: ProbeCollection): Promise<(() => Promise<void>)[]> {
  const { name, replicas } = wanted;
  const hasDatabase = (await s.databases()).includes(PROBE_DATABASE);
  const exists = hasDatabase && (await s.collections()).includes(name);
  if (exists && (await s.replicas(name)) !== 0) return [];
  return [
    ...(hasDatabase ? [] : [() => s.createDatabase(PROBE_DATABASE)]),
    ...(exists ? [] : [() => s.createCollection(wanted)]),
    // The index may exist already. If it can't be created, loading reports why.
    () => s.createIndex(wanted).catch(() => undefined),
    () => s.load(name, replicas),
  ];
}

/** Collections that the probe has used for an earlier layout of the cluster. */
async function dropOthers(s: MilvusSession, { name }: Collection): Promise<void> {
  for (const other of await s.collections())
    if (other !== name && /^probe(_\d+x\d+)?$/.test(other)) await s.drop(other);
}

async function writeRow(s: MilvusSession, collection: Collection, id: number): Promise<void> {
  const { name, dimension, vectorFields } = collection;
  const rows = randomRows(1, dimension, vectorFields).map((row) => ({ ...row, id }));
  if ((await s.insert(name, rows)) !== 1) throw new Error("Milvus did not accept the row");
}

/** With strong consistency. Without an id, any answer is good. */
async function readRow(s: MilvusSession, { name }: Collection, id: number | undefined): Promise<void> {
  const found = await s.query(name, [id ?? 0]);
  if (id !== undefined && !found.includes(id)) throw new Error("a row that was written earlier is missing");
}

/** Why an operation failed, in one line; undefined if there is no error. */
export function reasonOf(error: unknown): string | undefined {
  if (error === undefined) return undefined;
  const isLate = error instanceof DeadlineError || (error as { code?: number }).code === DEADLINE_EXCEEDED;
  if (isLate) return "no response in time";
  const line = withoutStackTraces(messageOf(error)).split("\n")[0]!;
  // Each caller in Milvus adds to the front, so the cause is at the end.
  return line.length <= REASON_LENGTH ? line : `…${line.slice(1 - REASON_LENGTH)}`;
}
