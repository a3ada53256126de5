/** A review must not find "no risk" in values that it misreads, so a plan with other types than the provider's is rejected. */
import { KINDS } from "../../cluster/schema/objects";
import type { Attributes } from "../../provider/framework";
import { objectType } from "../../provider/framework/codec";
import type { Type } from "../../provider/protocol/value";
import { clusterAttributes } from "../../provider/resources/cluster/schema";
import { objectSchema } from "../../provider/resources/objects/schema";
import { peerAttributes } from "../../provider/resources/peer/schema";

const RESOURCES: Readonly<Record<string, Attributes>> = {
  milvus_cluster: clusterAttributes,
  milvus_peer: peerAttributes,
  ...Object.fromEntries(KINDS.map((kind) => [`milvus_${kind}`, objectSchema(kind).attributes])),
};

/** The first attribute of a resource that has a wrong type, without its value. Attributes of other releases are skipped. */
export function mistyped(resource: string, values: unknown, path: string): string | undefined {
  const attributes = RESOURCES[resource];
  return attributes && problems(objectType(attributes), values, path)[0];
}

function problems(type: Type, value: unknown, path: string): string[] {
  if (value === null || value === undefined) return [];
  const kind = typeof type === "string" ? type : type[0];
  const found = Array.isArray(value) ? "list" : typeof value === "boolean" ? "bool" : typeof value;
  if (found !== (kind === "map" ? "object" : kind)) return [`${path}: expected ${kind}, received ${found}`];
  if (typeof type === "string") return [];
  return Object.entries(value).flatMap(([name, member]) => {
    const inner = type[0] !== "object" ? type[1] : Object.hasOwn(type[1], name) && type[1][name];
    return inner ? problems(inner, member, `${path}.${name}`) : [];
  });
}
