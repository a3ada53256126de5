import type { PeerEvidence } from "../../api/rescue";
import { SnapshotDir, verifySnapshot } from "../../backups/etcd-snapshots";
import { dataDir } from "../../cluster/disks";
import { DEFAULT_GRACE_SECONDS } from "../../cluster/drain";
import { hasEtcd } from "../../cluster/etcd";
import { families } from "../../cluster/families";
import { namesOf, peerOf } from "../../cluster/host";
import type { EtcdAdmin } from "../../etcd/admin";
import { etcdMemberName, etcdPeerUrl } from "../../render";
import { Conflict } from "../../util/errors";
import type { Log } from "../../util/log";
import { until } from "../../util/wait";
import { fetchEtcdSnapshot } from "../tasks/backups";
import type { TaskContext } from "../tasks/task";
import { EtcdDataDir } from "./data-dir";
import { dataOf, evidenceOf } from "./evidence";
import { asideOf, type RescueStep, type StepAnswers, type StepParams } from "./steps";

export interface RescueMemberOptions {
  readonly log: Log;
  /** Shared by all requests, so that steps of an older run are refused once a new one has begun. */
  readonly turn: RescueTurn;
}

/** The run that this peer takes part in. */
export interface RescueTurn {
  run?: string;
  /** Aborted when a newer run begins. */
  cancel?: AbortController;
}

/** Longer than any step, so that the watchdog doesn't start what was stopped here. */
const HOLD_MS = 1_200_000;
/** Owner of the holds on Milvus once etcd's data is replaced. They outlast a failed run: Milvus may hang if it starts before the next. */
const SWAPPED = "rescue-swapped";
const SWAPPED_HOLD_MS = 86_400_000;
/** Time for etcd to find a majority after all members have started. */
const MAJORITY_MS = 120_000;
/** Service names of every release series, because an upgrade may be unfinished. */
const MILVUS: ReadonlySet<string> = new Set(families.flatMap((f) => namesOf([...f.roles, f.standalone])));

/** Does the steps that form etcd again on this peer. Each step can be repeated. */
export class RescueMember {
  private readonly peer: string;
  private readonly isMember: boolean;
  private readonly data: EtcdDataDir;
  private readonly snapshots: SnapshotDir;

  constructor(
    private readonly options: RescueMemberOptions,
    private readonly ctx: TaskContext,
    private readonly admin: EtcdAdmin,
  ) {
    const { config, spec, adapters } = ctx;
    this.peer = config.identity.name;
    this.isMember = hasEtcd(spec, config.identity);
    this.data = new EtcdDataDir(dataDir(spec, "etcd"), spec.images.etcd, adapters.docker);
    this.snapshots = new SnapshotDir(config.identity.dataRoot);
  }

  async evidence(wanted?: string): Promise<PeerEvidence> {
    const { adapters, spec, config, signal } = this.ctx;
    const { peer, admin, data } = this;
    const found = (await this.ctx.adapters.docker.components.list()).find(
      ({ service }) => service === "etcd",
    );
    const mayRun = found !== undefined && found.phase !== "exited" && found.phase !== "created";
    const base = { peer, admin, data, mayRun, docker: adapters.docker, image: spec.images.etcd };
    const evidence = await evidenceOf({ ...base, wanted, dataRoot: config.identity.dataRoot, signal });
    return { ...evidence, interrupted: this.isSwapped };
  }

  readonly steps: { readonly [S in RescueStep]: (params: StepParams<S>) => Promise<StepAnswers[S]> } = {
    freeze: (params) => this.freeze(params),
    copy: (params) => this.copy(params),
    fetch: (params) => this.fetch(params),
    prepare: (params) => this.prepare(params),
    swap: (params) => this.swap(params),
    startEtcd: (params) => this.startEtcd(params),
    start: (params) => this.start(params),
    thaw: (params) => this.thaw(params),
  };

  private async freeze({ run, rejoin }: StepParams<"freeze">): Promise<StepAnswers["freeze"]> {
    // The peer that asks may have checked this minutes ago.
    if (!rejoin && (await this.admin.serves(this.peer))) {
      throw new Conflict(`etcd on ${this.peer} is part of a majority, so it is not stopped`);
    }
    this.options.turn.cancel?.abort(new Error(`${run} has replaced this run`));
    Object.assign(this.options.turn, { run, cancel: new AbortController() });
    this.ctx.holds.set("rescue", "*", "etcd is being rebuilt", HOLD_MS);
    const services = await this.services();
    await Promise.all(
      services
        .filter((s) => MILVUS.has(s))
        .map((s) => this.ctx.adapters.docker.components.stop(s, DEFAULT_GRACE_SECONDS)),
    );
    if (services.includes("etcd")) await this.ctx.adapters.docker.components.stop("etcd");
    this.say(run, "Milvus and etcd are stopped");
    return this.isMember ? dataOf(this.data, false) : {};
  }

