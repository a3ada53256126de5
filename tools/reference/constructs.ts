import { Describer, type Declared, type Property } from "./declarations";
import { loadLibrary } from "./library";
import { code, inputTable, linkTo, outputTable, requiredFirst, withLinks, type Row } from "./markdown";

/** In the order in which a program uses them. */
const CONSTRUCTS = [
  "MilvusCluster",
  "Peer",
  "MinioWidePool",
  "MinioHostPools",
  "ExternalS3",
  "PulsarSingleton",
  "ExternalPulsar",
  "ExternalKafka",
  "Woodpecker",
  "VirtualIp",
  "SmokeTest",
  "Database",
  "Collection",
  "Alias",
  "User",
  "Role",
  "DataMilvusStatus",
];
/** These are exported, too, but the text above the tables describes them. */
const OTHERS = [
  "MilvusVersion",
  "MilvusProvider",
  "MilvusCredentials",
  "MilvusPeerResource",
  "MilvusClusterResource",
];

/** Every construct and its properties. */
export function declared(): Declared[] {
  const { checker, classes } = loadLibrary();
  const strange = [...classes.keys()].filter((name) => ![...CONSTRUCTS, ...OTHERS].includes(name));
  if (strange.length > 0)
    throw new Error(`tools/reference/constructs.ts doesn't say where ${strange} belongs`);
  const describer = new Describer(checker);
  return CONSTRUCTS.flatMap((name) => describer.describe(classes.get(name)!));
}

/** A section for each construct, and one for each interface that it needs. */
export function constructSections(all: readonly Declared[]): string[] {
  const names = new RegExp(`\\b(${all.map(({ name }) => name).join("|")})\\b`);
  return all.map(({ name, text, properties, outputs }) =>
    [
      `${CONSTRUCTS.includes(name) ? "###" : "####"} ${name}`,
      withLinks(text),
      properties.length > 0 ? inputTable(requiredFirst(properties.map((p) => row(p, names)))) : "",
      outputs.length > 0 ? outputTable(outputs.map((p) => row(p, names))) : "",
    ]
      .filter((part) => part !== "")
      .join("\n\n"),
  );
}

function row({ name, type, text, optional, default: stated }: Property, names: RegExp): Row {
  if (text === "") throw new Error(`${name} has no doc comment`);
  if (optional && stated === undefined)
    throw new Error(`the doc comment of ${name} doesn't say its @default`);
  return { name, type: linked(type, names), text, default: stated?.replace(/^- /, "") };
}

/** A type as code, in which the names that have a section are links. */
function linked(type: string, names: RegExp): string {
  const parts = type.split(names); // every second one is a name
  return parts.map((part, i) => (i % 2 === 1 ? linkTo(part) : part && code(part))).join("");
}
