import { TerraformProvider, TerraformStack, type ISynthesisSession } from "cdktf";
import { addCustomSynthesis } from "cdktf/lib/synthesize/synthesizer";
import type { Construct, IConstruct } from "constructs";
import { refuseOtherCdk } from "./private/cdk";
import { addProviderWhenMissing } from "./private/default-provider";
import type { RequiredProvider } from "./private/lock-file";
import { PROVIDER_METADATA, PROVIDER_NAME, PROVIDER_SOURCE } from "./private/package";
import { placeProvider } from "./private/provider-placement";

/**
 * The Terraform provider `milvus` in a stack. Every stack that needs it gets it automatically, and it has no settings.
 *
 * The provider is part of this package. Synthesis copies it to `terraform.d/plugins` in the stack's folder, where Terraform and
 * OpenTofu find it without a registry (Linux and macOS, amd64 and arm64), and writes its hash to `.terraform.lock.hcl`. For
 * `terraform -chdir`, the project's folder gets a copy, which git ignores. The machine that runs Terraform needs Node >= 20 on its PATH.
 *
 * If the CLI configuration (~/.terraformrc or TF_CLI_CONFIG_FILE) has a `provider_installation` block, Terraform no longer looks in
 * `terraform.d/plugins`. Add these lines to that block:
 *
 * ```hcl
 * filesystem_mirror {
 *   path    = "terraform.d/plugins"
 *   include = ["milvus-onprem.internal/*\/*"]
 * }
 * ```
 *
 * and an `exclude` of the same pattern to its `direct` block, if it has one.
 */
export class MilvusProvider extends TerraformProvider {
  public static readonly tfResourceType = PROVIDER_NAME;

  /** Adds the provider to the stack of `scope` at synth, unless the program has added it. */
  public static addTo(scope: IConstruct): void {
    refuseOtherCdk(scope);
    addProviderWhenMissing(
      scope,
      PROVIDER_NAME,
      (stack) => new MilvusProvider(stack, "cdktf-milvus-onprem-milvus"),
    );
  }

  constructor(scope: Construct, id: string) {
    super(scope, id, {
      terraformResourceType: PROVIDER_NAME,
      terraformGeneratorMetadata: PROVIDER_METADATA,
      terraformProviderSource: PROVIDER_SOURCE,
    });
    addCustomSynthesis(this, { onSynthesize: (session) => this.place(session) });
  }

  /** Terraform before 1.3 has no optional attributes of nested objects. */
  public override toTerraform(): { terraform: object } {
    const json = super.toTerraform();
    return { ...json, terraform: { ...json.terraform, required_version: ">= 1.3.0" } };
  }

  private place(session: ISynthesisSession): void {
    const stack = TerraformStack.of(this);
    const { workingDirectory } = session.manifest.forStack(stack);
    placeProvider(session.outdir, workingDirectory, requiredProviders(stack));
  }
}

/** The stack's `terraform.required_providers`, without synthesising everything else again. */
function requiredProviders(stack: TerraformStack): RequiredProvider[] {
  const fragments: Fragment[] = [...stack.allProviders().map((p) => p.toTerraform()), stack["rawOverrides"]];
  return Object.values(Object.assign({}, ...fragments.map((f) => f.terraform?.required_providers)));
}

interface Fragment {
  readonly terraform?: { readonly required_providers?: Readonly<Record<string, RequiredProvider>> };
}
