import { compileSpec } from "../../../cluster/compile";
import { predatesOf, withFormerDefaults } from "../../../cluster/new-defaults";
import { inputOf } from "../../../cluster/input";
import { sameSpec, withDaemonOf, withoutInstances } from "../../../cluster/same";
import { snake } from "../../../cluster/objects/attributes";
import type { ClusterSpec, ClusterSpecInput } from "../../../cluster/spec";
import { findFamily } from "../../../cluster/version";
import { differences } from "../../../plan/change";
import type { Value } from "../../framework";
import { type PeerReference, unmanaged } from "../peer-reference";
import type { ClusterModel } from "./schema";
import { SPEC_ATTRIBUTES, specInput } from "./spec-input";

/** A state that was updated to the current spec, and the changes that it had missed. */
interface Followed {
  readonly state: ClusterModel;
  /** One clause for each difference; empty if the state was up to date. */
  readonly missed: readonly string[];
}

/**
 * Updates a state to the current spec. Several inputs can lead to the same spec, so attributes that already fit stay as they are, and a plan shows
 * only the others. The state is not changed if this release doesn't know the version of Milvus. Secrets always stay as the state has them.
 */
export function follow(state: ClusterModel, found: ClusterSpec): Followed {
  const known = specOf(state, found);
  const inForce = {
    ...withoutInstances(found),
    secrets: known?.secrets,
    secretConfig: known?.secretConfig,
  };
  if ((known && sameSpec(known, inForce)) || !findFamily(inForce.version)) return { state, missed: [] };
  const spec = known ? withDaemonOf(inForce, known) : inForce;
  const names = ["registry", ...SPEC_ATTRIBUTES.filter((name) => name !== "peers")] as const;
  const followed = names.reduce<ClusterModel>(
    (found, name) => ifItAsksFor(spec, { ...found, [name]: state[name] }, found),
    {
      ...state,
      ...specAttributes(inputOf(spec)),
      peers: peersOf(spec, state.peers),
      secret_config: state.secret_config,
    },
  );
  return { state: withDefaults(followed, state.peers, spec), missed: known ? differences(known, spec) : [] };
}

/** The spec that a state describes, with the defaults that applied when the current spec was made. */
export function specOf(state: ClusterModel, current: ClusterSpec): ClusterSpec | undefined {
  return compileSpec(withFormerDefaults(specInput(state), predatesOf(current))).spec;
}

/** The attributes for an input, without peers and secrets: the reverse of specInput. */
export function specAttributes(input: ClusterSpecInput): Partial<ClusterModel> {
  const { config, security, resourceShares, ...others } = input;
  // Programs leave the default out.
  const internalPorts = security?.internalPorts === "closed" ? undefined : security?.internalPorts;
  const text = config && Object.fromEntries(Object.entries(config).map(([k, v]) => [k, String(v)]));
  const known = {
    ...others,
    security: security && { ...security, internalPorts },
    resourceShares: resourceShares ? undefined : resourceShares,
    peers: undefined,
    secretConfig: undefined,
    outsideSecrets: undefined,
    backupSecrets: undefined,
  };
  const given = { ...(snakeKeys(known) as object), config: text };
  const all = Object.fromEntries(SPEC_ATTRIBUTES.map((name) => [name, null]));
  const set = Object.entries(given).filter(([, value]) => value !== undefined);
  return { ...all, ...Object.fromEntries(set) } as Partial<ClusterModel>;
}

function ifItAsksFor(spec: ClusterSpec, candidate: ClusterModel, otherwise: ClusterModel): ClusterModel {
  const asked = specOf(candidate, spec);
  return asked && sameSpec(asked, spec) ? candidate : otherwise;
}

/** Peers that the state knows keep their logins. */
function peersOf(spec: ClusterSpec, known: readonly PeerReference[]): PeerReference[] {
  return inputOf(spec).peers.map((peer) => {
    const own = known.find(({ name }) => name === peer.name) ?? unmanaged(peer.name, peer.address);
    return { ...own, ...DEFAULTS, ...(snakeKeys(peer) as object) };
  });
}

/** Attributes of a peer that the program may leave out. */
const DEFAULTS = { roles: null } as const;

/** `roles` may be null or list all roles, which means the same. It stays as it is in the state. */
function withDefaults(found: ClusterModel, known: readonly PeerReference[], spec: ClusterSpec): ClusterModel {
  const peers = found.peers.map((peer) => {
    const own = known.find(({ name }) => name === peer.name);
    const said = Object.keys(DEFAULTS).map((name) => [name, own?.[name as keyof typeof DEFAULTS]]);
    return own ? { ...peer, ...(Object.fromEntries(said) as object) } : peer;
  });
  return ifItAsksFor(spec, { ...found, peers }, found);
}

function snakeKeys(value: unknown): Value | undefined {
  if (Array.isArray(value)) return value.map((item) => snakeKeys(item) as Value);
  if (typeof value !== "object" || value === null) return value as Value | undefined;
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(members.map(([name, member]) => [snake(name), snakeKeys(member) as Value]));
}
