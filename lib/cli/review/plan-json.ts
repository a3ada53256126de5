import type { Readable } from "node:stream";
import { z } from "zod";
import { NotText, readStream, readText } from "../../util/user-text";
import { UsageError } from "../exit";
import { mistyped } from "./plan-types";

/** What a review reads of `terraform show -json PLANFILE`: https://developer.hashicorp.com/terraform/internals/json-format */
export interface Plan {
  /** Managed resources of our own provider, in the plan's order. */
  readonly ours: readonly ResourceChange[];
  /** How many resources of other providers change. */
  readonly others: number;
  /** Terraform failed while planning. What it refused is not in the plan. */
  readonly errored: boolean;
  /** Some changes need another plan after this one. */
  readonly incomplete: boolean;
}

const values = z.record(z.string(), z.unknown());

const changed = z.object({
  mode: z.enum(["managed", "data", "ephemeral"]),
  type: z.string(),
  change: z.object({ actions: z.string().array() }),
});

const resourceChange = z.object({
  address: z.string(),
  type: z.string(),
  /** Key of an object that a replacement has left behind. */
  deposed: z.string().optional(),
  change: z.object({
    actions: z.enum(["no-op", "read", "create", "update", "delete", "forget"]).array().min(1),
    before: values.nullish(),
    after: values.nullish(),
    after_unknown: z.unknown(),
    before_sensitive: z.unknown(),
    after_sensitive: z.unknown(),
  }),
});

export type ResourceChange = z.infer<typeof resourceChange>;

const document = z.object({
  format_version: z.string(),
  errored: z.boolean().optional(),
  complete: z.boolean().optional(),
  resource_changes: z.unknown().array().optional(),
  resource_drift: z
    .object({ address: z.string(), change: z.object({ after: values.nullish() }) })
    .array()
    .optional(),
});

/** Reads a plan. `source` says in errors where the text is from. */
export function parsePlan(text: string, source: string): Plan {
  const json = parsed(text, source);
  const found = document.safeParse(json);
  if (!found.success) throw new Error(`${source} is not a Terraform plan: ${reason(found.error)}. ${HOW}`);
  const { format_version, errored = false, complete = true, resource_changes: changes = [] } = found.data;
  if (!/^1\.\d+$/.test(format_version)) {
    throw new Error(
      `${source} is a plan of format ${format_version}; this program reads format 1, which Terraform writes since 1.1. ` +
        "Use a newer release of milvus-onprem, or of Terraform where the number is below 1.",
    );
  }
  if (Object.hasOwn(json as object, "values"))
    throw new Error(`${source} is a state, not a plan: terraform show was given no plan file. ${HOW}`);
  const managed = changes.map((c, i) => read(changed, c, `${source}: resource_changes[${i}]`));
  const isOurs = managed.map(({ mode, type }) => mode === "managed" && type.startsWith("milvus_"));
  return {
    ours: changes
      .filter((_, i) => isOurs[i])
      .map((c) => checked(read(resourceChange, c, `${source}: a milvus resource`), source))
      .map((c) => withCurrentRows(c, found.data)),
    others: managed.filter(({ mode, change }, i) => mode === "managed" && !isOurs[i] && acts(change)).length,
    errored,
    incomplete: !complete,
  };
}

/** For a resource that was removed from the program, `before` is from the last apply, and only the drift has the refreshed values. */
function withCurrentRows(resource: ResourceChange, plan: z.infer<typeof document>): ResourceChange {
  const { type, address, change } = resource;
  const current = plan.resource_drift?.find((drift) => drift.address === address)?.change.after;
  if (type !== "milvus_collection" || !change.before || !current) return resource;
  return {
    ...resource,
    change: { ...change, before: { ...change.before, rows: current.rows, loaded: current.loaded } },
  };
}

function checked(resource: ResourceChange, source: string): ResourceChange {
  const { actions, before, after } = resource.change;
  const problem =
    mistyped(resource.type, before, "before") ??
    mistyped(resource.type, after, "after") ??
    (actions.includes("update") && !(before && after) ? "an update needs before and after" : undefined);
  if (problem === undefined) return resource;
  throw new Error(`${source}: ${resource.address} has an unexpected format: ${problem}. ${HOW}`);
}

const HOW = "Create it with: terraform plan -out plan && terraform show -json plan > plan.json";

const notJson = (source: string): string => `${source} is a plan file, not its JSON. ${HOW}`;

function parsed(text: string, source: string): unknown {
  if (text.startsWith("PK")) throw new Error(notJson(source));
  if (text.trim() === "") throw new Error(`${source} is empty. ${HOW}`);
  try {
    return JSON.parse(text);
  } catch (error) {
    const messages = text.startsWith('{"@level"');
    const what = messages
      ? "holds the messages of terraform plan -json, not the plan"
      : `is not JSON: ${(error as Error).message}`;
    throw new Error(`${source} ${what}. ${HOW}`);
  }
}

function read<T>(schema: z.ZodType<T>, value: unknown, where: string): T {
  const found = schema.safeParse(value);
  if (found.success) return found.data;
  throw new Error(`${where} has an unexpected format: ${reason(found.error)}. ${HOW}`);
}

/** The first thing that is wrong, without any value. */
function reason({ issues }: z.ZodError): string {
  const { path, message } = issues[0]!;
  return path.length === 0 ? message : `${path.join(".")}: ${message}`;
}

function acts({ actions }: { actions: readonly string[] }): boolean {
  return !actions.every((action) => action === "no-op" || action === "read");
}

/** Reads a file, or standard input without a file or with "-". */
export async function readPlan(
  file: string | undefined,
  stdin: Readable & { isTTY?: boolean },
): Promise<Plan> {
  if (file !== undefined && file !== "-") return parsePlan(await textOf(file, readText(file)), file);
  if (file === undefined && stdin.isTTY)
    throw new UsageError(
      "no plan: name a file, or pipe one in: terraform show -json plan | milvus-onprem review",
    );
  return parsePlan(await textOf("standard input", readStream(stdin)), "standard input");
}

async function textOf(source: string, reading: Promise<string>): Promise<string> {
  return reading.catch((error: Error) => {
    const isPlanFile = error instanceof NotText && error.isZip;
    throw new Error(isPlanFile ? notJson(source) : `cannot read the plan: ${error.message}`);
  });
}

/** What a plan does to a resource. */
export type Fate = "created" | "changed" | "replaced" | "destroyed" | "forgotten" | "unchanged";

/** Translates the actions of a plan. A forgotten resource only leaves Terraform's state, and keeps running. */
export function fateOf(actions: readonly string[]): Fate {
  const does = (action: string): boolean => actions.includes(action);
  if (does("delete")) return does("create") ? "replaced" : "destroyed";
  if (does("forget")) return "forgotten";
  if (does("create")) return "created";
  return does("update") ? "changed" : "unchanged";
}
