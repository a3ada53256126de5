import { errorIf } from "../../../cluster/checks/problem";
import { restoreProblem, restoreTitle } from "../../../cluster/restore-from";
import type { ClusterSpec, ClusterSpecInput, CompileResult, Problem } from "../../../cluster/spec";
import { checkNewPeerName } from "../../../cluster/validators";
import { clientEndpoint } from "../../../cluster/virtual-ip";
import { openPortsWarnings } from "../../../plan/firewall";
import { formSteps } from "../../../plan/form";
import { overview } from "../../../plan/overview";
import { knownVulnerabilities } from "../../../plan/vulnerabilities";
import { links, summary } from "../../../plan/summary";
import { hasUnknown, UNKNOWN, type Diagnostics, type DraftModel, type PlanContext } from "../../framework";
import {
  changeOf,
  hasInstanceToCome,
  hasUnseenVm,
  lastHeard,
  peerIds,
  predates,
  problemsOf,
  startOf,
  type Planned,
} from "./changes";
import { ACCESS_INPUTS, accessText, endpointsOf, rendered } from "./described";
import { desired, type Desired } from "./desired";
import { capitalised } from "./peers";
import type { ClusterAttributes, ClusterModel } from "./schema";
import { mustCheckOutsideSecrets, refuseOtherSecrets, secretMarks, secretProblems } from "./secrets";
import { attributePath } from "./spec-input";

type Draft = DraftModel<ClusterAttributes>;

/** Checks the whole spec, and says what an apply will do. */
export function planCluster(c: PlanContext<ClusterAttributes>): void {
  if (c.prior !== null) refuseOtherSecrets(c, c.prior);
  if (c.prior !== null && c.changed("token")) c.planned.context = c.planned.read_token = UNKNOWN;
  if (ACCESS_INPUTS.some(c.changed))
    c.planned.access = ACCESS_INPUTS.some((name) => hasUnknown(c.planned[name]))
      ? UNKNOWN
      : accessText(c.planned as ClusterModel);
  if (c.prior !== null && c.planned.restore_from !== null && c.changed("restore_from")) restoresNothing(c);
  const marks = secretMarks(c.planned, c.prior, lastHeard(c.private)?.spec);
  const wanted =
    marks === UNKNOWN ? undefined : desired(c.planned, marks, c.prior ? predates(c.private, c.prior) : {});
  if (!wanted) return leaveOpen(c);
  // While addresses are unknown, a spec is accepted if any kind of address makes it valid.
  const { problems, spec } = wanted.results.find((result) => result.spec) ?? wanted.results[0];
  // Most warnings matter only for the decision to form the cluster, and later plans don't repeat them.
  const all = problems
    .filter(concerns(wanted))
    .filter((p) => p.severity === "error" || c.prior === null || p.lasting);
  report(c.diagnostics, [...all, ...reservedNames(wanted.input, c.prior)]);
  // Secrets of a formed cluster are checked only when they change.
  if (c.prior === null || mustCheckOutsideSecrets(c.planned, c.prior))
    c.diagnostics.add(...secretProblems(c.planned, wanted.input));
  if (!spec) return;
  report(c.diagnostics, [...openPortsWarnings(spec), ...knownVulnerabilities(spec)]);
  if (c.prior === null) planCreation(c, spec, wanted);
  else if (!wanted.addressesKnown || hasUnseenVm(c.planned, startOf(c.private, c.prior)?.spec ?? spec))
    leaveOpen(c);
  else planUpdate(c, changeOf(c.private, c.prior, peerIds(c.planned), spec), wanted);
}

/** Only new peers are checked: existing ones keep their names. */
function reservedNames({ peers }: ClusterSpecInput, prior: ClusterModel | null): Problem[] {
  const known = prior?.peers.map(({ name }) => name) ?? [];
  return peers.flatMap(({ name }, i) =>
    known.includes(name) ? [] : errorIf(`peers[${i}].name`, checkNewPeerName(name)),
  );
}

