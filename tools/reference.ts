/**
 * `npx tsx tools/reference.ts` writes docs/reference/properties.md: every property of the constructs and every attribute of the provider, as the
 * doc comments in constructs/ and the descriptions in lib/provider have them.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { name, version } from "../package.json";
import { PROVIDER_SOURCE } from "../constructs/private/package";
import { ROOT } from "./exec";
import { resourceSections } from "./reference/attributes";
import { constructSections, declared } from "./reference/constructs";

export const PAGE = join(ROOT, "docs/reference/properties.md");

export function reference(constructs = declared()): string {
  const example = readFileSync(join(ROOT, "examples/hcl/main.tf"), "utf8").trim();
  return `${[TOP, ...constructSections(constructs), hcl(example), ...resourceSections()].join("\n\n")}\n`;
}

const TOP = `<!-- Written by tools/reference.ts: edit the doc comments in constructs/ and the descriptions in lib/provider instead. -->

# TypeScript and HCL reference

Everything that you can set on a cluster: [in TypeScript](#in-typescript) and [in HCL](#in-hcl). Both describe the same clusters.

## In TypeScript

\`\`\`ts
import { MilvusCluster, MilvusVersion, Peer } from "${name}"; // for CDK Terrain: "${name}/cdktn"
\`\`\`

Every construct takes a scope, an id and the properties below. The scope is the stack for \`MilvusCluster\` and \`DataMilvusStatus\`, and the
cluster for its parts. Databases, collections, aliases, users and roles take any scope. A version is \`MilvusVersion.V2_6\`, or \`"2.6.27"\`. Addresses, users, keys and most other values may come from variables
and from other resources. [First cluster](../getting-started/first-cluster.md) has a complete program, and [examples](../../examples) has more.

Constructs check their properties when the program runs, also without a compiler. A name that is close to a known one, a wrong type,
and a missing required value are errors. Other unknown keys are ignored with a warning, so you can spread inventory objects. Numbers
and booleans may be strings, as they are in environment variables, and null counts as not set.

\`MilvusCredentials\`, \`MilvusPeerResource\` and \`MilvusClusterResource\` are the resources that these constructs create. They take the
attributes of the HCL resources, in camelCase. The provider is added to each stack automatically; \`MilvusProvider\` adds it explicitly.`;

const folder = `terraform.d/plugins/${PROVIDER_SOURCE}/${version}/linux_amd64`;

const hcl = (example: string): string => `## In HCL

The provider is part of the npm package. Put it where Terraform and OpenTofu look for it, next to your configuration:

\`\`\`sh
npm install --allow-git=root <git URL of this repository>
FOLDER=${folder}
mkdir -p $FOLDER
cp node_modules/${name}/dist/terraform-provider-milvus $FOLDER/terraform-provider-milvus_v${version}
cp node_modules/${name}/dist/milvus-onprem.gz $FOLDER    # the daemon, of which the VMs make its image
terraform init
\`\`\`

On another platform, the last folder is \`linux_arm64\`, \`darwin_amd64\` or \`darwin_arm64\`. The provider needs Node >= 20 on the \`PATH\`.

A complete configuration, [examples/hcl/main.tf](../../examples/hcl/main.tf):

\`\`\`hcl
${example}
\`\`\``;

if (require.main === module) writeFileSync(PAGE, reference());
