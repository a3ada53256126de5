/** Pushes images without compression. `docker push` always runs gzip, which only costs CPU time if the registry is local. */
import { mkdtemp, open, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { withLock } from "./lock";
import { run } from "./run";

export const MANIFEST = "application/vnd.docker.distribution.manifest.v2+json";
const CONFIG = "application/vnd.docker.container.image.v1+json";
const LAYER = "application/vnd.docker.image.rootfs.diff.tar";
/** Each blob is uploaded once, to this repository, and mounted into the others. */
const BLOBS = "lab/blobs";
const TIMEOUT = { timeoutMs: 5 * 60_000 };

interface Blob {
  readonly file: string;
  readonly mediaType: string;
  readonly digest: string;
}

/** `reference`: `name:tag`, without the registry. */
export async function push(image: string, registry: string, reference: string): Promise<void> {
  const [name, tag] = reference.split(":") as [string, string];
  const api = `http://${registry}/v2`;
  const dir = await mkdtemp(join(tmpdir(), "lab-push-"));
  try {
    await run("bash", ["-o", "pipefail", "-c", 'docker save "$0" | tar -xC "$1"', image, dir], TIMEOUT);
    const [config, ...layers] = await Promise.all(
      (await blobsIn(dir)).map((blob) => upload(api, name, blob)),
    );
    const manifest = JSON.stringify({ schemaVersion: 2, mediaType: MANIFEST, config, layers });
    await curl(
      "PUT",
      `${api}/${name}/manifests/${tag}`,
      "--header",
      `content-type: ${MANIFEST}`,
      "--data",
      manifest,
    );
  } finally {
    await rm(dir, { recursive: true });
  }
}

/** The configuration, then the layers. Since Docker 25, each file is named by its digest. */
async function blobsIn(dir: string): Promise<Blob[]> {
  const json = async <T>(path: string): Promise<T> => JSON.parse(await readFile(join(dir, path), "utf8"));
  const [{ Config, Layers }] = await json<[{ Config: string; Layers: string[] }]>("manifest.json");
  const { rootfs } = await json<{ rootfs: { diff_ids: string[] } }>(Config);
  const layers = Layers.map(async (path, i) => ({
    file: join(dir, path),
    mediaType: (await isGzip(join(dir, path))) ? `${LAYER}.gzip` : LAYER,
    digest: path.startsWith("blobs/") ? `sha256:${basename(path)}` : rootfs.diff_ids[i]!,
  }));
  const config = {
    file: join(dir, Config),
    mediaType: CONFIG,
    digest: `sha256:${basename(Config, ".json")}`,
  };
  return [config, ...(await Promise.all(layers))];
}

/** Docker's containerd image store keeps layers compressed. */
async function isGzip(file: string): Promise<boolean> {
  const handle = await open(file);
  const { buffer } = await handle.read(Buffer.alloc(2), 0, 2).finally(() => handle.close());
  return buffer.toString("hex") === "1f8b";
}

/** Returns the blob's descriptor for the manifest. */
async function upload(api: string, name: string, { file, mediaType, digest }: Blob): Promise<object> {
  const mount = (to: string): Promise<string> =>
    curl("POST", `${api}/${to}/blobs/uploads/?mount=${digest}&from=${BLOBS}`);
  await withLock(digest, async () => {
    // If the registry lacks the blob, it starts an upload.
    const url = /^location: (\S+\/uploads\/\S+)/im.exec(await mount(BLOBS))?.[1];
    if (url) await curl("PUT", `${url}&digest=${digest}`, "--upload-file", file);
  });
  await mount(name);
  return { mediaType, digest, size: (await stat(file)).size };
}

/** Returns the response with its headers. */
const curl = (method: string, url: string, ...args: string[]): Promise<string> =>
  run("curl", ["-fsS", "--include", "--noproxy", "*", "--request", method, ...args, url], TIMEOUT);
