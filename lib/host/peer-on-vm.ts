import type { PeerState } from "../api/wire";
import type { PeerIdentity } from "../cluster/identity";
import {
  CA_CERT,
  CA_KEY_FILE,
  CLAIM_FILE,
  COMPOSE_PROJECT,
  CONFIG_DIR,
  DAEMON_CONTAINER,
  HOST_CLI,
  IDENTITY_FILE,
  KEEPER_CONTAINER,
  MAY_REBOOT,
  PEER_FILES,
  PEER_KEY,
  SECRETS_FILE,
  stateFile,
  UNRECORDED_FILE,
} from "../cluster/paths";
import type { PeerAddress } from "../cluster/spec";
import { quote, type Machine } from "./machine";
import { hasOtherBuild } from "./own-image";

/** Everything that a VM knows about the peer that it is. */
export interface FoundPeer {
  readonly identity: PeerIdentity;
  readonly caPem: string;
  /** Content of the daemon's secrets.json; undefined before the cluster is formed. */
  readonly secrets: string | undefined;
  /** Reference of the image that the daemon runs from; undefined if there is no daemon. */
  readonly daemonImage: string | undefined;
  readonly mayReboot: boolean;
  /** SHA-256 (hex) of the peer's private key. */
  readonly keySha256: string;
  /** See claimFile. */
  readonly claim: string | undefined;
  /** See unrecordedFile. */
  readonly unrecorded: boolean;
  /** Key of the cluster's CA (PEM), if Terraform has written it. `init` puts it into the secrets instead. */
  readonly caKeyPem: string | undefined;
}

/** Reads everything in one round trip; undefined if the VM is not a peer. Throws HostError. */
export async function findPeer(host: Machine): Promise<FoundPeer | undefined> {
  const { stdout } = await host.check(READ_PEER, { what: "find out which peer this VM is", secret: true });
  const [identity, caPem, secrets, daemonImage, mayReboot, keySha256 = "", claim, unrecorded, caKeyPem] =
    stdout.split("\n").map(decoded);
  if (!identity || !caPem) return undefined;
  return {
    identity: JSON.parse(identity) as PeerIdentity,
    caPem,
    caKeyPem,
    secrets,
    daemonImage,
    keySha256,
    mayReboot: mayReboot === "yes",
    claim: claim?.trim(),
    unrecorded: Boolean(unrecorded),
  };
}

const decoded = (line: string): string | undefined =>
  line === "" ? undefined : Buffer.from(line, "base64").toString("utf8");

/** Prints one line for each answer, in base64. The line is empty if something is missing. */
const READ_PEER = `
line() { base64 | tr -d '\\n'; echo; }
show() { if [ -s "$1" ]; then line < "$1"; else echo; fi; }
show ${IDENTITY_FILE}
show ${CA_CERT}
show ${SECRETS_FILE}
image=$(docker inspect --type container --format '{{.Config.Image}}' ${DAEMON_CONTAINER} 2>/dev/null)
printf %s "$image" | line
if [ -e ${MAY_REBOOT} ]; then printf yes | line; else echo; fi
if [ -s ${PEER_KEY} ]; then sha256sum < ${PEER_KEY} | cut -c 1-64 | tr -d '\\n' | line; else echo; fi
show ${CLAIM_FILE}
show ${UNRECORDED_FILE}
show ${CONFIG_DIR}/${CA_KEY_FILE}
`;

/** Whose peer a VM is. It is read from the VM's disks, so the daemon need not run. */
export interface Occupant {
  /** The peer that the VM was prepared as; undefined if that file is missing. */
  readonly identity?: Pick<PeerIdentity, "clusterId" | "name" | "address">;
  /** As its daemon has recorded it; undefined if that file is missing. */
  readonly state?: PeerState;
  /** Peers of the cluster that it belongs to, or is about to form or join. */
  readonly peers: readonly PeerAddress[];
  /** See claimFile. */
  readonly claim?: string;
  /** See unrecordedFile. */
  readonly unrecorded: boolean;
}

