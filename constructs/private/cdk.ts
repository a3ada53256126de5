import type { IConstruct } from "constructs";

/** The CDK that these constructs are made for. The build makes a copy where "cdktf" is replaced with "cdktn", here and in all imports. */
const CDK = "cdktf";
/** The import for programs of each CDK. */
const IMPORTS: Readonly<Record<string, string>> = {
  cdktf: "cdktf-milvus-onprem",
  cdktn: "cdktf-milvus-onprem/cdktn",
};
const OTHER = Object.keys(IMPORTS).find((cdk) => cdk !== CDK)!;

try {
  // oxlint-disable-next-line typescript/no-require-imports -- an import would say no more than "Cannot find module"
  require("cdktf");
} catch (cause) {
  const message = `"${IMPORTS[CDK]}" needs the package "${CDK}", which can't be loaded; install it, or import "${IMPORTS[OTHER]}" if the program is written for "${OTHER}"`;
  throw new Error(message, { cause });
}

/** Throws if a construct is in a stack of the other CDK. Synthesis would fail anyway, but without a reason. */
export function refuseOtherCdk(construct: IConstruct): void {
  const foreign = construct.node.scopes.filter((scope) => cdkOf(scope) === OTHER).pop();
  if (!foreign) return;
  throw new Error(
    `the program mixes two CDKs: ${foreign.node.path || "the App"} is built with "${OTHER}", but ${construct.node.path} comes from "${IMPORTS[CDK]}", which is for "${CDK}"; import it from "${IMPORTS[OTHER]}"`,
  );
}

/** The CDK of an object's class or base class. jsii adds a name like "cdktf.App" to the classes that it compiles. */
function cdkOf(construct: IConstruct): string | undefined {
  const mark = Symbol.for("jsii.rtti");
  for (let type = construct.constructor; typeof type === "function"; type = Object.getPrototypeOf(type)) {
    const [name = ""] = (type as { [mark]?: { fqn: string } })[mark]?.fqn.split(".") ?? [];
    if (name in IMPORTS) return name;
  }
  return undefined;
}
