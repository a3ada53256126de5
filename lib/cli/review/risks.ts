import { driftText } from "../../plan/drift";
import { type ClusterChange, drift } from "./attributes";
import type { Fate, Plan } from "./plan-json";
import type { Specs } from "./specs";
import { type StepRow, type Steps, stops } from "./steps";

interface Rule {
  readonly level: "error" | "warning";
  /** What the rule looks for, in a sentence. */
  readonly text: string;
}

/** All kinds of risks. Don't change their ids: scripts and code scanning use them. */
export const RULES = {
  "data-deleted": { level: "error", text: "A cluster is destroyed with its data." },
  "cluster-destroyed": { level: "error", text: "A cluster is destroyed; its data stays." },
  "cluster-replaced": { level: "error", text: "A cluster is destroyed and recreated, empty." },
  "credentials-lost": {
    level: "error",
    text: "The CA and the secrets of a cluster that stays are deleted.",
  },
  "peer-replaced": { level: "error", text: "A VM is taken out of its cluster and prepared again." },
  "peer-destroyed": { level: "error", text: "A VM is taken out of a cluster that stays." },
  "change-refused": { level: "error", text: "A formed cluster can't be changed this way." },
  "plan-failed": { level: "error", text: "Terraform failed while planning." },
  "rows-deleted": { level: "error", text: "A collection is dropped or replaced, or gets a shorter TTL." },
  "access-lost": { level: "warning", text: "A password, grant or name that clients may use stops working." },
  "cluster-forgotten": {
    level: "warning",
    text: "A cluster is removed from Terraform's state, and keeps running.",
  },
  "protection-off": { level: "warning", text: "Deletion protection is switched off." },
  "delete-data-on": { level: "warning", text: "Destroying the cluster will delete its data from now on." },
  "service-stops": { level: "warning", text: "Reads or writes stop for a while." },
  "changed-by-hand": { level: "warning", text: "Manual changes on a peer are undone." },
  "unfinished-change": { level: "warning", text: "An earlier change has not ended." },
  "known-later": {
    level: "warning",
    text: "The steps or files depend on values that are only known during the apply.",
  },
  "second-look": { level: "warning", text: "Allowed, but needs review." },
  "plan-incomplete": { level: "warning", text: "Terraform postpones some changes." },
} as const satisfies Readonly<Record<string, Rule>>;

type RuleId = keyof typeof RULES;

const ORDER = ["error", "warning"];

function compareLevels(a: string, b: string): number {
  return ORDER.indexOf(a) - ORDER.indexOf(b);
}

/** One thing that a reviewer must not overlook. */
export interface Risk {
  readonly rule: RuleId;
  readonly level: "error" | "warning";
  /** Address of the resource; undefined if the risk is about the whole plan. */
  readonly address?: string;
  readonly message: string;
}

export function risk(rule: RuleId, message: string, address?: string): Risk {
  return { rule, level: RULES[rule].level, message, ...(address === undefined ? {} : { address }) };
}

/** The most serious ones first, otherwise in the order in which they were found. */
export function ordered(risks: readonly Risk[]): Risk[] {
  return [...risks].sort((a, b) => compareLevels(a.level, b.level));
}

export function planRisks({ errored, incomplete }: Plan): Risk[] {
  return [
    ...(errored
      ? [
          risk(
            "plan-failed",
            "Terraform failed while planning. Its own output says why. This plan can't be applied",
          ),
        ]
      : []),
    // A failed plan is always incomplete.
    ...(incomplete && !errored
      ? [
          risk(
            "plan-incomplete",
            "Terraform postpones some changes: they are not in the steps below, and need another plan",
          ),
        ]
      : []),
  ];
}