export async function occupantOf(host: Machine, dataRoot: string): Promise<Occupant> {
  const paths = [IDENTITY_FILE, stateFile(dataRoot), CLAIM_FILE, UNRECORDED_FILE].map(quote).join(" ");
  const script = `for file in ${paths}; do base64 "$file" 2>/dev/null | tr -d '\\n'; echo; done`;
  const { stdout } = await host.check(script, { what: "find out which peer this VM is", secret: true });
  const [identity, remembered, claim, unrecorded] = stdout
    .split("\n")
    .map((line) => Buffer.from(line, "base64").toString("utf8").trim());
  const { state, admitted, spec = admitted } = (parsed(remembered) ?? {}) as Remembered;
  return {
    identity: parsed(identity) as Occupant["identity"],
    state,
    peers: spec?.peers ?? [],
    claim: claim || undefined,
    unrecorded: Boolean(unrecorded),
  };
}

/** The part of the daemon's state file that counts here: see lib/daemon/state.ts. */
interface Remembered {
  readonly state?: PeerState;
  readonly spec?: { readonly peers: readonly PeerAddress[] };
  readonly admitted?: Remembered["spec"];
}

/** A damaged file counts as missing. */
function parsed(text: string | undefined): object | undefined {
  try {
    return JSON.parse(text || "null") ?? undefined;
  } catch {
    return undefined;
  }
}

export interface Found {
  readonly paths: ReadonlySet<string>;
  /** Components that have a container, running or not; undefined if Docker doesn't answer. */
  readonly services: readonly string[] | undefined;
}

/** Finds out which of these paths, and which of our components, a VM has. Takes one round trip. Throws HostError. */
export async function lookFor(host: Machine, paths: readonly string[]): Promise<Found> {
  const project = `label=com.docker.compose.project=${COMPOSE_PROJECT}`;
  const script = `for path in ${paths.map(quote).join(" ")}; do [ ! -e "$path" ] || printf 'path\\t%s\\n' "$path"; done
timeout 15 docker ps --all --filter ${project} --format 'service\\t{{.Label "com.docker.compose.service"}}' && printf 'docker\\tanswers\\n'
true`;
  const { stdout } = await host.check(script, { what: "check for the peer's files and containers" });
  const lines = stdout.split("\n").map((line) => line.split("\t"));
  const all = (kind: string): string[] => lines.filter(([k]) => k === kind).map(([, value = ""]) => value);
  return {
    paths: new Set(all("path")),
    services: all("docker").length > 0 ? all("service") : undefined,
  };
}

/**
 * Names of the parts of a peer that a VM lacks: files, the daemon's image, containers. If Docker doesn't answer, only files are checked.
 * Takes one round trip. Throws HostError.
 */
export async function missingParts(
  host: Machine,
  { image, dataRoot }: { readonly image: string; readonly dataRoot: string },
): Promise<string[]> {
  const files = [...PEER_FILES, HOST_CLI, dataRoot].map(quote).join(" ");
  const script = `image=${quote(image)}
for file in ${files}; do [ -d "$file" ] || [ -s "$file" ] || echo "$file"; done
timeout 15 docker version >/dev/null 2>&1 || exit 0
docker image inspect "$image" >/dev/null 2>&1 || echo "image $image"
keeper=${KEEPER_CONTAINER}
[ -e ${CLAIM_FILE} ] || keeper= # earlier releases had none
for name in ${DAEMON_CONTAINER} $keeper; do
  docker inspect --type container "$name" >/dev/null 2>&1 || echo "container $name"
done`;
  const [{ stdout }, isOutdated] = await Promise.all([
    host.check(script, { what: "check for missing parts of the peer" }),
    hasOtherBuild(host, image, { type: "container", name: DAEMON_CONTAINER }),
  ]);
  const missing = stdout.split("\n").filter((line) => line !== "");
  return isOutdated ? [...missing, "this package's build of the daemon"] : missing;
}
