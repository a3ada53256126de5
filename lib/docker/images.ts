import { statfs } from "node:fs/promises";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import type Dockerode from "dockerode";
import { hasStatus } from "./client";
import type { ImageOnHost, Images, RegistryAuth } from "./interface";

const NO_TAG = /^<none>/;
/** The containerd image store reports this as plain output, not as an error (moby 29.7.2 daemon/containerd/image_exporter.go). */
const UNPACK_FAILED = /Error unpacking image (\S+): .*/;
/** An option of the engine that the client's types do not know. */
const WITH_SHARED_SIZE = { all: false, "shared-size": true };

/** The fields of a name's line in /etc/passwd or /etc/group; none if there is no such line. The file comes in a tar archive, between NULs. */
async function entryIn(container: Dockerode.Container, path: string, name: string): Promise<string[]> {
  const archive = await container.getArchive({ path }).then(text, () => "");
  const entries = archive.split(/[\n\0]+/).map((line) => line.split(":"));
  return entries.find((fields) => fields.length > 3 && fields[0] === name) ?? [];
}

export class DockerImages implements Images {
  constructor(private readonly docker: Dockerode) {}

  async list(): Promise<ImageOnHost[]> {
    const [images, containers] = await Promise.all([
      this.docker.listImages(WITH_SHARED_SIZE),
      this.docker.listContainers({ all: true }),
    ]);
    const used = new Set(containers.map((c) => c.ImageID));
    return images.map((image) => ({
      id: image.Id,
      references: [...(image.RepoTags ?? []), ...(image.RepoDigests ?? [])].filter((r) => !NO_TAG.test(r)),
      bytes: image.Size - Math.max(0, image.SharedSize ?? 0),
      used: used.has(image.Id),
    }));
  }

  async id(reference: string): Promise<string | undefined> {
    return (await this.inspect(reference))?.Id;
  }

  async bytes(reference: string): Promise<number | undefined> {
    return (await this.inspect(reference))?.Size;
  }

  async user(reference: string): Promise<string> {
    const given = (await this.docker.getImage(reference).inspect()).Config.User ?? "";
    if (/^(root|\d*(:\d+)?)$/.test(given)) return given;
    const [user = "", group] = given.split(":");
    const container = await this.docker.createContainer({ Image: reference, Cmd: ["never-started"] });
    try {
      const [, , uid = user, own = "0"] = await entryIn(container, "/etc/passwd", user);
      const [, , gid = group ?? own] = group ? await entryIn(container, "/etc/group", group) : [];
      return `${uid}:${gid}`;
    } finally {
      await container.remove({ v: true });
    }
  }

  async pull(
    reference: string,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
    onProgress: (text: string) => void,
  ): Promise<void> {
    const stream = await this.docker.pull(reference, { authconfig: auth, abortSignal: signal });
    const layers = new Map<string, LayerProgress>();
    await finished(stream, signal, ({ id, status, progressDetail }) => {
      if (id && progressDetail?.total) layers.set(id, progressDetail);
      // The containerd image store has no total for unpacking, only the seconds so far.
      const unpacks = status === "Extracting" && !progressDetail?.total;
      const unpacking = unpacks ? `, unpacking ${id} (${progressDetail?.current ?? 0} s)` : "";
      onProgress(summary([...layers.values()]) + unpacking);
    });
  }

  async remove(id: string): Promise<boolean> {
    try {
      const { RepoTags } = await this.docker.getImage(id).inspect();
      // An image with several names goes with the last of them. Removing it by its id would need force, which ignores containers.
      for (const name of RepoTags.length > 0 ? RepoTags : [id]) await this.docker.getImage(name).remove();
      return true;
    } catch (error) {
      if (hasStatus(error, 404)) return true;
      if (hasStatus(error, 409)) return false;
      throw error;
    }
  }

  async save(reference: string): Promise<Readable> {
    return (await this.docker.getImage(reference).get()) as Readable;
  }

  async load(archive: Readable, signal: AbortSignal): Promise<void> {
    const answer = await this.docker.loadImage(archive, { quiet: true, abortSignal: signal });
    const failures: RegExpExecArray[] = [];
    await finished(answer, signal, ({ stream = "" }) => {
      const failure = UNPACK_FAILED.exec(stream);
      if (failure) failures.push(failure);
    });
    const [message, reference] = failures[0] ?? [];
    if (reference === undefined) return;
    // Otherwise the image would count as present.
    await this.remove(reference).catch(() => undefined);
    throw new Error(message);
  }

  /** The daemon's own container is on the same disk. */
  async freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs("/");
    return bavail * bsize;
  }

  /** The engine keeps the archive until it has unpacked it. containerd's image store reports compressed sizes, and keeps both forms. */
  async bytesToLoad(bytes: number): Promise<number> {
    const { DriverStatus } = (await this.docker.info()) as { DriverStatus?: string[][] | null };
    return (DriverStatus?.flat().includes("io.containerd.snapshotter.v1") ? 4 : 2) * bytes;
  }

  private async inspect(reference: string): Promise<Dockerode.ImageInspectInfo | undefined> {
    try {
      return await this.docker.getImage(reference).inspect();
    } catch (error) {
      if (hasStatus(error, 404)) return undefined;
      throw error;
    }
  }
}

interface LayerProgress {
  readonly current?: number;
  readonly total?: number;
}

interface Progress {
  readonly error?: string;
  readonly status?: string;
  /** Text for the terminal. */
  readonly stream?: string;
  /** Of a layer. */
  readonly id?: string;
  readonly progressDetail?: LayerProgress;
}

/**
 * Reads the engine's progress, one JSON document a line, until it has finished. Rejects when the signal fires, and when a line reports
 * an error: the engine can fail after it has begun to answer.
 */
async function finished(
  answer: NodeJS.ReadableStream,
  signal: AbortSignal,
  onProgress: (progress: Progress) => void = () => undefined,
): Promise<void> {
  const stop = (): void => void (answer as Readable).destroy(signal.reason as Error);
  signal.addEventListener("abort", stop, { once: true });
  try {
    signal.throwIfAborted();
    for await (const line of createInterface({ input: answer })) {
      if (line.trim() === "") continue;
      const progress = JSON.parse(line) as Progress;
      if (progress.error !== undefined) throw new Error(progress.error);
      onProgress(progress);
    }
    signal.throwIfAborted();
  } finally {
    signal.removeEventListener("abort", stop);
  }
}

function summary(layers: readonly LayerProgress[]): string {
  const mib = (of: keyof LayerProgress): number =>
    Math.round(layers.reduce((sum, layer) => sum + (layer[of] ?? 0), 0) / 2 ** 20);
  return `${mib("current")} of ${mib("total")} MiB`;
}
