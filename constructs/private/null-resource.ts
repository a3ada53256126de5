import { TerraformProvider, TerraformResource, type TerraformMetaArguments } from "cdktf";
import type { Construct } from "constructs";
import { hclAttributes, type Attributes } from "../bindings/attributes";

/** No exact version, because a company's mirror may have another one. A program's own null provider replaces this one. */
const NULL = { providerName: "null", providerVersionConstraint: "~> 3.0" };

/** The provider hashicorp/null. */
export class NullProvider extends TerraformProvider {
  constructor(scope: Construct, id: string) {
    super(scope, id, {
      terraformResourceType: "null",
      terraformGeneratorMetadata: NULL,
      terraformProviderSource: "null",
    });
  }
}

interface NullResourceConfig extends Pick<TerraformMetaArguments, "dependsOn" | "provisioners"> {
  /** When one of these values changes, the resource is replaced and its provisioners run again. */
  readonly triggers: Readonly<Record<string, string>>;
}

/** A null_resource. It is our own because each existing package works with only one of the CDKs. */
export class NullResource extends TerraformResource {
  private readonly attributes: Attributes;

  constructor(scope: Construct, id: string, { triggers, ...meta }: NullResourceConfig) {
    super(scope, id, { terraformResourceType: "null_resource", terraformGeneratorMetadata: NULL, ...meta });
    this.attributes = { triggers };
  }

  protected override synthesizeAttributes(): Record<string, unknown> {
    return { ...this.attributes };
  }

  protected override synthesizeHclAttributes(): Record<string, unknown> {
    return hclAttributes(this.attributes);
  }
}
