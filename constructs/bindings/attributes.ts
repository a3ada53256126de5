import { Tokenization } from "cdktf";
import { snake } from "../../lib/cluster/objects/attributes";

/** Attributes of a Terraform resource by their names in Terraform. cdktf leaves out those that are undefined. */
export type Attributes = Readonly<Record<string, unknown>>;

/** The same attributes for `cdktf synth --hcl`. None of them is a block. */
export function hclAttributes(attributes: Attributes): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(attributes)
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => [name, { value, isBlock: false, type: "any", storageClassType: "any" }]),
  );
}

/** Converts the names in a value to Terraform's: `drivesPerPeer` becomes `drives_per_peer`. Tokens stay as they are. */
export function snakeKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(snakeKeys);
  if (typeof value !== "object" || value === null || Tokenization.isResolvable(value)) return value;
  const members = Object.entries(value).map(([name, member]) => [snake(name), snakeKeys(member)]);
  return Object.fromEntries(members) as Attributes;
}
