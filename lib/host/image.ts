import type { DaemonClient } from "../api/client";
import { DAEMON_IMAGE } from "../cluster/defaults";
import { hostPort } from "../cluster/host";
import { registryOf } from "../cluster/registry-login";
import { DOCKER_LOAD, isUnreadable, loadArchive } from "./archive";
import { HostError } from "./errors";
import { quote, type Machine } from "./machine";
import { basesOf, buildOwnImage, isOwnImage } from "./own-image";

export interface ImageOptions {
  /** Full reference: `registry/name:tag` or `registry/name@sha256:…`. */
  readonly reference: string;
  /** File of `docker save` (.tar or .tar.gz) on this machine, sent instead of pulling. */
  readonly archive?: string;
  readonly registryAuth?: { readonly username: string; readonly password: string };
  /** For the VM to get packages when the daemon's image is built there. @default - the proxy of the Docker engine */
  readonly proxy?: string;
}

export interface ImageResult {
  /** Id of the image on the host, "sha256:…". */
  readonly id: string;
  /** How the image got there. */
  readonly how: "present" | "pulled" | "sent" | "copied" | "made";
}

const LOOK_MS = 60_000;
const TRANSFER_MS = 30 * 60_000;

/**
 * Makes sure that the host has the image. An image that is there is not pulled again, so give a new version a new tag, or name it by its
 * digest. The daemon's image of this release is built on the host if no registry has it. Throws a HostError of kind "image".
 */
export async function ensureImage(host: Machine, o: ImageOptions): Promise<ImageResult> {
  const { reference, archive } = o;
  if (archive === undefined && reference === DAEMON_IMAGE)
    return (await presentImage(host, reference)) ?? (await build(host, o));
  const brought = archive === undefined ? pullImage(host, o) : loadArchive(host, reference, archive);
  return brought.catch((error: unknown) => {
    // The user must correct an archive that can't be read: it may hold other images, too.
    if (!isOwnImage(reference) || isUnreadable(error)) throw error;
    return pullBases(host, o).then(
      () => buildFromBases(host, o),
      () => Promise.reject(neitherPulledNorBuilt(reference, error)),
    );
  });
}

/** If the base images are missing, too, the error about the image itself is the more useful one. */
function neitherPulledNorBuilt(reference: string, error: unknown): Error {
  if (!(error instanceof HostError)) return error as Error;
  const bases = Object.values(basesOf(reference)).join(" and ");
  const fix = `${error.fix}. Or push ${bases}: the VM builds the image from them, see docs/guides/images.md`;
  return new HostError(error.kind, error.target, { what: error.what, why: error.why, fix }, { cause: error });
}

async function build(host: Machine, o: ImageOptions): Promise<ImageResult> {
  await pullBases(host, o);
  return buildFromBases(host, o);
}

async function pullBases(host: Machine, { reference, registryAuth }: ImageOptions): Promise<void> {
  for (const base of Object.values(basesOf(reference)))
    await pullImage(host, { reference: base, registryAuth });
}

async function buildFromBases(host: Machine, { reference, proxy }: ImageOptions): Promise<ImageResult> {
  return { how: "made", id: await buildOwnImage(host, { reference, proxy }) };
}

/** Undefined if the host doesn't have the image. */
export async function presentImage(host: Machine, reference: string): Promise<ImageResult | undefined> {
  const what = `check for image ${reference}`;
  const script = `ref=${quote(reference)}\n${INSPECT} || true`;
  const { stdout } = await host.check(script, { what, deadlineMs: LOOK_MS, kind: "image" });
  return stdout.trim() === "" ? undefined : { how: "present", id: stdout.trim() };
}

/** Pulls the image from its registry, unless the host has it. */
export async function pullImage(
  host: Machine,
  { reference, registryAuth }: ImageOptions,
): Promise<ImageResult> {
  const login = registryAuth ? [`registry=${quote(registryOf(reference))}`, LOGIN] : [];
  const script = [`ref=${quote(reference)}`, PRESENT, ...login, PULL].join("\n");
  const input = registryAuth && `${registryAuth.username}\n${registryAuth.password}`;
  const what = `pull image ${reference}`;
  const result = await host.run(script, { what, input, deadlineMs: TRANSFER_MS });
  if (result.code !== 0) throw pullProblem(host.target, reference, result.stderr);
  const [how = "", id = ""] = result.stdout.trim().split(" ");
  return { how: how as ImageResult["how"], id };
}

const INSPECT = `docker image inspect --format '{{.Id}}' "$ref" 2>/dev/null`;

const PRESENT = `
id=$(${INSPECT}) && { echo "present $id"; exit; }
config=
`;

/**
 * The first line of standard input is the user name, the rest is the password. While the image is pulled, they are in a private directory,
 * never in root's own configuration.
 */
const LOGIN = `
umask 077
config=$(mktemp -d) || exit
trap 'rm -rf "$config"' EXIT
trap 'exit 1' HUP INT TERM
IFS= read -r user
docker --config "$config" login --username "$user" --password-stdin \${registry:+"$registry"} >/dev/null || exit
`;

