import { Readable } from "node:stream";
import { DAEMON_IMAGE } from "../cluster/defaults";
import { withoutSecrets } from "./docker-proxy";
import { BASE_IMAGES, COPY_PROGRAM, DOCKERFILE } from "./dockerfile";
import { quote, type CheckOptions, type Machine } from "./machine";
import { buildOf, ownProgram } from "./own-program";

/** Label of the image, and so of the daemon's container: see buildOf. */
const BUILD_LABEL = "milvus-onprem.build";

let ownBuild: string | undefined;

interface OwnImageOptions {
  readonly reference: string;
  /** URL of the proxy through which the VM gets Debian's packages. @default - the proxy of the Docker engine */
  readonly proxy?: string;
  /** Compressed with gzip. @default - the program of this release */
  readonly program?: Buffer;
}

const BUILD_MS = 15 * 60_000;

/** Whether a reference is this release's image of the daemon, in any registry. That image can be built on the VM. */
export function isOwnImage(reference: string): boolean {
  return `/${reference}`.endsWith(`/${DAEMON_IMAGE}`);
}

/** The public images that it is built from, in the same registry. */
export function basesOf(reference: string): Record<keyof typeof BASE_IMAGES, string> {
  const registry = reference.slice(0, reference.length - DAEMON_IMAGE.length);
  return { NODE: registry + BASE_IMAGES.NODE, DOCKER: registry + BASE_IMAGES.DOCKER };
}

/**
 * Builds the daemon's image on the host from the program of this release, and returns its id. The host must have the base images. Throws a
 * HostError of kind "image".
 */
export function buildOwnImage(host: Machine, o: OwnImageOptions): Promise<string> {
  const bases = Object.entries(basesOf(o.reference)).map(([name, image]) => `--build-arg ${name}=${image}`);
  return build(host, o, DOCKERFILE, bases);
}

/**
 * If the host has this release's image with another build of the program, replaces the program in it. That needs no network, so it also works for
 * an image from an archive or a registry. Returns whether it did.
 */
export async function updateOwnImage(host: Machine, reference: string): Promise<boolean> {
  if (!(await hasOtherBuild(host, reference, { type: "image", name: reference }))) return false;
  await build(host, { reference }, `FROM ${reference}\n${COPY_PROGRAM}\n`, []);
  return true;
}

/** Whether an image or container exists with another build than this one. Images with other names than this release's are left alone. */
export async function hasOtherBuild(
  host: Machine,
  reference: string,
  { type, name }: { readonly type: "image" | "container"; readonly name: string },
): Promise<boolean> {
  if (!isOwnImage(reference)) return false;
  const format = `build={{index .Config.Labels "${BUILD_LABEL}"}}`;
  const script = `timeout 15 docker inspect --type ${type} --format ${quote(format)} ${quote(name)} 2>/dev/null
[ $? != 124 ] || { echo "Docker has not responded within 15 s" >&2; exit 1; }`;
  const found = (await host.check(script, { what: `inspect ${type} ${name}` })).stdout.trim();
  return found !== "" && found !== `build=${(ownBuild ??= buildOf(ownProgram()))}`;
}

async function build(
  host: Machine,
  o: OwnImageOptions,
  dockerfile: string,
  args: readonly string[],
): Promise<string> {
  const program = o.program ?? ownProgram();
  const all = [...args, `--label ${BUILD_LABEL}=${buildOf(program)}`].join(" ");
  const script = `ref=${quote(o.reference)}\nargs=${quote(all)}\n${buildScript(dockerfile)}`;
  const options: CheckOptions = {
    what: `build image ${o.reference}`,
    // The proxy's URL may hold a password.
    input: Readable.from([`${o.proxy ?? ""}\n`, program]),
    deadlineMs: BUILD_MS,
    kind: "image",
    fix:
      "The VM gets Debian's packages for it: check its network and its proxy. If it can't reach the internet, give an archive of `milvus-onprem bundle` " +
      "(imageArchive), or an image from your own registry (images.daemon)",
  };
  const result = withoutSecrets(await host.run(script, options), o.proxy);
  return host.mustSucceed(result, options).stdout.trim();
}

/** `docker info` masks the password of a proxy, so a proxy with one can't be used here. */
const buildScript = (dockerfile: string): string => `
IFS= read -r proxy
[ -n "$proxy" ] || proxy=$(docker info --format '{{.HTTPProxy}}' 2>/dev/null </dev/null)
case $proxy in *xxxxx*) proxy= ;; esac
[ -z "$proxy" ] || export http_proxy="$proxy" https_proxy="$proxy"
umask 077
folder=$(mktemp -d) || exit
trap 'rm -rf "$folder"' EXIT
trap 'exit 1' HUP INT TERM
gunzip > "$folder/milvus-onprem" && chmod 755 "$folder/milvus-onprem" || exit
cat > "$folder/Dockerfile" <<'END' || exit
${dockerfile}END
docker build --quiet --network host $args \${proxy:+--build-arg http_proxy --build-arg https_proxy} --tag "$ref" "$folder" >/dev/null || exit
docker image inspect --format '{{.Id}}' "$ref"
`;
