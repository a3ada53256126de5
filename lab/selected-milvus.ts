import { findFamily } from "../lib/cluster/version";
import { stage } from "./progress";
import { docker, run } from "./run";

/** Selects a real Milvus for the demo and the lab tests: `2.6.27`, or a mirror's copy such as `mirror.example/milvusdb/milvus:v2.6.27`. */
export const MILVUS_VARIABLE = "MILVUS_ONPREM_LAB_MILVUS";

const OFFICIAL = "milvusdb/milvus";
const PULL_MS = 20 * 60_000;

export interface SelectedMilvus {
  /** E.g. "v2.6.27". */
  readonly version: string;
  /** The image to pull. */
  readonly source: string;
}

export interface PulledMilvus extends SelectedMilvus {
  /** Its name in the lab's registry. It contains the image ID, so no registry or VM can confuse it with a stand-in of the same version. */
  readonly reference: string;
}

/** Undefined if the variable is unset or empty. */
export function selectedMilvus(): SelectedMilvus | undefined {
  const value = process.env[MILVUS_VARIABLE];
  if (!value) return undefined;
  const [, repository, number] = /^(\w[\w./:-]*:)?v?(\d+\.\d+\.\d+)$/.exec(value) ?? [];
  const version = `v${number}`;
  if (findFamily(version)) return { version, source: repository ? value : `${OFFICIAL}:${version}` };
  throw new Error(
    `${MILVUS_VARIABLE}="${value}" is not a supported Milvus version: use one such as 2.6.27, or an image such as mirror.example/${OFFICIAL}:v2.6.27`,
  );
}

/** Pulls even if Docker has an image of that name, which could be anything. There is no fallback. */
export async function pullSelectedMilvus(): Promise<PulledMilvus | undefined> {
  const selected = selectedMilvus();
  if (!selected) return undefined;
  const { version, source } = selected;
  const pull = (): Promise<string> => run("docker", ["pull", "--quiet", source], { timeoutMs: PULL_MS });
  await stage(`${source} pulled`, pull).catch((error: Error) => {
    throw new Error(
      `${MILVUS_VARIABLE} selects ${source}, which can't be pulled: ${error.message}\n` +
        "Check the version and the access to the registry, or unset the variable to use the lab's own images",
    );
  });
  const id = await docker("image", "inspect", "--format", "{{.Id}}", source);
  return { ...selected, reference: `pulled/milvus-${id.replace("sha256:", "").slice(0, 12)}:${version}` };
}
