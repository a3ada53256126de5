import { sameSpec } from "../cluster/same";
import { sameSecrets } from "../cluster/secrets";
import type { ClusterSpec, PeerSpec, Problem } from "../cluster/spec";
import type { Drift } from "./drift";
import { firewallStep } from "./firewall";
import { lostRefusals } from "./lost";
import { givesUpMove } from "./queue";
import { refused } from "./refused";
import type { ChangeStep } from "./step";
import { pullStep, renewStep, repairStep, writeStep } from "./steps/hosts";
import {
  admitSteps,
  dismissSteps,
  joinEtcdSteps,
  leaveEtcdSteps,
  rejoinEtcdSteps,
  replacedInEtcdSteps,
  startSteps,
  stopSteps,
} from "./steps/members";
import { beginPulsarStep, changeLogStep, emptyPulsarStep, movePulsarStep } from "./steps/queue";
import { portsStep, recreateSteps } from "./steps/recreate";
import { addressStep, backupStep, checkStep, commitStep, reachStep, verifyStep } from "./steps/safeguards";
import { allowStep, emptyPoolSteps, grantStep, healStep, keepPoolSteps, revokeStep } from "./steps/stores";
import { goesBack, transition, withStoreOf, type Transition } from "./transition";
import { isSamePeer, turnover } from "./turnover";
import { olderReleaseRefusals } from "./versions";
import { warnings } from "./warnings";

/** What it takes to bring a formed cluster to another spec. */
export interface Change {
  /** In the order in which they run; empty when nothing changes. */
  readonly steps: readonly ChangeStep[];
  /** Differences that cannot be applied. If there is one, nothing is applied. */
  readonly refusals: readonly Problem[];
  readonly warnings: readonly Problem[];
}

/**
 * The steps from the spec in force to another one. Plans show them and the leader executes them.
 *
 * `unfinished`: target of an earlier change that has not ended; some containers may already be as it wants them.
 * `drift`: differences from `from` that were found on the peers; the change fixes them, too.
 */
export function planChange(
  from: ClusterSpec,
  to: ClusterSpec,
  unfinished?: ClusterSpec,
  drift: readonly Drift[] = [],
): Change {
  const refusals = [...refusalsOf(from, to, unfinished), ...lostRefusals(from, drift)];
  const inForce = sameSpec(from, to) && unfinished === undefined;
  if (refusals.length > 0 || (inForce && drift.length === 0)) return { steps: [], refusals, warnings: [] };
  const t = transition(from, to, unfinished, drift);
  const work = workSteps(t);
  const repairs = stepsOf(t, [repairStep]);
  // A change that is only recorded needs no healthy cluster. New secrets do, because the check hands them out.
  const isQuiet = work.length + repairs.length === 0 && sameSecrets(from, to);
  const guarded = isQuiet ? [] : [...repairs, checkStep(t), ...work, verifyStep(t)];
  const steps = inForce ? guarded : [...guarded, commitStep(t)];
  return { steps, refusals, warnings: warnings(t, steps) };
}

type Part = (t: Transition) => ChangeStep | readonly ChangeStep[] | undefined;

function stepsOf(t: Transition, parts: readonly Part[]): ChangeStep[] {
  return parts.flatMap((part) => part(t) ?? []);
}

function workSteps(t: Transition): ChangeStep[] {
  const recreates = stepsOf(t, [movePulsarStep, portsStep, recreateSteps]);
  return [
    ...stepsOf(t, PREPARATIONS),
    ...recreates,
    ...stepsOf(t, [startSteps, () => writeStep(t, recreates), ...CLEANUPS]),
  ];
}

const PREPARATIONS: readonly Part[] = [
  addressStep,
  reachStep,
  firewallStep,
  emptyPoolSteps,
  renewStep,
  admitSteps,
  pullStep,
  beginPulsarStep,
  backupStep,
  replacedInEtcdSteps,
  joinEtcdSteps,
  rejoinEtcdSteps,
  emptyPulsarStep,
  grantStep,
  allowStep,
  changeLogStep,
];

const CLEANUPS: readonly Part[] = [
  healStep,
  keepPoolSteps,
  stopSteps,
  leaveEtcdSteps,
  dismissSteps,
  revokeStep,
];

/** The backup step of a change, if it has one, without working out the other steps. */
export function backupOf(
  from: ClusterSpec,
  to: ClusterSpec,
  unfinished?: ClusterSpec,
): ChangeStep | undefined {
  return refusalsOf(from, to, unfinished).length > 0 ? undefined : backupStep({ from, to, unfinished });
}

function refusalsOf(from: ClusterSpec, to: ClusterSpec, unfinished?: ClusterSpec): Problem[] {
  return [
    ...refused(from, to),
    ...olderReleaseRefusals(from, to, unfinished),
    ...unfinishedRefusals(from, to, unfinished),
  ];
}

/**
 * An unfinished change must be completed or undone first: with a third spec, nobody would know what it has touched. The exceptions are
 * changes that could not be completed or undone, because a VM is lost for good.
 */
function unfinishedRefusals(
  from: ClusterSpec,
  to: ClusterSpec,
  unfinished: ClusterSpec | undefined,
): Problem[] {
  if (unfinished === undefined || sameSpec(unfinished, to) || goesBack({ from, to, unfinished })) return [];
  if (replacesNewVms(from, unfinished, to) || givesUpMove(from, unfinished, to)) return [];
  const message =
    "an earlier change stopped halfway: apply it again to finish it, or apply the old values to undo it, and then make this change";
  return [{ severity: "error", path: "", message }];
}

/** Whether the only difference is that other VMs join instead of those that were about to. */
function replacesNewVms(from: ClusterSpec, unfinished: ClusterSpec, to: ClusterSpec): boolean {
  const wasThere = (peer: PeerSpec): boolean => from.peers.some((p) => isSamePeer(p, peer));
  const peers = unfinished.peers.map((peer, i) => {
    const other = to.peers[i];
    if (other?.name !== peer.name || wasThere(peer) || wasThere(other)) return peer;
    return { ...peer, address: other.address, instance: other.instance };
  });
  return sameSpec({ ...unfinished, peers }, to);
}

/** How a spec differs from another one, one clause for each difference. */
export function differences(from: ClusterSpec, to: ClusterSpec): string[] {
  const { joined, left } = turnover([from.peers], to.peers);
  // The object store's image is compared separately: planChange would refuse an older release and show nothing else.
  const { steps, refusals } = planChange(withStoreOf(from, to), to);
  const [store, otherStore] = [from.images.minio, to.images.minio];
  const found = [
    ...joined.map(({ name, address }) => `${name} at ${address} is a member`),
    ...left.map(({ name, address }) => `${name} at ${address} is no longer a member`),
    ...refusals.map(({ path }) => path),
    ...(store === otherStore ? [] : [`image: ${store} → ${otherStore}`]),
    ...steps.flatMap(({ kind, title, why }) => (kind === "write" ? [title] : why)),
  ];
  return [...new Set(found)];
}
