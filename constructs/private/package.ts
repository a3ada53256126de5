import { existsSync } from "node:fs";
import { join } from "node:path";
import { name, version } from "../../package.json";

/** Programs in dist/ that are published with the library. */
export type Program =
  | "terraform-provider-milvus"
  | "terraform-provider-milvus.zip"
  | "milvus-onprem"
  | "milvus-onprem.gz";

/** Version of this package, and so of its Terraform provider. */
export const packageVersion: string = version;

/** Absolute path of a built program. Throws if it isn't there. */
export function builtProgram(program: Program): string {
  const base = join(__dirname, "../..");
  const path = [join(base, program), join(base, "dist", program)].find((p) => existsSync(p));
  if (path !== undefined) return path;
  throw new Error(
    `${name}: ${program} is missing in ${base}; install the package again, or in a checkout run \`npm run build\` first`,
  );
}

/** Local name of the provider in Terraform configuration. */
export const PROVIDER_NAME = "milvus";

/** With a host name of its own, Terraform and OpenTofu read it the same way. `.internal` never resolves publicly. */
export const PROVIDER_SOURCE = "milvus-onprem.internal/milvus-onprem/milvus";

/** Accepts any build of this version (0.3.0+…), which "= 0.3.0" would not. So a new build doesn't change the synthesised stack. */
export const PROVIDER_CONSTRAINT = `~> ${packageVersion}`;

/** For `terraformGeneratorMetadata` of resources. */
export const PROVIDER_METADATA = {
  providerName: PROVIDER_NAME,
  providerVersion: PROVIDER_CONSTRAINT,
  providerVersionConstraint: PROVIDER_CONSTRAINT,
} as const;
