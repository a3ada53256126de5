/**
 * Kinds of step that change a formed cluster. Each has one executor in lib/daemon/jobs/converge.
 * `restart`: one container after the other. `restartTogether`: all of a service at once.
 */
export type ChangeStepKind =
  | "repair"
  | "check"
  | "reach"
  | "address"
  | "firewall"
  | "admit"
  | "renew"
  | "pull"
  | "backup"
  | "joinEtcd"
  | "rejoinEtcd"
  | "grant"
  | "allow"
  | "emptyPulsar"
  | "beginPulsar"
  | "movePulsar"
  | "changeLog"
  | "movePorts"
  | "restart"
  | "restartTogether"
  | "start"
  | "write"
  | "heal"
  | "emptyPool"
  | "keepPool"
  | "revoke"
  | "stop"
  | "leaveEtcd"
  | "dismiss"
  | "verify"
  | "commit";

/** One thing that is done to a formed cluster. */
export interface ChangeStep {
  /** Unique among the steps of a change, e.g. "restart querynode". */
  readonly name: string;
  readonly kind: ChangeStepKind;
  /** One line for a person: what will happen, where, and why. */
  readonly title: string;
  /** One line for each difference that the step removes; empty for steps that only support others. */
  readonly why: readonly string[];
  /** Names of the peers that take part, in order. */
  readonly peers: readonly string[];
  /** What is recreated by a restart. */
  readonly service?: string;
  /** What is started, or stopped, on each of the peers. */
  readonly services?: readonly string[];
  /** Address of the peer that leaves. */
  readonly address?: string;
  /** Whether data is backed up as well as etcd. */
  readonly data?: boolean;
  /** Whether that backup is verified, too. */
  readonly verified?: boolean;
  /** Whether nginx reads its configuration again. */
  readonly reload?: boolean;
  readonly impact: Impact;
  /** What is lost even if the old values are put back; undefined: the step can be reversed. */
  readonly irreversible?: string;
}

/** What clients notice while a step runs. */
export interface Impact {
  readonly reads: Effect;
  readonly writes: Effect;
  /** A clause for a person; empty where nothing is noticed. */
  readonly detail: string;
}

/** `stall`: calls wait for seconds, and succeed with the usual retries. `stop`: no call is served for a while. */
export type Effect = "none" | "stall" | "stop";

export const UNNOTICED: Impact = { reads: "none", writes: "none", detail: "" };

/** A step with its kind as its name, that clients don't notice, unless something else is given. */
export function stepOf(
  given: Partial<ChangeStep> & Pick<ChangeStep, "kind" | "title" | "peers">,
): ChangeStep {
  return { name: given.kind, why: [], impact: UNNOTICED, ...given };
}
