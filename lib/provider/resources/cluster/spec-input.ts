import { configValue } from "../../../cluster/config-value";
import { snake } from "../../../cluster/objects/attributes";
import type { ClusterSpecInput, PeerInput } from "../../../cluster/spec";
import type { PeerReference } from "../peer-reference";
import type { ClusterModel } from "./schema";
import { specAttributes } from "./spec-attributes";

/** Attributes from which the specification is compiled. */
export const SPEC_ATTRIBUTES = [
  "peers",
  "secrets_generation",
  "secret_config",
  ...(Object.keys(specAttributes) as (keyof typeof specAttributes)[]),
] as const;

export type SpecAttributes = Pick<ClusterModel, Exclude<(typeof SPEC_ATTRIBUTES)[number], "peers">> & {
  readonly peers: readonly Pick<PeerReference, "name" | "address" | "roles">[];
};

/** Converts the attributes to the input of compileSpec, which refuses invalid words. */
export function specInput({ peers, config, secret_config, ...m }: SpecAttributes): ClusterSpecInput {
  const given = Object.fromEntries(
    SPEC_ATTRIBUTES.map((name) => [name, (m as Record<string, unknown>)[name]]),
  );
  return {
    ...(camelised(given) as Omit<ClusterSpecInput, "peers">),
    peers: peers.map(
      ({ name, address, roles }) => ({ name, address, roles: roles ?? undefined }) as PeerInput,
    ),
    // Keys of Milvus' settings keep their names.
    config: config
      ? Object.fromEntries(Object.entries(config).map(([k, v]) => [k, configValue(v)]))
      : undefined,
    secretConfig: secret_config ? Object.keys(secret_config) : undefined,
  };
}

/** Converts a path such as `peers[0].address` or `config["a.b"]` to that of the attribute in Terraform. */
export function attributePath(specPath: string): (string | number)[] {
  const parts = specPath.match(/\["(?:[^"\\]|\\.)*"\]|\[\d+\]|[^.[\]]+/g) ?? [];
  const path = parts.map((part) => {
    if (part.startsWith('["')) return JSON.parse(part.slice(1, -1)) as string;
    if (part.startsWith("[")) return Number(part.slice(1, -1));
    return snake(part);
  });
  return path[0] === "config" && path.length > 2 ? ["config", specPath.slice("config.".length)] : path;
}

/** Converts all names in a value from Terraform's, and leaves out null values. */
function camelised(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(camelised);
  if (typeof value !== "object" || value === null) return value;
  const set = Object.entries(value).filter(([, member]) => member !== null && member !== undefined);
  const camel = (name: string): string => name.replace(/_(\w)/g, (_, c: string) => c.toUpperCase());
  return Object.fromEntries(set.map(([name, member]) => [camel(name), camelised(member)]));
}