/** A user who adds restore_from to an existing cluster probably expects to get data back. */
function restoresNothing({ diagnostics }: PlanContext<ClusterAttributes>): void {
  diagnostics.warning(
    "Nothing is restored into an existing cluster",
    "restore_from only has an effect while a cluster is formed. To restore collections now, run milvus-onprem restore-backup.",
    ["restore_from"],
  );
}

function planCreation(c: PlanContext<ClusterAttributes>, spec: ClusterSpec, wanted: Desired): void {
  const problem = c.planned.restore_from === null ? undefined : restoreProblem(spec);
  if (problem !== undefined)
    c.diagnostics.error("The cluster cannot be formed from a backup", `${capitalised(problem)}.`, [
      "restore_from",
    ]);
  describe(c.planned, spec, wanted);
  // Only a warning appears between the plan and the approval prompt.
  const lines = overview(spec).map((line) => `- ${line}`);
  const details = "For details, see the attributes resilience, links, rollout and rendered.";
  c.diagnostics.warning(`Summary of the new cluster ${spec.name}`, [...lines, "", details].join("\n"));
}

/** Known only after the change. */
const SEEN = ["generation", "leader", "status"] as const;
const DESCRIBED = ["rollout", "drift", "resilience", "links", "rendered", "endpoint", "endpoints"] as const;

/** An unknown value may turn out to be a change, so everything that depends on it is unknown, too. */
function leaveOpen({ planned }: PlanContext<ClusterAttributes>): void {
  for (const name of [...SEEN, ...DESCRIBED]) planned[name] = UNKNOWN;
}

/** Shows the steps for a formed cluster, if any. They may also continue an unfinished change. */
function planUpdate(
  { planned, diagnostics }: PlanContext<ClusterAttributes>,
  change: Planned,
  wanted: Desired,
): void {
  diagnostics.add(...problemsOf(change));
  if (change.steps.length === 0) return;
  describe(planned, change.to, wanted);
  if (hasInstanceToCome(change.to)) planned.rendered = UNKNOWN;
  planned.rollout = change.steps.map(({ title }) => title);
  for (const name of SEEN) planned[name] = UNKNOWN;
}

/** Ignores problems with stand-ins for addresses. */
const concerns =
  ({ addressesKnown }: Desired) =>
  ({ path }: Problem): boolean =>
    addressesKnown || !/^peers\[\d+\]\.address$/.test(path);

function describe(planned: Draft, spec: ClusterSpec, { addressesKnown, results }: Desired): void {
  planned.rollout = hasUnknown(planned.restore_from) ? UNKNOWN : agreed(results, (s) => creation(planned, s));
  planned.resilience = agreed(results, summary);
  planned.links = links(spec);
  planned.drift = [];
  if (!addressesKnown) return;
  planned.rendered = rendered(spec);
  planned.endpoints = endpointsOf(spec);
  planned.endpoint = clientEndpoint(spec);
}

/** Titles of the steps that form a cluster, and of the restoration after that. */
export function creation({ restore_from: from }: Pick<Draft, "restore_from">, spec: ClusterSpec): string[] {
  const backup = from === UNKNOWN ? UNKNOWN : from?.backup;
  const after = typeof backup === "string" ? [restoreTitle(backup, spec)] : [];
  return [...formSteps(spec).map((step) => step.title), ...after];
}

/** The lines if they are the same for all kinds of addresses, otherwise unknown. */
function agreed(
  results: readonly CompileResult[],
  say: (spec: ClusterSpec) => string[],
): string[] | typeof UNKNOWN {
  const [first, ...others] = results.map(({ spec }) => spec && say(spec));
  return first && others.every((lines) => lines?.join("\n") === first.join("\n")) ? first : UNKNOWN;
}

function report(diagnostics: Diagnostics, problems: readonly Problem[]): void {
  for (const { severity, path, message } of problems) {
    diagnostics[severity](capitalised(message), undefined, attributePath(path));
  }
}
