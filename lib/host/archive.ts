import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { open, stat } from "node:fs/promises";
import { pipeline, type Readable } from "node:stream";
import { createGzip } from "node:zlib";
import { CONFIG_DIR } from "../cluster/paths";
import { Serial } from "../util/serial";
import { messageOf } from "../util/wait";
import { readText } from "../util/user-text";
import { HostError } from "./errors";
import { quote, type Machine } from "./machine";

/** `docker load` over a slow line. */
const LOAD_MS = 30 * 60_000;
const LOOK_MS = 60_000;
const UNREADABLE = "cannot read the image archive";

/**
 * Unpacking an archive can keep a slow disk busy for many seconds, and etcd answers nothing during that time. If that happened on all VMs
 * at once, the cluster would stop. So VMs that run etcd take turns.
 */
const besideEtcd = new Serial();

/** Whether an error says that an archive can't be read at all. */
export const isUnreadable = (error: unknown): boolean =>
  error instanceof HostError && error.what === UNREADABLE;

/**
 * Loads an image from an archive on this machine, unless this very file was loaded before. Returns the id of the image. Throws a HostError
 * of kind "image".
 */
export async function loadArchive(
  host: Machine,
  reference: string,
  path: string,
): Promise<{ how: "present" | "sent"; id: string }> {
  if (reference.includes("@sha256:")) throw digestOfArchive(host, reference);
  const archive = await openArchive(path).catch((cause: unknown) => {
    const fix = `Copy it here again, or create it: milvus-onprem bundle ${quote(path)}`;
    throw new HostError("image", host.target, { what: UNREADABLE, why: messageOf(cause), fix }, { cause });
  });
  const header = `ref=${quote(reference)}\nmarker=${quote(`${CONFIG_DIR}/images/${archive.digest}`)}\n`;
  const what = `check for image ${reference}`;
  const found = await host.check(header + LOADED_BEFORE, { what, deadlineMs: LOOK_MS, kind: "image" });
  const [present = "", runsEtcd] = found.stdout.split("\n");
  if (present !== "") return { how: "present", id: present };
  const load = async (): Promise<string> => {
    const { stdout } = await host.check(header + LOAD, {
      what: `load image ${reference} from ${path}`,
      input: archiveStream(archive),
      deadlineMs: LOAD_MS,
      kind: "image",
      fix: "Check that the archive was created by `milvus-onprem bundle` or `docker save` and holds this reference, and that the host's disk has free space",
    });
    return stdout.trim();
  };
  return { how: "sent", id: await (runsEtcd ? besideEtcd.run(load) : load()) };
}

function digestOfArchive(host: Machine, reference: string): HostError {
  return new HostError("image", host.target, {
    what: `cannot load ${reference} from an archive`,
    why: "docker save does not keep the digest that an image has in a registry",
    fix: "Name the image by its tag, or pull it from a registry",
  });
}

/**
 * The marker, named after the archive's digest, holds the id of the image that was loaded from it. Prints this id, or an empty line, and then
 * the id of etcd's container if it runs.
 */
const LOADED_BEFORE = `
id=$(docker image inspect --format '{{.Id}}' "$ref" 2>/dev/null)
[ "$(cat "$marker" 2>/dev/null)" = "$id" ] || id=
echo "$id"
docker ps --quiet --filter 'name=^milvus-etcd$'
`;

/**
 * With the containerd image store, the default since Docker 29, a load that can't unpack an image still succeeds and leaves it unusable
 * (moby daemon/containerd/image_exporter.go). It is removed, so that it doesn't count as present.
 */
export const DOCKER_LOAD = `docker_load() {
  loaded=$(docker load) || return
  case $loaded in *"Error unpacking image"*) ;; *) return 0 ;; esac
  echo "$loaded" >&2
  docker image rm "$ref" >/dev/null 2>&1
  return 1
}`;

