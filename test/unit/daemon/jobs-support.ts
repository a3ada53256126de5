import { z } from "zod";
import type { Job } from "../../../lib/api/wire";
import { JobEngine, type JobEngineOptions } from "../../../lib/daemon/jobs/engine";
import type { JobContext, JobStep, JobType } from "../../../lib/daemon/jobs/type";
import { jobType, jobTypes } from "../../../lib/daemon/jobs/types";
import { keys } from "../../../lib/daemon/store/keys";
import type { Store } from "../../../lib/etcd/interface";
import { Redactor } from "../../../lib/util/redact";
import { ClusterRecords } from "../../../lib/daemon/store/cluster-records";
import type { Adapters } from "../../../lib/daemon/forming/step";
import { identityOf, MemoryLog, MemoryStore, SECRETS, specOf } from "./support";

export const KEYS = keys("c1");

/** Waits until a condition is true. Checks it every millisecond, so that tests are fast. */
export async function soon(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const end = Date.now() + 20_000;
  while (!(await holds())) {
    if (Date.now() > end) throw new Error(`not within 20 s: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
}

/** Holds up a step until the test opens it. */
export class Gate {
  private resolve!: () => void;
  readonly opened = new Promise<void>((resolve) => (this.resolve = resolve));
  /** How often `pass` was called. */
  arrived = 0;
  open(): void {
    this.resolve();
  }
  pass(): Promise<void> {
    this.arrived += 1;
    return this.opened;
  }
}

/** Daemons that share one etcd, and the jobs that they work on. */
export class Cluster {
  readonly store = new MemoryStore();
  readonly peers: Peer[] = [];
  readonly redactor = new Redactor();
  readonly spec = specOf("/data");

  /** `view` wraps the store that the daemons use, e.g. to sign records. */
  constructor(readonly view: (store: Store) => Store = (store) => store) {}

  add(name: string, types: JobType[], change: Partial<JobEngineOptions> = {}): Peer {
    const peer = new Peer(this, name, types, change);
    this.peers.push(peer);
    return peer;
  }

  /** Makes a peer the leader, in etcd and in its own view. The former leader doesn't notice. */
  elect(peer: Peer): void {
    const lease = `lease-of-${peer.name}-${this.store.revision}`;
    const before = this.store.kv.get(KEYS.leader);
    if (before) this.store.expire(before.lease!);
    peer.term = this.store.put(KEYS.leader, peer.name, lease);
  }

  /** Without jobs that a leader had only begun to write when it died. */
  jobs(): Job[] {
    return [...this.store.kv]
      .filter(([key]) => key.startsWith(KEYS.jobs))
      .map(([, { value }]) => JSON.parse(value) as Job)
      .filter(({ id }) => id !== undefined);
  }

  job(id: string): Job {
    return JSON.parse(this.store.kv.get(KEYS.job(id))!.value) as Job;
  }

  log(id: string): { seq: number; text: string; level: string }[] {
    return [...this.store.kv]
      .filter(([key]) => key.startsWith(KEYS.jobLog(id)))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([, { value }]) => JSON.parse(value) as { seq: number; text: string; level: string });
  }

  ended(id: string): Promise<void> {
    return soon(`job ${id} ends`, () => ["succeeded", "failed", "cancelled"].includes(this.job(id).state));
  }

  async close(): Promise<void> {
    await Promise.all(this.peers.map((peer) => peer.close()));
  }
}

/** One daemon: its own connection to etcd, cache and engine. */
export class Peer {
  /** Set while it believes that it leads. */
  term: string | undefined;
  readonly memory = new MemoryLog();
  readonly records: ClusterRecords;
  readonly engine: JobEngine;
  dead = false;
  /** Called around each commit of this peer. */
  onCommit: (when: "before" | "after") => void = () => undefined;
  private bury!: (error: Error) => void;
  private readonly grave = new Promise<never>((_, reject) => (this.bury = reject));

  constructor(
    readonly cluster: Cluster,
    readonly name: string,
    types: JobType[],
    change: Partial<JobEngineOptions>,
  ) {
    this.grave.catch(() => undefined);
    const term = (): string | undefined => this.term;
    const { log } = this.memory;
    this.records = new ClusterRecords({ store: this.connection(), keys: KEYS, term, log });
    this.records.start();
    this.engine = new JobEngine({
      peer: name,
      keys: KEYS,
      records: this.records,
      term,
      types: jobTypes(types),
      spec: () => cluster.spec,
      environment: async () => ({
        identity: identityOf("/data", name),
        secrets: { cluster: SECRETS },
        secretsOf: async () => ({ cluster: SECRETS }),
        adapters: {} as Adapters,
        tasks: { run: () => this.grave, admit: () => this.grave },
        handOver: () => this.grave,
      }),
      redactor: cluster.redactor,
      log,
      alerts: { raise: () => undefined },
      markers: { set: async () => undefined, clear: async () => undefined },
      tickMs: 2,
      heartbeatMs: 60_000,
      ...change,
    });
    this.engine.start();
  }

  /** Like kill -9: its calls never return, and nothing is cleaned up. */
  kill(): void {
    this.dead = true;
  }

  /** Steps await this, because it never resolves in a dead process. */
  alive(): Promise<void> {
    return this.dead ? this.grave : Promise.resolve();
  }

  async close(): Promise<void> {
    this.dead = true;
    this.term = undefined;
    this.bury(new Error("the test is over"));
    await Promise.all([this.engine.stop(), this.records.stop()]);
  }

  private connection(): Store {
    const { store, view } = this.cluster;
    const own = new Proxy(store, {
      get: (target, name) => {
        const member = Reflect.get(target, name) as unknown;
        if (typeof member !== "function") return member;
        return (...args: unknown[]) => this.call(name, () => member.apply(target, args) as unknown);
      },
    });
    return view(own);
  }

  private async call(name: string | symbol, work: () => unknown): Promise<unknown> {
    if (name === "commit") this.onCommit("before");
    await this.alive();
    const result = await work();
    if (name === "commit") this.onCommit("after");
    await this.alive();
    return result;
  }
}

const noParams = z.strictObject({});

/** A job type with one step per function. */
export function typeOf(
  name: string,
  runs: Record<string, (ctx: JobContext<Record<string, never>>) => Promise<void> | void>,
  more: Partial<Pick<JobType, "lock">> = {},
): JobType {
  const steps = Object.entries(runs).map(([step, run]): JobStep<Record<string, never>> => ({
    name: step,
    title: `Do ${step}`,
    isDone: async () => false,
    run: async (ctx) => run(ctx),
  }));
  return jobType({ name, title: `A ${name}`, params: noParams, steps: () => steps, ...more });
}

/** A step that runs until it is aborted. */
export function untilStopped({ signal }: Pick<JobContext, "signal">): Promise<void> {
  return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error)));
}