  private async copy({ run }: StepParams<"copy">): Promise<StepAnswers["copy"]> {
    this.check(run);
    const file = `${run}.db`;
    const digest = await this.snapshots.write(file, this.data.asSnapshot());
    const { docker } = this.ctx.adapters;
    const { spec, signal } = this.ctx;
    await verifySnapshot({ docker, image: spec.images.etcd, dir: this.snapshots, file, signal });
    this.say(run, `copied etcd's data to ${this.snapshots.path}/${file}`);
    return { file, ...digest };
  }

  private async fetch({ run, ...wanted }: StepParams<"fetch">): Promise<StepAnswers["fetch"]> {
    this.check(run);
    const answer = await fetchEtcdSnapshot.run(wanted, this.ctx);
    this.say(run, `${wanted.file} is on this peer`);
    return answer;
  }

  private async prepare({ run, file, members, bump }: StepParams<"prepare">): Promise<Record<string, never>> {
    this.check(run);
    const { spec } = this.ctx;
    const [own, all] = [peerOf(spec, this.peer), members.map((name) => peerOf(spec, name))];
    await this.data.prepare({
      name: etcdMemberName(own),
      bump,
      snapshots: this.snapshots.path,
      file,
      // A new token gives members new ids. Otherwise, an old member with a longer log could join by mistake.
      token: `${spec.name}-${run}`,
      initialCluster: all.map((peer) => `${etcdMemberName(peer)}=${etcdPeerUrl(spec, peer)}`).join(","),
      peerUrl: etcdPeerUrl(spec, own),
    });
    this.say(run, `created new etcd data from ${file}, for the members ${members.join(", ")}`);
    return {};
  }

  private async swap({ run }: StepParams<"swap">): Promise<Record<string, never>> {
    this.check(run);
    const reason = "milvus-onprem rescue has replaced etcd's data, and hasn't finished";
    for (const service of MILVUS) this.ctx.holds.set(SWAPPED, service, reason, SWAPPED_HOLD_MS);
    if (!this.isMember) return {};
    await this.data.swap(asideOf(run));
    this.say(run, `replaced the old etcd data, and kept it as ${asideOf(run)}`);
    return {};
  }

  private async startEtcd({ run }: StepParams<"startEtcd">): Promise<Record<string, never>> {
    this.check(run);
    if (!this.isMember) return {};
    await this.ctx.adapters.docker.components.start("etcd");
    const missing = async (): Promise<string | undefined> =>
      (await this.admin.serves(this.peer)) ? undefined : "it has no majority yet";
    const wait = { what: `etcd on ${this.peer}`, deadlineMs: MAJORITY_MS, signal: this.ctx.signal };
    await until(missing, wait);
    return {};
  }

  private async start({ run }: StepParams<"start">): Promise<Record<string, never>> {
    await this.startEtcd({ run });
    // A newer run may have begun during the wait.
    this.check(run);
    await this.startMilvus();
    for (const service of MILVUS) this.ctx.holds.release(SWAPPED, service);
    this.say(run, "etcd has a majority again, and Milvus is starting");
    return {};
  }

  private async thaw({ run }: StepParams<"thaw">): Promise<Record<string, never>> {
    // This run has stopped nothing here, or a newer one has replaced it.
    if (this.options.turn.run !== run) return {};
    await this.data.forgetPrepared();
    // Members without data would form a new, empty etcd if they were a majority.
    if (this.isMember && (await this.data.isThere())) await this.ctx.adapters.docker.components.start("etcd");
    if (!this.isSwapped) await this.startMilvus();
    this.say(run, "etcd starts again if it has data, and Milvus unless an earlier run is unfinished");
    return {};
  }

  /** Starts all components of Milvus, because an earlier run may have been interrupted after it stopped them. */
  private async startMilvus(): Promise<void> {
    const milvus = (await this.services()).filter((s) => MILVUS.has(s));
    await Promise.all(milvus.map((service) => this.ctx.adapters.docker.components.start(service)));
    this.ctx.holds.release("rescue", "*");
  }

  private get isSwapped(): boolean {
    return this.ctx.holds.active.some(({ owner }) => owner === SWAPPED);
  }

  private async services(): Promise<string[]> {
    return (await this.ctx.adapters.docker.components.list()).map(({ service }) => service);
  }

  private check(run: string): void {
    const { turn } = this.options;
    if (turn.run === run) return;
    const who = turn.run === undefined ? "its daemon has restarted" : `${turn.run} is newer`;
    throw new Conflict(`${this.peer} no longer takes part in ${run}: ${who}; run the command again`);
  }

  private say(run: string, sentence: string): void {
    this.options.log.info({ rescue: run }, sentence);
  }
}
