import type { PeerEvidence, SilentPeer } from "../../api/rescue";
import { hasEtcd } from "../../cluster/etcd";
import { peerOf } from "../../cluster/host";
import { messageOf, within } from "../../util/wait";
import { askPeer, type PeerRequest, textOf } from "../tasks/peer-request";
import type { TaskContext } from "../tasks/task";
import type { RescueMember } from "./member";
import { RESCUE_STEPS, type RescueStep, type StepAnswers, type StepParams, type StepRunner } from "./steps";

/** Long enough to read and hash a snapshot of 4 GiB. */
const LOOK_MS = 240_000;

/** Sends requests to all peers, because Milvus must also stop on those without etcd. Needs no leader, because there is none without etcd. */
export class RescuePeers {
  constructor(
    private readonly ctx: TaskContext,
    private readonly own: RescueMember,
  ) {}

  /** What each peer has, or why it doesn't answer. */
  async look(snapshot?: string): Promise<{ peers: PeerEvidence[]; silent: SilentPeer[] }> {
    const { spec } = this.ctx;
    const names = spec.peers.map((p) => p.name);
    const looked = await Promise.allSettled(names.map((name) => this.evidenceOf(name, snapshot)));
    const peers = looked
      .flatMap((l) => (l.status === "fulfilled" ? [l.value] : []))
      .map((p): PeerEvidence =>
        hasEtcd(spec, { name: p.peer }) ? p : { ...p, etcd: "none", revision: undefined },
      );
    const silent = looked.flatMap((l, i) =>
      l.status === "rejected" ? [{ peer: names[i]!, error: messageOf(l.reason) }] : [],
    );
    return { peers, silent };
  }

  readonly step: StepRunner = async <S extends RescueStep>(
    peer: string,
    step: S,
    params: StepParams<S>,
  ): Promise<StepAnswers[S]> => {
    const { deadlineMs } = RESCUE_STEPS[step];
    if (!this.isHere(peer)) {
      const request = { method: "POST", path: `/internal/rescue/${step}`, body: params } as const;
      return (await this.ask(peer, request, deadlineMs)) as StepAnswers[S];
    }
    const work = this.own.steps[step](params);
    return within(deadlineMs, step, work).catch((error: unknown) => {
      throw new Error(`${peer}: ${messageOf(error)}`, { cause: error });
    });
  };

  private async evidenceOf(peer: string, snapshot?: string): Promise<PeerEvidence> {
    if (this.isHere(peer)) return within(LOOK_MS, "the check of this peer", this.own.evidence(snapshot));
    const query = snapshot === undefined ? "" : `?snapshot=${encodeURIComponent(snapshot)}`;
    return (await this.ask(
      peer,
      { method: "GET", path: `/internal/rescue${query}` },
      LOOK_MS,
    )) as PeerEvidence;
  }

  private isHere(peer: string): boolean {
    return peer === this.ctx.config.identity.name;
  }

  private async ask(
    name: string,
    request: Omit<PeerRequest, "signal">,
    deadlineMs: number,
  ): Promise<unknown> {
    const { spec, config } = this.ctx;
    const to = { peer: peerOf(spec, name), port: spec.ports.daemon, tls: config.tls };
    const late = new AbortController();
    const work = askPeer(to, { ...request, signal: late.signal }).then(textOf);
    const text = await within(deadlineMs, `${name}: ${request.method} ${request.path}`, work, () =>
      late.abort(new Error(`not finished after ${deadlineMs / 1000} s`)),
    );
    return JSON.parse(text) as unknown;
  }
}
