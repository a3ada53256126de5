import type { SpecReply } from "../../../api/wire";
import { compileSpec } from "../../../cluster/compile";
import { type Predates, predatesOf, withFormerDefaults } from "../../../cluster/new-defaults";
import { isSamePlace } from "../../../cluster/host";
import { withDaemonOf } from "../../../cluster/same";
import type { ClusterSpec, PeerSpec, Problem } from "../../../cluster/spec";
import type { Change } from "../../../plan/change";
import type { Drift } from "../../../plan/drift";
import { crowdedRefusals, type Loaded } from "../../../plan/crowded";
import { showsNoFirewall } from "../../../plan/firewall";
import { showsShares } from "../../../plan/summary";
import { planRoute } from "../../../plan/route";
import { UNKNOWN, type Diagnostic, type DraftModel } from "../../framework";
import type { ClusterAttributes, ClusterModel } from "./schema";
import { attributePath, specInput } from "./spec-input";

/** The spec that the peers reported last. It is stored next to the state, so that a plan works without the peers. */
export type InForce = Pick<SpecReply, "generation" | "spec" | "unfinished">;

/** Terraform's private data of a cluster. */
type Private = Record<string, unknown>;

export function remember(kept: Private, { generation, spec, unfinished }: InForce): void {
  kept.inForce = { generation, spec, unfinished };
}

/** `loaded` is undefined if no peer answered. The job checks again before it changes anything. */
export function rememberLoaded(kept: Private, loaded: readonly Loaded[] | undefined): void {
  kept.loaded = loaded;
}

/** As last reported by the peers. */
export const driftOf = ({ drift }: ClusterModel): readonly Drift[] => (drift ?? []) as readonly Drift[];

/** Undefined if no peer has been asked yet. */
export function lastHeard(kept: Private): InForce | undefined {
  return kept.inForce as InForce | undefined;
}

/** The defaults that an existing cluster predates. */
export function predates(kept: Private, prior: ClusterModel): Predates {
  const known = lastHeard(kept);
  if (known) return predatesOf(known.spec);
  return {
    firewall: showsNoFirewall(prior.links ?? []) && !prior.security?.internal_ports,
    resourceShares: !showsShares(prior.resilience ?? []),
  };
}

/** The spec that a change starts from: what the peers reported last, otherwise what the state describes. */
export function startOf(
  kept: Private,
  prior: ClusterModel,
): Pick<InForce, "spec" | "unfinished"> | undefined {
  const known = lastHeard(kept);
  if (known) return known;
  const input = specInput(prior);
  const { spec } = compileSpec(withFormerDefaults(input, predates(kept, prior)));
  return spec && { spec };
}

/** A change, and the spec that it leads to. */
export interface Planned extends Change {
  readonly to: ClusterSpec;
}

/** `next` is the program's spec, which has no instances of VMs. */
export function changeOf(kept: Private, prior: ClusterModel, ids: PeerIds, next: ClusterSpec): Planned {
  const start = startOf(kept, prior);
  if (!start) return { steps: [], refusals: [], warnings: [], to: next };
  const to = withInstances(next, start.spec, prior, ids);
  const change = planRoute(start.spec, withDaemonOf(to, start.spec), start.unfinished?.spec, driftOf(prior));
  const refusals = [
    ...change.refusals,
    ...crowdedRefusals(start.spec, to, (kept.loaded ?? []) as readonly Loaded[]),
  ];
  return { ...change, refusals, to };
}

export function problemsOf({ refusals, warnings }: Pick<Change, "refusals" | "warnings">): Diagnostic[] {
  return [
    ...refusals.map((p) => diagnostic(p, "A formed cluster cannot be changed this way")),
    ...warnings.map((p) => diagnostic(p, "This change needs review")),
  ];
}

function diagnostic({ severity, path, message }: Problem, summary: string): Diagnostic {
  const at = path === "" ? {} : { path: attributePath(path) };
  return { severity, summary, detail: `${message}.`, ...at };
}

/** Ids of the peers' milvus_peers, in order; undefined for one that isn't created yet. */
type PeerIds = readonly (string | undefined)[];

/** Stands for an instance that the apply will create. */
const YET_TO_COME = "yet-to-come";

/**
 * Adds instances to the spec, which distinguish a new VM from the one that had its name and address before, e.g. after `terraform apply
 * -replace` of its milvus_peer. They come from the current spec. The first VM of a peer has none there, so the state is compared, too.
 */
export function withInstances(
  spec: ClusterSpec,
  inForce: ClusterSpec,
  prior: ClusterModel,
  ids: PeerIds,
): ClusterSpec {
  const peers = spec.peers.map((peer, i) => {
    const there = inForce.peers.find((p) => isSamePlace(p, peer));
    const before = prior.peers.find((p) => isSamePlace(p, peer))?.peer_id;
    const instance = there && instanceOf(ids[i], there, before);
    return instance === undefined ? peer : { ...peer, instance };
  });
  return { ...spec, peers };
}

/** Whether the VM of a new milvus_peer could not be inspected. It may be the current member. */
export function hasUnseenVm(
  { peers }: Pick<DraftModel<ClusterAttributes>, "peers">,
  inForce: ClusterSpec,
): boolean {
  if (peers === UNKNOWN) return false;
  return peers.some((peer) => {
    if (peer === UNKNOWN || peer.peer_id !== UNKNOWN || peer.host_key !== UNKNOWN) return false;
    return inForce.peers.some(({ name, address }) => name === peer.name && address === peer.address);
  });
}

/** Whether a VM will be replaced by one that isn't prepared yet. */
export function hasInstanceToCome({ peers }: ClusterSpec): boolean {
  return peers.some(({ instance }) => instance === YET_TO_COME);
}

export function peerIds({ peers }: Pick<DraftModel<ClusterAttributes>, "peers">): PeerIds {
  if (peers === UNKNOWN) return [];
  return peers.map((peer) => (peer === UNKNOWN || peer.peer_id === UNKNOWN ? undefined : peer.peer_id));
}

function instanceOf(id: string | undefined, there: PeerSpec, before: string | undefined): string | undefined {
  // If the state has no milvus_peer for a member, a new one is for the member's current VM.
  if (!before) return there.instance;
  if (id === undefined) return YET_TO_COME;
  // An id without a third part is that of the current VM: see peer/membership.ts.
  return id === before ? there.instance : (id.split("/")[2] ?? there.instance);
}