const PULL = `
docker \${config:+--config "$config"} pull --quiet "$ref" >/dev/null || exit
id=$(${INSPECT}) && echo "pulled $id"
`;

type PullRule = readonly [said: RegExp, why: string | ((reference: string) => string), fix: string];

/** What Docker says when a pull fails, and what that means. The first match counts. */
const PULL_RULES: readonly PullRule[] = [
  [
    /unauthorized|no basic auth credentials|authentication required|incorrect username or password/i,
    "the registry rejected the credentials",
    "Check username and password of registry_auth",
  ],
  [
    /manifest.*(unknown|not found)|not found: manifest|repository .*not found|name unknown|invalid checksum digest|digest.*(mismatch|verification)|verification failed for digest|: not found/i,
    (reference) => `the registry has no image of this ${reference.includes("@") ? "digest" : "name and tag"}`,
    "Check the reference against the registry; a digest is that of the manifest, as `docker buildx imagetools inspect` shows it",
  ],
  [
    /denied/i,
    "the registry denies access, or has no such repository",
    "Check the name, and set registry_auth if the repository is private",
  ],
  [
    /server gave HTTP response to HTTPS client/i,
    "the registry speaks plain HTTP",
    'Give it TLS, or list it in "insecure-registries" of /etc/docker/daemon.json on the VM',
  ],
  [
    /x509|certificate/i,
    "the VM does not trust the registry's certificate",
    "Put its CA into /etc/docker/certs.d/REGISTRY/ca.crt on the VM",
  ],
  [/toomanyrequests|rate limit/i, "the registry limits the number of pulls", "Wait, or set registry_auth"],
  [/no space left/i, "the disk of the VM is full", "Free some space (docker system prune)"],
  [
    /invalid reference format/i,
    "this is not an image reference",
    "Give registry/name:tag or registry/name@sha256:…",
  ],
  [
    /no such host|connection refused|i\/o timeout|timeout exceeded|no route to host|network is unreachable|TLS handshake timeout/i,
    "the VM cannot reach the registry",
    "Check name resolution, routes and proxies on the VM, or send the image as an archive",
  ],
];

/** The error of a failed pull, from what Docker said. */
export function pullProblem(target: string, reference: string, stderr: string): HostError {
  const said = stderr.trim().split("\n").slice(-3).join(" ").slice(-400);
  const [, reason, fix = "Try docker pull on the VM"] =
    PULL_RULES.find(([pattern]) => pattern.test(said)) ?? [];
  const why = typeof reason === "function" ? reason(reference) : reason;
  return new HostError("image", target, {
    what: `cannot pull image ${reference}`,
    why: why === undefined ? `docker: ${said}` : `${why} (docker: ${said})`,
    fix,
  });
}

/** A daemon that has an image. */
export interface ImageSource {
  readonly address: string;
  readonly port: number;
  readonly caPem: string;
  readonly token: string;
  /** Reaches it from this machine. */
  readonly client: DaemonClient;
}

const NO_CURL = 42;

/** Copies an image from a daemon to a VM: directly if the VM has curl, otherwise through this machine. Throws if that fails. */
export async function copyImage(host: Machine, reference: string, from: ImageSource): Promise<ImageResult> {
  const { address, port, caPem, token, client } = from;
  const what = `copy image ${reference} from ${address}`;
  const o = { what, deadlineMs: TRANSFER_MS, kind: "image" } as const;
  const ref = `ref=${quote(reference)}\n`;
  const url = `https://${hostPort(address, port)}/images/archive?${new URLSearchParams({ reference }).toString()}`;
  // The token is sent over standard input: everybody on the VM can see a command line.
  const input = `header = "Authorization: Bearer ${token}"\n${caPem}`;
  const result = await host.run(`${ref}url=${quote(url)}\n${FETCH}${LOAD_FETCHED}`, { ...o, input });
  if (result.code !== NO_CURL) return { how: "copied", id: host.mustSucceed(result, o).stdout.trim() };
  const { body, close } = await client.images.open(reference);
  try {
    const loaded = await host.check(`${ref}fetch() { cat; }\n${LOAD_FETCHED}`, { ...o, input: body });
    return { how: "copied", id: loaded.stdout.trim() };
  } finally {
    close();
  }
}

const FETCH = `
command -v curl >/dev/null 2>&1 || exit ${NO_CURL}
umask 077
folder=$(mktemp -d) || exit
trap 'rm -rf "$folder"' EXIT
trap 'exit 1' HUP INT TERM
IFS= read -r header
printf '%s\\n' "$header" > "$folder/config" && cat > "$folder/ca.pem" || exit
fetch() {
  curl --config "$folder/config" --cacert "$folder/ca.pem" --noproxy '*' --silent --show-error --fail \\
    --connect-timeout 10 --speed-limit 1 --speed-time 180 "$url"
}
`;

/** Docker creates no image of that name from an incomplete archive. */
const LOAD_FETCHED = `
${DOCKER_LOAD}
fetch | docker_load
id=$(${INSPECT}) && echo "$id" && exit
echo "the image did not arrive complete" >&2
exit 1
`;