const LOAD = `
${DOCKER_LOAD}
docker_load || exit
id=$(docker image inspect --format '{{.Id}}' "$ref" 2>/dev/null) || { echo "the archive does not hold $ref: $loaded" >&2; exit 1; }
mkdir -p "$(dirname "$marker")" && echo "$id" > "$marker" && echo "$id"
`;

/** A `docker save` archive on this machine, .tar or .tar.gz. */
interface Archive {
  readonly path: string;
  /** SHA-256 (hex) of the file. */
  readonly digest: string;
  readonly compressed: boolean;
}

const known = new Map<string, Promise<Archive>>();

/** Reads the file once for all VMs: the digest is remembered until the file changes. Rejects with the file system's error. */
async function openArchive(path: string): Promise<Archive> {
  const { mtimeMs, size } = await stat(path);
  const key = `${path}\n${mtimeMs}\n${size}`;
  const archive = known.get(key) ?? examine(path);
  known.set(key, archive);
  return archive;
}

async function examine(path: string): Promise<Archive> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path, { highWaterMark: 1024 * 1024 }))
    hash.update(chunk as Buffer);
  const digest = hash.digest("hex");
  const expected = await checksumOf(path);
  if (expected !== undefined && expected !== digest)
    throw new Error(`it is damaged: its SHA-256 is ${digest}, and ${path}.sha256 says ${expected}`);
  return { path, digest, compressed: await isGzip(path) };
}

/** From the file that `milvus-onprem bundle` or sha256sum wrote next to the archive. */
async function checksumOf(path: string): Promise<string | undefined> {
  const text = await readText(`${path}.sha256`).catch(() => "");
  return /^[0-9a-f]{64}/.exec(text.toLowerCase())?.[0];
}

async function isGzip(path: string): Promise<boolean> {
  const file = await open(path);
  try {
    const { buffer } = await file.read(Buffer.alloc(2), 0, 2, 0);
    return buffer.equals(Buffer.from([0x1f, 0x8b]));
  } finally {
    await file.close();
  }
}

function archiveStream({ path, compressed }: Archive): Readable {
  const file = createReadStream(path, { highWaterMark: 1024 * 1024 });
  if (compressed) return file;
  // Level 6 would make the network wait for the processor more often than the other way round.
  return pipeline(file, createGzip({ level: 1 }), () => undefined);
}

export interface Bundle {
  /** Absolute path. */
  readonly file: string;
  readonly images: readonly string[];
  readonly bytes: number;
  /** Of the file, in hex; FILE.sha256 has it, too. */
  readonly sha256: string;
}

/** Compressing some GB takes a while. */
const SAVE_MS = 2 * 60 * 60_000;

/** Saves images that the machine has to one archive for `docker load`, with its checksum next to it. */
export async function saveBundle(machine: Machine, file: string, images: readonly string[]): Promise<Bundle> {
  const script = `file=${quote(file)}\nset -- ${images.map(quote).join(" ")}\n${SAVE}`;
  const { stdout } = await machine.check(script, {
    what: `write ${file}`,
    deadlineMs: SAVE_MS,
    fix: "Check that its disk, and that of Docker, have free space for all images",
  });
  const [sha256 = "", bytes] = stdout.trim().split(" ");
  return { file, images, bytes: Number(bytes), sha256 };
}

/** The exit code of a pipeline is that of its last command, so a marker file says whether `docker save` succeeded. */
const SAVE = `
part=$file.part
trap 'rm -f "$part" "$part.whole"' EXIT
trap 'exit 1' HUP INT TERM
{ docker save "$@" && : > "$part.whole"; } | gzip -1 > "$part" && [ -e "$part.whole" ] || exit 1
sum=$(sha256sum < "$part") && sum=\${sum%% *} || exit
printf '%s  %s\\n' "$sum" "\${file##*/}" > "$file.sha256" && mv -f "$part" "$file" || exit
echo "$sum $(wc -c < "$file")"
`;
