import { randomBytes } from "node:crypto";
import type {
  NospaceReport,
  NospaceRequest,
  PeerEvidence,
  ReformPlan,
  ReformRequest,
} from "../../api/rescue";
import { snapshotName } from "../../backups/etcd-snapshots";
import { etcdPeers } from "../../cluster/etcd";
import { EtcdAdmin } from "../../etcd/admin";
import { etcdMembers } from "../../etcd/client";
import { BadRequest, Conflict } from "../../util/errors";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";
import { messageOf } from "../../util/wait";
import type { Records } from "../store/records";
import type { TaskContext } from "../tasks/task";
import { RescueMember, type RescueTurn } from "./member";
import { freeSpace, type NospaceOptions, reportNospace, type Say } from "./nospace";
import { RescuePeers } from "./peers";
import { effectiveOptions, type Found, movesLog, planOf, type PlanOptions } from "./plan";
import { reform } from "./reform";
import { RESCUE_STEPS, type RescueStep, type StepParams } from "./steps";
import { logStatus, moveLog } from "./woodpecker-log";

export interface RescueServiceOptions {
  readonly log: Log;
  readonly redactor: Redactor;
  /** Undefined while this peer is in no cluster. */
  readonly cluster: () =>
    | { taskContext(signal: AbortSignal): TaskContext; records?: Pick<Records, "cached"> }
    | undefined;
}

/** Does the work that was requested. It continues even if the client disconnects. */
export type Begun = (say: Say) => Promise<object>;

/** Created for each request. */
interface Tools {
  readonly ctx: TaskContext;
  readonly admin: EtcdAdmin;
  readonly member: RescueMember;
  readonly peers: RescuePeers;
}

/** Repairs etcd when a user asks any peer for it. This can't be a job: without etcd, no leader could run it. */
export class RescueService {
  private readonly turn: RescueTurn = {};
  private busy: string | undefined;

  constructor(private readonly options: RescueServiceOptions) {}

  nospace(): Promise<NospaceReport> {
    return this.with((tools) => reportNospace(nospaceOf(tools)));
  }

  /** Throws if the request doesn't name this cluster. The returned function does the work. */
  async freeSpace({ cluster, force = false }: NospaceRequest): Promise<Begun> {
    this.confirm(cluster);
    return this.begin("rescue nospace", (say) =>
      this.with((tools) => freeSpace({ ...nospaceOf(tools), force, say })),
    );
  }

  plan(o: PlanOptions): Promise<ReformPlan> {
    return this.with(async (tools) => planOf(await this.inspect(tools, o), o));
  }

  /** Like `freeSpace`. The work first checks all peers again, and changes nothing if the new plan is refused. */
  async reform({ cluster, ...o }: ReformRequest & PlanOptions): Promise<Begun> {
    this.confirm(cluster);
    return this.begin(o.restore ? "rescue restore-etcd" : "rescue etcd-quorum", (say) =>
      this.with(async (tools) => {
        const found = await this.inspect(tools, o);
        const { refusal } = planOf(found, o);
        if (refusal !== undefined) throw new Conflict(refusal);
        const [run, request] = [newRun(), effectiveOptions(found, o)];
        const seenRevision = Number(this.options.cluster()?.records?.cached?.revision ?? 0);
        const move = movesLog(found, request)
          ? () => moveLog(tools.ctx, run, this.signalOf(run), say)
          : undefined;
        return reform({
          run,
          peers: found.peers,
          request,
          seenRevision,
          step: tools.peers.step,
          moveLog: move,
          say,
        });
      }),
    );
  }

  evidence(snapshot?: string): Promise<PeerEvidence> {
    return this.with(({ member }) => member.evidence(snapshot));
  }

  /** Does a step that another peer's rescue asks for. Throws if `params` are invalid. */
  step(name: RescueStep, params: unknown): Promise<object> {
    const known = RESCUE_STEPS[name].params.parse(params) as StepParams<RescueStep>;
    return this.with(({ member }) => (member.steps[name] as (p: typeof known) => Promise<object>)(known));
  }

  private async inspect({ ctx, peers }: Tools, { from }: PlanOptions): Promise<Found> {
    const [found, log] = await Promise.all([peers.look(from), logStatus(ctx)]);
    const specRevision = Number(this.options.cluster()?.records?.cached?.spec?.modRevision ?? 0);
    return { cluster: ctx.spec.name, ...found, log, specRevision };
  }

  /** Fires when a newer run begins, whose Milvus may create segments with the same numbers. */
  private signalOf(run: string): AbortSignal {
    if (this.turn.run !== run) throw new Conflict(`${this.turn.run} has replaced this run`);
    return this.turn.cancel!.signal;
  }

  private begin(what: string, work: (say: Say) => Promise<object>): Begun {
    if (this.busy !== undefined)
      throw new Conflict(`${this.busy} is already running on this peer: see milvus-onprem logs daemon`);
    this.busy = what;
    const { log, redactor } = this.options;
    return async (say) => {
      const both: Say = (sentence) => {
        log.info({ rescue: what }, sentence);
        say(redactor.text(sentence));
      };
      try {
        return await work(both);
      } catch (error) {
        log.error({ rescue: what }, messageOf(error));
        // The response has already started, so nobody else removes secrets from this error.
        throw new Error(redactor.text(messageOf(error)), { cause: error });
      } finally {
        this.busy = undefined;
      }
    };
  }

  private confirm(cluster: string): void {
    const { spec } = this.context();
    if (cluster === spec.name) return;
    throw new BadRequest(`"cluster" must be the name of this cluster, ${spec.name}, to confirm the request`);
  }

  private context(): TaskContext {
    // Nothing aborts this signal, because the work continues without the client.
    const found = this.options.cluster()?.taskContext(new AbortController().signal);
    if (!found) throw new Conflict("this peer doesn't belong to a cluster yet");
    return found;
  }

  private async with<T extends object>(work: (tools: Tools) => Promise<T>): Promise<T> {
    const ctx = this.context();
    const admin = adminOf(ctx);
    const member = new RescueMember({ ...this.options, turn: this.turn }, ctx, admin);
    try {
      return this.options.redactor.json(
        await work({ ctx, admin, member, peers: new RescuePeers(ctx, member) }),
      );
    } finally {
      admin.close();
    }
  }
}

function nospaceOf({ ctx, admin }: Tools): NospaceOptions {
  return { cluster: ctx.spec.name, peers: etcdPeers(ctx.spec).map((p) => p.name), admin };
}

function adminOf({ config: { identity, tls }, spec }: TaskContext): EtcdAdmin {
  const members = etcdMembers(spec, identity.name);
  return new EtcdAdmin({ members, ...tls });
}

function newRun(): string {
  return snapshotName(`rescue-${randomBytes(4).toString("hex")}`, new Date()).replace(/\.db$/, "");
}
