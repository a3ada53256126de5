import { TerraformStack } from "cdktf";
import type { Construct, IConstruct } from "constructs";
import { mergedGrants } from "../../lib/cluster/objects/privileges";
import type { GrantProps } from "../../lib/cluster/spec";
import { checkedProps } from "../private/checked-props";
import { roleProps } from "../private/object-schemas";
import { MilvusObject } from "./milvus-object";
import type { RoleProps } from "./props";

/** A role in Milvus. Give it privileges with `grants`, or with `grantRead` and `grantReadWrite` of a collection, alias or database. */
export class Role extends MilvusObject<RoleProps> {
  private readonly added: Required<GrantProps>[] = [];

  constructor(scope: Construct, id: string, props: RoleProps) {
    super(scope, id, "role", (self) => checkedProps(self, roleProps, props));
  }

  /** Adds grants. `on` is the declared object that they are about, if there is one. */
  public addGrants(grants: readonly GrantProps[], on?: IConstruct): void {
    this.added.push(...grants.map((grant) => ({ ...grant, collection: grant.collection ?? "*" })));
    // A grant doesn't need its object, and a reference to another stack could close a cycle.
    if (on && TerraformStack.of(on) === TerraformStack.of(this)) this.dependOn(on);
  }

  protected override settings(): object {
    return this.added.length === 0
      ? {}
      : { grants: [...(this.props.grants ?? []), ...mergedGrants(this.added)] };
  }
}
