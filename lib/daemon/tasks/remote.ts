import type { PeerTls } from "../../api/peers";
import type { FormRequest } from "../../api/wire";
import { peerOf } from "../../cluster/host";
import type { PeerIdentity } from "../../cluster/identity";
import type { ClusterSpec, PeerAddress } from "../../cluster/spec";
import { Conflict } from "../../util/errors";
import { messageOf, within } from "../../util/wait";
import { NotLeader } from "../store/records";
import { askPeer, textOf, type PeerRequest } from "./peer-request";
import { TERM_HEADER, type PeerTask, type PeerTasks, type TaskContext, type TaskOptions } from "./task";

interface RemoteTasksOptions {
  readonly identity: PeerIdentity;
  readonly tls: PeerTls;
  /** The current spec. */
  readonly spec: () => ClusterSpec;
  readonly gate: TermGate;
  /** Term of this peer while it leads, else undefined. */
  readonly term: () => string | undefined;
  /** For tasks that this peer does itself. */
  readonly context: (signal: AbortSignal) => TaskContext;
}

const DEADLINE_MS = 120_000;

/** Runs tasks while this peer leads: on other peers over their API, on this one directly. */
export class RemoteTasks implements PeerTasks {
  constructor(private readonly options: RemoteTasksOptions) {}

  async run<P, R>(
    peer: string,
    task: PeerTask<P, R>,
    params: P,
    { deadlineMs = DEADLINE_MS, signal, spec = this.options.spec() }: TaskOptions = {},
  ): Promise<R> {
    const { identity, term: current } = this.options;
    const term = current();
    if (term === undefined)
      throw new NotLeader(`${identity.name} is no longer the leader: the next leader continues`);
    return limited(`${peer}: ${task.name}`, deadlineMs, signal, (both) =>
      peer === identity.name
        ? this.here(task, params, term, both)
        : this.there(peerOf(spec, peer), task, params, term, both),
    );
  }

  async admit(peer: PeerAddress, body: FormRequest, signal: AbortSignal): Promise<void> {
    await limited(`${peer.name}: admit`, DEADLINE_MS, signal, (both) =>
      this.ask(peer, body.spec.ports.daemon, { method: "POST", path: "/internal/admit", body, signal: both }),
    );
  }

  private async here<P, R>(task: PeerTask<P, R>, params: P, term: string, signal: AbortSignal): Promise<R> {
    this.options.gate.pass(term);
    try {
      return await task.run(params, this.options.context(signal));
    } catch (error) {
      throw new Error(`${this.options.identity.name}: ${messageOf(error)}`, { cause: error });
    }
  }

  private async there<P, R>(
    peer: PeerAddress,
    task: PeerTask<P, R>,
    body: P,
    term: string,
    signal: AbortSignal,
  ): Promise<R> {
    const path = `/internal/tasks/${task.name}`;
    const request = { method: "POST", path, headers: { [TERM_HEADER]: term }, body, signal } as const;
    const text = await this.ask(peer, this.options.spec().ports.daemon, request);
    return (text === "" ? undefined : JSON.parse(text)) as R;
  }

  private async ask(peer: PeerAddress, port: number, request: PeerRequest): Promise<string> {
    return textOf(await askPeer({ peer, port, tls: this.options.tls }, request));
  }
}

/** Cancels work at its deadline. */
function limited<R>(
  what: string,
  deadlineMs: number,
  signal: AbortSignal | undefined,
  work: (signal: AbortSignal) => Promise<R>,
): Promise<R> {
  // Not AbortSignal.timeout: Node 20 may collect it as garbage before it fires when it is part of AbortSignal.any.
  const late = new AbortController();
  const both = signal ? AbortSignal.any([signal, late.signal]) : late.signal;
  return within(deadlineMs, what, work(both), () =>
    late.abort(new Error(`not finished after ${deadlineMs / 1000} s`)),
  );
}

/** Remembers the newest term that this peer has seen. A request with an older term comes from a former leader. */
export class TermGate {
  private newest = 0n;

  /** Throws Conflict if the term has ended. */
  pass(term: string): void {
    const asked = BigInt(term);
    if (asked < this.newest)
      throw new Conflict(
        `term ${term} has ended: term ${this.newest} has been seen here; the current leader continues`,
      );
    this.newest = asked;
  }

  /** For a term that this peer has seen in etcd, not in a request. */
  saw(term: string | undefined): void {
    if (term !== undefined && BigInt(term) > this.newest) this.newest = BigInt(term);
  }
}
