/** What Milvus can change in place, by release series (milvus.proto; milvus-io/milvus#39902 and #45616). */
import { canonicalJson } from "../../cluster/canonical";
import { isVectorType } from "../../cluster/objects/features";
import type { Declared, DeclaredField, DeclaredIndex, Params } from "../../cluster/schema/objects";
import { changedKeys, type Effect, type ObjectStep, propertySteps } from "./step";

type Collection = Declared<"collection">;

/** Milvus rejects a change of these while the collection is loaded (internal/proxy/task.go). */
const NEEDS_RELEASE = /^(mmap\.enabled|lazyload\.enabled|warmup)/;

export function* collectionSteps(from: Collection, to: Collection, series: number): Iterable<ObjectStep> {
  const downtime = from.loaded ? "downtime" : undefined;
  const replaceUnless = (isPossible: boolean): Effect | undefined => (isPossible ? undefined : "replace");
  const scalars = {
    name: undefined,
    shards: "replace",
    partitions: "replace",
    dynamicField: replaceUnless(series >= 206 && to.dynamicField),
    consistencyLevel: replaceUnless(series >= 205),
  } as const;
  for (const [setting, effect] of Object.entries(scalars)) {
    const [was, is] = [from, to].map((c) => c[setting as keyof typeof scalars]);
    if (is !== undefined && is !== was)
      yield { setting, effect, title: `change ${setting} from ${was} to ${is}` };
  }
  for (const key of changedKeys(from.fields, to.fields, (f) => canonicalJson(normalised(f)))) {
    const [title, isPossible] = fieldChange(key, from.fields[key], to.fields[key], series);
    yield { setting: "fields", key, title, effect: replaceUnless(isPossible) };
  }
  for (const key of changedKeys(from.functions, to.functions, (f) =>
    canonicalJson({ ...f, params: paramsText(f.params) }),
  ))
    yield { setting: "functions", key, title: `change function ${key}`, effect: "replace" };
  if (from.ttlSeconds !== to.ttlSeconds) yield ttlStep(from.ttlSeconds, to.ttlSeconds);
  for (const step of propertySteps(from.properties, to.properties, series))
    yield { ...step, effect: NEEDS_RELEASE.test(step.key!) ? downtime : undefined };
  for (const key of changedKeys(from.indexes, to.indexes, indexText)) {
    const [was, is] = [from.indexes?.[key], to.indexes?.[key]];
    const title = is
      ? `${was ? "rebuild" : "create"} the index on ${key}: ${indexText(is)}`
      : `drop the index on ${key}`;
    yield { setting: "indexes", key, title, effect: was && downtime };
  }
  if (from.loaded !== to.loaded)
    yield { setting: "loaded", title: to.loaded ? "load it" : "release it", effect: downtime };
  else if (to.loaded && to.replicas !== undefined && to.replicas !== from.replicas) {
    const title = `change replicas from ${from.replicas} to ${to.replicas}`;
    yield { setting: "replicas", title, effect: series >= 205 ? undefined : downtime };
  }
}

function fieldChange(
  name: string,
  from: DeclaredField | undefined,
  to: DeclaredField | undefined,
  series: number,
): [title: string, isPossible: boolean] {
  if (!to) return [`remove field ${name}`, false];
  if (!from) return [`add field ${name}`, series >= 206 && to.nullable && !isVectorType(to.type)];
  const [was, is] = [normalised(from), normalised(to)];
  const keys = changedKeys(was, is);
  const details = keys.map((key) => `${key} from ${was[key] ?? "none"} to ${is[key] ?? "none"}`);
  const isLimit = keys.every((key) => key === "maxLength" || key === "maxCapacity");
  return [`change field ${name}: ${details.join(", ")}`, series >= 205 && isLimit];
}

/** Milvus returns JSON and floats in its own spelling. */
function normalised(f: DeclaredField): Record<string, unknown> {
  const { analyzerParams: json, defaultValue: value, type } = f;
  const number =
    type === "Float" ? Math.fround(Number(value)) : type === "Double" ? Number(value) : undefined;
  return {
    ...f,
    analyzerParams: json && canonicalJson(JSON.parse(json)),
    defaultValue: value === undefined ? undefined : String(number ?? value),
  };
}

function ttlStep(from = Infinity, to = Infinity): ObjectStep {
  const title = to === Infinity ? "remove the TTL" : `set the TTL to ${to} s`;
  return { setting: "ttlSeconds", title, effect: to < from ? "expiry" : undefined };
}

function indexText({ type, metric, params }: DeclaredIndex): string {
  return [type, metric, paramsText(params)].filter(Boolean).join(", ");
}

function paramsText(params: Params = {}): string {
  return Object.entries(params)
    .map(([key, value]) => `${key}=${value}`)
    .sort()
    .join(", ");
}
