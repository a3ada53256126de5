import { HttpClient } from "../lib/util/http";
import { buildAll, imageOf } from "./build";
import { DAEMON_BASES, registry, servicesWith, type LabMilvus, type Recipe } from "./images/catalogue";
import { withLock } from "./lock";
import { stage } from "./progress";
import { MANIFEST, push } from "./push";
import { docker, tryRun } from "./run";
import { waitFor } from "./wait";

const CONTAINER = "lab-registry";
const PORT = 5000;
/** Address of the registry on the host. Docker accepts a registry without TLS on loopback. */
export const FROM_HOST = "127.0.0.1:15000";
/**
 * Doesn't use `fetch`: until the registry in the container is ready, Docker accepts connections and drops them. With Node 20, the promise of `fetch`
 * then sometimes never settles, and the process ends.
 */
const http = new HttpClient();
const ANSWER_MS = 10_000;

/** Address of the registry in the network of a lab. */
export const registryOn = (subnetPrefix: string): { ip: string; address: string } => {
  const ip = `${subnetPrefix}.2`;
  return { ip, address: `${ip}:${PORT}` };
};

/**
 * Starts the registry, and builds and pushes missing images. All labs share the registry, and it keeps running without them. `milvus` lists
 * the versions for which it needs images. `earlier`: see servicesWith.
 */
export async function ensureRegistry(milvus: readonly LabMilvus[], earlier = false): Promise<void> {
  const recipes = milvus.length > 0 ? [...servicesWith(milvus, earlier), ...Object.values(DAEMON_BASES)] : [];
  const serving = buildAll([registry]).then(() => withLock("registry", startRegistry));
  const published = recipes.map(async (recipe) => {
    await Promise.all([serving, buildAll([recipe])]);
    await withLock(`push-${recipe.name}`, () => publishService(recipe));
  });
  await Promise.all([serving, ...published]);
}

/** Pushes a local image to the registry as `name:tag`, unless it is there already. */
export async function publish(image: string, reference: string): Promise<void> {
  if ((await publishedId(reference)) === (await docker("image", "inspect", "--format", "{{.Id}}", image)))
    return;
  await stage(`${reference} pushed`, () => push(image, FROM_HOST, reference));
}

export async function attachRegistry(network: string, ip: string): Promise<void> {
  const networks = await docker("inspect", "--format", "{{json .NetworkSettings.Networks}}", CONTAINER);
  if (!(network in (JSON.parse(networks) as object))) {
    await docker("network", "connect", "--ip", ip, network, CONTAINER);
  }
}

export async function detachRegistry(network: string): Promise<void> {
  await tryRun("docker", ["network", "disconnect", "--force", network, CONTAINER]);
}

async function publishService(recipe: Recipe): Promise<void> {
  for (const reference of recipe.published ?? []) await publish(imageOf(recipe), reference);
}

async function startRegistry(): Promise<void> {
  const image = imageOf(registry);
  const state = await tryRun("docker", [
    "inspect",
    "--format",
    "{{.State.Running}} {{.Config.Image}}",
    CONTAINER,
  ]);
  if (state.stdout.trim() !== `true ${image}`) {
    await tryRun("docker", ["rm", "--force", CONTAINER]);
    await docker(
      ...["run", "--detach", "--name", CONTAINER, "--restart", "unless-stopped"],
      ...["--publish", `${FROM_HOST}:${PORT}`, "--volume", "lab-registry:/data", image],
    );
  }
  const answers = async (): Promise<boolean> =>
    (await http.get(`http://${FROM_HOST}/v2/`, ANSWER_MS)).status === 200;
  await waitFor(`the lab registry on ${FROM_HOST}`, answers, { timeoutMs: 20_000 });
}

/** Id of an image in the registry, which is the digest of its configuration. */
async function publishedId(reference: string): Promise<string | undefined> {
  const [name, tag] = reference.split(":");
  const { status, body } = await http.send({
    method: "GET",
    url: `http://${FROM_HOST}/v2/${name}/manifests/${tag}`,
    headers: { accept: MANIFEST },
    timeoutMs: ANSWER_MS,
  });
  return status === 200 ? (JSON.parse(body) as { config?: { digest: string } }).config?.digest : undefined;
}
