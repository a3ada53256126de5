import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Recipe } from "./images/catalogue";
import { withLock } from "./lock";
import { pullOfficial } from "./official";
import { CACHE, IMAGES } from "./paths";
import { stage } from "./progress";
import { docker, run, tryRun } from "./run";

const HASH_LENGTH = 12;
const CONTEXTS = join(CACHE, "contexts");
const contextOf = (recipe: Recipe): string => join(CONTEXTS, `${recipe.name}-${hashOf(recipe)}`);

/** The name has a hash of everything that goes into the image, so an unchanged recipe isn't built again. */
export function imageOf(recipe: Recipe): string {
  return `lab/${recipe.name}:${hashOf(recipe)}`;
}

/** Pulls or builds the missing images, all at once. */
export async function buildAll(recipes: readonly Recipe[]): Promise<void> {
  await Promise.all(recipes.map(build));
}

const running = new Map<string, Promise<void>>();

/** Builds an image once, even if two recipes or two processes need it. */
function build(recipe: Recipe): Promise<void> {
  const image = imageOf(recipe);
  const work = running.get(image) ?? withLock(`image-${recipe.name}`, () => buildMissing(recipe, image));
  running.set(image, work);
  return work;
}

async function buildMissing(recipe: Recipe, image: string): Promise<void> {
  if ((await exists(image)) || (await pullOfficial(recipe, image))) return;
  const { base, programs, env } = recipe;
  await stage(`image ${recipe.name} built`, async () => {
    const [context] = await Promise.all([prepare(recipe), buildAll(parentsOf(recipe))]);
    const parents = {
      ...(base && { BASE: imageOf(base) }),
      ...(programs && { PROGRAMS: imageOf(programs) }),
    };
    await dockerBuild(image, context, { ...env, ...parents });
    await forgetOlder(recipe);
  });
}

const parentsOf = ({ base, programs }: Recipe): Recipe[] =>
  [base, programs].filter((one) => one !== undefined);

/** Removes images and contexts of earlier versions of a recipe. Docker keeps images that a container still uses. */
async function forgetOlder(recipe: Recipe): Promise<void> {
  const all = await docker("images", "--format", "{{.Repository}}:{{.Tag}}", `lab/${recipe.name}`);
  const older = all.split("\n").filter((image) => image && image !== imageOf(recipe));
  await Promise.all(older.map((image) => tryRun("docker", ["rmi", image])));
  const isOlder = new RegExp(`^${recipe.name}-[0-9a-f]{${HASH_LENGTH}}(?<!${hashOf(recipe)})(\\.prepared)?$`);
  for (const entry of readdirSync(CONTEXTS).filter((name) => isOlder.test(name))) {
    rmSync(join(CONTEXTS, entry), { recursive: true });
  }
}

/** Uses the legacy builder, because that also works without the buildx plugin. */
export async function dockerBuild(
  image: string,
  context: string,
  values: Readonly<Record<string, string>> = {},
): Promise<void> {
  const args = Object.entries(values).flatMap(([name, value]) => ["--build-arg", `${name}=${value}`]);
  await run("docker", ["build", "--quiet", "--network", "host", ...args, "-t", image, context], {
    env: { DOCKER_BUILDKIT: "0" },
    timeoutMs: 15 * 60_000,
  });
}

/** Prepares the build context. It stays in the cache, in case only the images are deleted. */
async function prepare(recipe: Recipe): Promise<string> {
  const context = contextOf(recipe);
  const marker = `${context}.prepared`;
  if (existsSync(marker)) return context;
  rmSync(context, { recursive: true, force: true }); // from an interrupted run
  mkdirSync(context, { recursive: true });
  cpSync(join(IMAGES, recipe.folder), context, { recursive: true });
  if (existsSync(join(context, "prepare.sh"))) {
    await run("bash", ["prepare.sh"], {
      cwd: context,
      env: { ...recipe.env, LAB_IMAGES: IMAGES },
      timeoutMs: 30 * 60_000,
    });
  }
  writeFileSync(marker, "");
  return context;
}

export async function exists(image: string): Promise<boolean> {
  return (await tryRun("docker", ["image", "inspect", "--format", "{{.Id}}", image])).code === 0;
}

function hashOf(recipe: Recipe): string {
  const hash = createHash("sha256");
  for (const parent of parentsOf(recipe)) hash.update(hashOf(parent));
  hash.update(JSON.stringify(recipe.env));
  const folder = join(IMAGES, recipe.folder);
  for (const file of filesOf(folder)) hash.update(file).update(readFileSync(join(folder, file)));
  if (["etcd", "minio"].includes(recipe.folder)) hash.update(readFileSync(join(IMAGES, "go.sh")));
  return hash.digest("hex").slice(0, HASH_LENGTH);
}

function filesOf(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1))
    .sort();
}
