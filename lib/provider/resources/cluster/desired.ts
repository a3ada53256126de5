import { compileSpec } from "../../../cluster/compile";
import { type Predates, withNewDefaults } from "../../../cluster/new-defaults";
import type { ClusterSpec, ClusterSpecInput, CompileResult } from "../../../cluster/spec";
import { unknownAddress } from "../../../cluster/unknown-address";
import {
  DiagnosticsError,
  hasUnknown,
  UNKNOWN,
  type Diagnostic,
  type DraftModel,
  type Value,
} from "../../framework";
import type { ClusterAttributes, ClusterModel } from "./schema";
import type { SecretMarks } from "./secrets";
import { SPEC_ATTRIBUTES, specInput, type SpecAttributes } from "./spec-input";

/** The cluster that a plan describes, as far as that is known. */
export interface Desired {
  readonly input: ClusterSpecInput;
  /** One result, or one for each kind of stand-in if addresses are unknown. */
  readonly results: readonly [CompileResult, ...CompileResult[]];
  readonly addressesKnown: boolean;
}

/**
 * Replace addresses that are not known yet, so that everything else can be checked. There are three kinds, because MinIO's layout depends on
 * them: it uses the names of peers if addresses are IPs, otherwise the addresses, and orders drives differently if these count up by one.
 */
const STAND_INS: readonly [StandIn, ...StandIn[]] = [
  unknownAddress,
  (i) => `peer-${i + 1}.unknown.invalid`,
  (i) => `peer-${"x".repeat(i + 1)}.unknown.invalid`,
];

type StandIn = (i: number, virtualIp: string | undefined) => string;
type Draft = DraftModel<ClusterAttributes>;

/** Undefined if more than the addresses of peers is unknown. `predates`: see withNewDefaults. */
export function desired(planned: Draft, marks: SecretMarks, predates: Predates = {}): Desired | undefined {
  const { peers } = planned;
  if (peers === UNKNOWN || peers.some((p) => p === UNKNOWN)) return undefined;
  const addressesKnown = peers.every((p) => p !== UNKNOWN && p.address !== UNKNOWN);
  const [first, ...others] = STAND_INS;
  const inputFor = (standIn: StandIn): ClusterSpecInput | undefined => {
    const found = inputWith(planned, standIn);
    return found && withNewDefaults({ ...found, ...marks }, predates);
  };
  const input = inputFor(first);
  if (!input) return undefined;
  const alternatives = addressesKnown ? [] : others.map((standIn) => inputFor(standIn)!);
  return { input, results: [compileSpec(input), ...alternatives.map(compileSpec)], addressesKnown };
}

function inputWith(planned: Draft, standIn: StandIn): ClusterSpecInput | undefined {
  const members = planned.peers as Exclude<Draft["peers"], typeof UNKNOWN>;
  const virtualIp = typeof planned.virtual_ip === "string" ? planned.virtual_ip : undefined;
  const peers = members.map((p, i) => {
    if (p === UNKNOWN) return UNKNOWN;
    const { name, roles, address } = p;
    return { name, roles, address: address === UNKNOWN ? standIn(i, virtualIp) : address };
  });
  const draft = { ...planned, peers, secret_config: onlyKeys(planned.secret_config) };
  if (hasUnknown(SPEC_ATTRIBUTES.map((name) => draft[name]) as Value)) return undefined;
  return specInput(draft as SpecAttributes);
}

/** The spec has only the keys, so the values may still be unknown. */
function onlyKeys(config: Draft["secret_config"]): Draft["secret_config"] {
  if (config === UNKNOWN || config === null) return config;
  return Object.fromEntries(Object.keys(config).map((key) => [key, ""]));
}

/** The spec of a model without unknown values. Throws a DiagnosticsError with all problems. */
export function compiled(m: ClusterModel, marks: SecretMarks = {}, predates: Predates = {}): ClusterSpec {
  const { spec, problems } = compileSpec(withNewDefaults({ ...specInput(m), ...marks }, predates));
  if (spec) return spec;
  const errors = problems.filter((p) => p.severity === "error");
  throw new DiagnosticsError(errors.map((p) => ({ severity: "error", summary: p.message })));
}

/** Refuses during an apply what the plan could not know. */
export function refuse(problems: readonly Diagnostic[]): void {
  if (problems.length > 0) throw new DiagnosticsError(problems);
}
