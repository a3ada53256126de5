import { holdsSecret } from "../../cluster/config-keys";
import { configValue } from "../../cluster/config-value";
import { DEFAULT_PORTS } from "../../cluster/defaults";
import { DEFAULT_DATA_ROOT } from "../../cluster/paths";
import { queueByDefault } from "../../cluster/queue";
import type { ClusterSpec, ControlSpec, Images, Ports, SecuritySpec } from "../../cluster/spec";
import { findFamily, RECOMMENDED_VERSION } from "../../cluster/version";
import { type ClusterTemplate, compileAhead } from "../../daemon/joining/pending-cluster";
import type { LocalHost } from "../../host";
import { knownVulnerabilities } from "../../plan/vulnerabilities";
import { pairs } from "../arguments";
import { UsageError } from "../exit";
import { note } from "../output";

/** Settings of Milvus from the command line and from a file. */
export async function settings(
  machine: Pick<LocalHost, "readFile">,
  { config = [], configFile }: { readonly config?: readonly string[]; readonly configFile?: string },
): Promise<string[]> {
  if (secretSettings(config).length > 0)
    note(
      "warning: every user of this VM can see --config in the process list. Safer for keys: --config-file",
    );
  return [...config, ...(configFile === undefined ? [] : settingsIn(await machine.readFile(configFile)))];
}

/** Settings of Milvus whose values are secret. The spec has only their keys. */
export function secretSettings(config?: readonly string[]): [key: string, value: string][] {
  return Object.entries(pairs("--config", config)).filter(([key]) => holdsSecret(key));
}

/** One setting per line, as in a .env file: a value may be quoted, and a comment starts with # after white space. An error doesn't quote the line, which may hold a key. */
function settingsIn(text: string): string[] {
  return text.split("\n").flatMap((line, i) => {
    const setting = line.trim();
    if (setting === "" || setting.startsWith("#")) return [];
    const [, key, quoted, plain] =
      /^([^\s=]+)\s*=\s*(?:("[^"]*"|'[^']*')|(.*?))(?:\s+#.*)?$/.exec(setting) ?? [];
    if (key !== undefined) return [`${key}=${quoted?.slice(1, -1) ?? plain}`];
    throw new UsageError(`--config-file: line ${i + 1} is not key=value`);
  });
}

/** Options of `init` about the cluster. */
export interface TemplateOptions {
  readonly mode: "distributed" | "standalone";
  readonly clusterName: string;
  readonly milvusVersion?: string;
  readonly haClusterSize?: number;
  readonly drivesPerPeer?: number;
  readonly poolPerHost?: boolean;
  readonly dataRoot?: string;
  readonly registry?: string;
  readonly daemonPort?: number;
  readonly port?: readonly string[];
  readonly image?: readonly string[];
  readonly config?: readonly string[];
  readonly pulsarHost?: string;
  readonly vip?: string;
  readonly internalPorts?: SecuritySpec["internalPorts"];
  readonly metricsNetwork?: readonly string[];
  readonly watchdog?: ControlSpec["watchdog"];
  readonly alertFormat?: ControlSpec["alertFormat"];
}

const DISTRIBUTED = { size: 3, drives: 4 };
const STANDALONE = { size: 1, drives: 1 };

/** Members of the cluster. Throws UsageError when mode and size do not go together. */
export function sizeOf({ mode, haClusterSize }: TemplateOptions): number {
  const size = haClusterSize ?? (mode === "standalone" ? STANDALONE : DISTRIBUTED).size;
  if (mode === "standalone" && size !== 1)
    throw new UsageError("a standalone cluster is one VM: leave --ha-cluster-size out");
  if (mode === "distributed" && size === 1)
    throw new UsageError("a cluster of one VM needs --mode standalone");
  return size;
}

/** Turns the options into a template of the spec. */
export function templateOf(o: TemplateOptions, self: string, daemonImage: string): ClusterTemplate {
  const open = Object.entries(pairs("--config", o.config)).filter(([key]) => !holdsSecret(key));
  const images = pairs("--image", o.image, IMAGES);
  const ports = pairs("--port", o.port, Object.keys(DEFAULT_PORTS));
  return {
    name: o.clusterName,
    version: o.milvusVersion ?? RECOMMENDED_VERSION,
    mode: o.mode === "standalone" ? "standalone" : "cluster",
    storage: {
      drivesPerPeer: o.drivesPerPeer ?? (o.mode === "standalone" ? STANDALONE : DISTRIBUTED).drives,
      poolPerHost: o.poolPerHost,
    },
    queue: queueOf(o, self),
    dataRoot: o.dataRoot ?? DEFAULT_DATA_ROOT,
    registry: o.registry,
    images: { ...(images as Partial<Images>), daemon: daemonImage },
    ports: { ...mapped(ports, Number), ...(o.daemonPort ? { daemon: o.daemonPort } : {}) } as Partial<Ports>,
    config: mapped(Object.fromEntries(open), configValue),
    secretConfig: secretSettings(o.config).map(([key]) => key),
    virtualIp: o.vip,
    resourceShares: true,
    security: { internalPorts: o.internalPorts ?? "closed", metricsNetworks: o.metricsNetwork },
    control: { watchdog: o.watchdog, alertFormat: o.alertFormat },
  };
}

/** Pulsar on the first peer, if this version of Milvus has no log of its own. */
function queueOf(o: TemplateOptions, self: string): ClusterTemplate["queue"] {
  const family = findFamily(o.milvusVersion ?? RECOMMENDED_VERSION);
  const mode = o.mode === "standalone" ? "standalone" : "cluster";
  const needed = family && queueByDefault(family, mode) === undefined;
  return needed || o.pulsarHost !== undefined
    ? { pulsarSingleton: { host: o.pulsarHost ?? self } }
    : undefined;
}

/** The spec with placeholders for the other members. Throws a UsageError that lists all errors. */
export function checkedSpec(
  t: ClusterTemplate,
  size: number,
  self: { name: string; address: string },
  warn: (line: string) => void = (line) => note(`warning: ${line}`),
): ClusterSpec {
  const { spec, problems } = compileAhead(t, size, [self]);
  const text = problems.map((p) => ({ ...p, line: `${p.path}: ${p.message}` }));
  if (!spec) {
    throw new UsageError(
      text
        .filter((p) => p.severity === "error")
        .map((p) => p.line)
        .join("\n  "),
    );
  }
  for (const p of text) warn(p.line);
  for (const { path, message } of knownVulnerabilities(spec)) warn(`${path}: ${message}`);
  return spec;
}

const IMAGES = ["milvus", "etcd", "minio", "pulsar", "nginx"];

function mapped<T>(record: Readonly<Record<string, string>>, f: (text: string) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, f(value)]));
}
