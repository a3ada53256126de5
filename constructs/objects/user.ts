import { Annotations } from "cdktf";
import type { Construct, IConstruct } from "constructs";
import { checkPassword } from "../../lib/cluster/schema/objects";
import type { GrantProps } from "../../lib/cluster/spec";
import type { Attributes } from "../bindings/attributes";
import { checkedProps } from "../private/checked-props";
import { known } from "../private/known";
import { userProps } from "../private/object-schemas";
import { MilvusObject } from "./milvus-object";
import type { InCluster, ObjectOptions } from "./props";
import { Role } from "./role";

export interface UserOptions extends ObjectOptions {
  /**
   * Its roles, or their names. Any other is revoked.
   * @default - none
   */
  readonly roles?: readonly (Role | string)[];
  /**
   * 6 to 72 characters. Use a sensitive TerraformVariable.
   * @default - generated
   */
  readonly password?: string;
  /**
   * Change this number to rotate a generated password.
   * @default 1
   */
  readonly passwordGeneration?: number;
}

export interface UserProps extends UserOptions, InCluster {}

/** A login to Milvus. */
export class User extends MilvusObject<UserProps> {
  private ownRole: Role | undefined;

  constructor(scope: Construct, id: string, props: UserProps) {
    super(scope, id, "user", (self) => checkedProps(self, userProps, props));
    for (const role of this.props.roles ?? []) this.dependOn(role);
    const literal = known(this.props.password);
    if (literal === undefined) return;
    Annotations.of(this).addWarning(
      "password is a literal and will be readable in cdk.tf.json; use a sensitive TerraformVariable",
    );
    const problem = checkPassword(literal);
    this.node.addValidation({ validate: () => (problem ? [`password: ${problem}`] : []) });
  }

  /** Its password. An output of it must be `sensitive`. */
  public get password(): string {
    return this.resource.getStringAttribute("password");
  }

  /** Milvus only grants to roles, so these go to the role `<name>_grants`. */
  public addGrants(grants: readonly GrantProps[], on?: IConstruct): void {
    this.ownRole ??= new Role(this, "grants", { cluster: this.cluster, name: `${this.name}_grants` });
    this.ownRole.addGrants(grants, on);
    this.dependOn(this.ownRole);
  }

  protected override settings(): object {
    const roles = [...(this.props.roles ?? []), ...(this.ownRole ? [this.ownRole] : [])];
    return roles.length === 0
      ? {}
      : { roles: roles.map((role) => (typeof role === "string" ? role : role.name)) };
  }

  protected override ownAttributes(): Attributes {
    return { password: this.props.password, password_generation: this.props.passwordGeneration };
  }
}
