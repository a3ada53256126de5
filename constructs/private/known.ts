import { Token } from "cdktf";
import type { IConstruct } from "constructs";
import { MilvusVersion } from "../milvus-version";

/** A value; undefined if it is a token, which only Terraform knows. */
export function known<T>(value: T | undefined): T | undefined {
  return Token.isUnresolved(value) ? undefined : value;
}

/** The members that are not tokens. */
export function knownEntries<T extends object>(values: T): T;
export function knownEntries<T extends object>(values: T | undefined): T | undefined;
export function knownEntries<T extends object>(values: T | undefined): T | undefined {
  if (values === undefined) return undefined;
  return Object.fromEntries(Object.entries(values).filter(([, value]) => !Token.isUnresolved(value))) as T;
}

/** A list with a stand-in for each token. If the list itself is a token, returns one stand-in. */
export function knownList(values: readonly string[], standIn: (i: number) => string): string[] {
  if (Token.isUnresolved(values)) return [standIn(0)];
  return values.map((value, i) => known(value) ?? standIn(i));
}

/** The given name, or the construct's id. Throws if it is a token, because ids of resources depend on names. */
export function nameAtSynth(construct: IConstruct, name: string | undefined): string {
  if (!Token.isUnresolved(name)) return name ?? construct.node.id;
  throw new Error(`${construct.node.path}: name is a token, which only Terraform knows; write the name out`);
}

/** Throws if the version is a token, because roles, ports and images depend on it. */
export function versionAtSynth(construct: IConstruct, version: MilvusVersion | string): MilvusVersion {
  const name = typeof version === "string" ? version : version.name;
  if (!Token.isUnresolved(name)) return MilvusVersion.of(name);
  throw new Error(
    `${construct.node.path}: version is a token, which only Terraform knows; write the version out`,
  );
}