export function clusterRisks(c: ClusterChange, fate: Fate, specs: Specs, steps: Steps): Risk[] {
  const found = (rule: RuleId, message: string): Risk => risk(rule, message, c.address);
  return [
    ...endRisks(c, fate, found),
    ...(fate === "changed" ? switchRisks(c, found) : []),
    ...(steps.change?.refusals ?? []).map(({ message }) => found("change-refused", message)),
    ...(fate === "changed"
      ? drift(c).map((d) =>
          d.kind === "certificate"
            ? found("second-look", `an apply renews certificates: ${driftText(d)}`)
            : found("changed-by-hand", `an apply reverts what was changed manually: ${driftText(d)}`),
        )
      : []),
    ...(steps.differs && steps.rows.length > 0 ? [found("unfinished-change", UNFINISHED)] : []),
    ...stopRisks(steps.rows, found),
    ...secondLooks(fate, specs, steps).map((message) => found("second-look", message)),
    ...unknownTexts(specs, fate, steps).map((message) => found("known-later", message)),
  ];
}

type Found = (rule: RuleId, message: string) => Risk;

const UNFINISHED =
  "these steps don't lead from the recorded cluster to the planned one: an earlier change is unfinished (see " +
  "milvus-onprem jobs list), or another release has created the plan; the plan's own steps are shown";

/** Risks of a cluster that is destroyed, or forgotten by Terraform. */
function endRisks({ before }: ClusterChange, fate: Fate, found: Found): Risk[] {
  const name = String(before?.name);
  if (fate === "forgotten")
    return [found("cluster-forgotten", `Terraform forgets cluster ${name}; it keeps running`)];
  if (fate !== "destroyed" && fate !== "replaced") return [];
  const again = fate === "replaced" ? ", and an empty one is created in its place" : "";
  if (before?.on_destroy === "delete_data")
    return [
      found(
        "data-deleted",
        `cluster ${name} is destroyed WITH ALL ITS DATA (on_destroy is delete_data)${again}; nothing brings the data back`,
      ),
    ];
  return [
    found(
      fate === "replaced" ? "cluster-replaced" : "cluster-destroyed",
      `cluster ${name} is destroyed${again}; its data stays on the VMs (on_destroy is keep_data)`,
    ),
  ];
}

function switchRisks({ before, after }: ClusterChange, found: Found): Risk[] {
  const turned = (name: string, from: unknown, to: unknown): boolean =>
    before?.[name] === from && after?.[name] === to;
  return [
    ...(turned("deletion_protection", true, false)
      ? [
          found(
            "protection-off",
            "deletion protection is switched off: from then on the cluster can be destroyed",
          ),
        ]
      : []),
    ...(turned("on_destroy", "keep_data", "delete_data")
      ? [
          found(
            "delete-data-on",
            "from then on destroying the cluster deletes its data: on_destroy becomes delete_data",
          ),
        ]
      : []),
  ];
}

function stopRisks(rows: readonly StepRow[], found: Found): Risk[] {
  return rows.filter(stops).map(({ title, impact }) => {
    const stopped = (["reads", "writes"] as const).filter((kind) => impact![kind] === "stop");
    return found(
      "service-stops",
      `${stopped.join(" and ")} stop while this runs: ${title}; ${impact!.detail}`,
    );
  });
}

/** Warnings of the plan engine, except about steps that stop clients, which have a risk of their own. Warnings about the layout
 * are only for new clusters, unless they are lasting. */
function secondLooks(fate: Fate, { problems }: Specs, { change, rows }: Steps): string[] {
  const isNew = fate === "created" || fate === "replaced";
  const ofLayout = problems.filter(({ severity, lasting }) => severity === "warning" && (isNew || lasting));
  const told = rows.filter(stops).map(({ title }) => title);
  const ofChange = (change?.warnings ?? []).filter(
    ({ message }) => !told.some((title) => message.includes(title)),
  );
  return [...ofLayout, ...ofChange].map(({ message }) => message);
}

function unknownTexts({ unknownAddresses: names }: Specs, fate: Fate, { rows, presumed }: Steps): string[] {
  if (presumed && rows.length === 0)
    return [
      "the steps depend on values that are only known during the apply, so neither steps nor files can be shown",
    ];
  if (names.length === 0) return [];
  const what = `the address of ${names.join(", ")} is only known during the apply`;
  return fate === "created"
    ? [`${what}: no file that holds it can be shown`]
    : [
        `${what}: the steps below are those for an address that stays, and an apply that finds another one is rejected`,
      ];
}
