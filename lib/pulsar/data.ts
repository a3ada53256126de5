import { randomBytes } from "node:crypto";
import { lstat, mkdir, open, rename, rm, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { extract, pack } from "tar-fs";
import { NotFound } from "../util/errors";
import { namesIn } from "../util/files";

/** What a peer has of Pulsar's data. */
export interface PulsarHolding {
  /** Whether data is where Pulsar uses it. */
  readonly inPlace: boolean;
  /** Whether a complete copy has arrived, which waits until the peer that it came from has released its own. */
  readonly arrived: boolean;
  /** Size of the data in place. */
  readonly bytes: number;
  /** Left on its disk. */
  readonly freeBytes: number;
  /** Whether the directory is a mount point, so that a rename can't replace it. */
  readonly isMount: boolean;
}

const PART = ".part";
const ASIDE = /^pulsar\.(arrived|moved|[0-9a-f]{8}\.part)$/;

/** Copies of Pulsar's data below a data root that Pulsar doesn't use. */
export async function pulsarAside(dataRoot: string): Promise<string[]> {
  return (await namesIn(dataRoot)).filter((name) => ASIDE.test(name)).map((name) => join(dataRoot, name));
}

/**
 * Pulsar's data on this peer, while Pulsar doesn't run. Every step of a move is one rename, so only one peer has the data in place at any
 * time. After a crash, it is clear which one, and an old copy is never started.
 */
export class PulsarData {
  readonly path: string;
  private readonly arrivedPath: string;
  private readonly movedPath: string;

  constructor(private readonly dataRoot: string) {
    this.path = join(dataRoot, "pulsar");
    this.arrivedPath = `${this.path}.arrived`;
    this.movedPath = `${this.path}.moved`;
  }

  async look(): Promise<PulsarHolding> {
    const { bavail, bsize } = await statfs(this.dataRoot);
    return {
      inPlace: await this.isInPlace(),
      arrived: (await namesIn(this.arrivedPath)).length > 0,
      bytes: await sizeOf(this.path),
      freeBytes: bavail * bsize,
      isMount: await isMount(this.path),
    };
  }

  /** Returns the data as a tar archive. Throws NotFound if none is in place. */
  async read(): Promise<Readable> {
    if (!(await this.isInPlace())) throw new NotFound(`this peer has no Pulsar data in ${this.path}`);
    return pack(this.path) as Readable;
  }

  /** Stores a copy beside the data, which appears only when it is completely on the disk. `bytes`: size of its files. */
  async receive(archive: Readable, bytes: number, signal: AbortSignal): Promise<void> {
    const part = `${this.path}.${randomBytes(4).toString("hex")}${PART}`;
    try {
      await this.removeParts();
      await mkdir(part, { mode: 0o700 });
      await pipeline(archive, extract(part), { signal });
      const received = await sizeOf(part, flush);
      if (received !== bytes) throw new Error(`received ${received} of ${bytes} bytes of Pulsar's data`);
      await rm(this.arrivedPath, { recursive: true, force: true });
      await rename(part, this.arrivedPath);
    } finally {
      await rm(part, { recursive: true, force: true });
    }
  }

  /** Moves the data aside, where Pulsar doesn't use it. */
  async release(): Promise<void> {
    if (!(await this.isInPlace())) return;
    await rm(this.movedPath, { recursive: true, force: true });
    await rename(this.path, this.movedPath);
  }

  /** Puts the copy that has arrived in place, and deletes what was released here before, which is older. */
  async adopt(): Promise<void> {
    if ((await namesIn(this.arrivedPath)).length === 0) return;
    if (await this.isInPlace())
      throw new Error(`${this.path} holds other data: inspect it, and move it away`);
    // This also replaces an empty directory.
    await rename(this.arrivedPath, this.path);
    await rm(this.movedPath, { recursive: true, force: true });
  }

  /** Removes what a killed daemon has left. A copy that is still being received then fails. */
  private async removeParts(): Promise<void> {
    const parts = (await pulsarAside(this.dataRoot)).filter((path) => path.endsWith(PART));
    await Promise.all(parts.map((path) => rm(path, { recursive: true, force: true })));
  }

  private async isInPlace(): Promise<boolean> {
    return (await namesIn(this.path)).length > 0;
  }
}

async function isMount(path: string): Promise<boolean> {
  const [own, parent] = await Promise.all([path, dirname(path)].map((p) => lstat(p).catch(() => undefined)));
  return own !== undefined && own.dev !== parent?.dev;
}

/** Bytes of all files below a directory. Calls `visit` for each. */
async function sizeOf(path: string, visit?: (file: string) => Promise<void>): Promise<number> {
  let bytes = 0;
  for (const name of await namesIn(path)) {
    const child = join(path, name);
    const found = await lstat(child);
    if (found.isDirectory()) bytes += await sizeOf(child, visit);
    if (!found.isFile()) continue;
    bytes += found.size;
    await visit?.(child);
  }
  return bytes;
}

async function flush(path: string): Promise<void> {
  const file = await open(path, "r");
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
