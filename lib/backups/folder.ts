import { randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { mkdir, open, readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { MOUNT_PARENT } from "../cluster/paths";
import { messageOf, within } from "../util/wait";
import { measured, NotThere, type BackupTarget, type Digest, type IsLeft, type Removed } from "./target";

/** A call to a share would wait for longer if its server is down. */
const CALL_MS = 60_000;
/** Name of a file that is still being written. */
const PART_OF = /^(.+)\.[0-9a-f]{8}\.part$/;

/** A folder of this machine. */
export class FolderTarget implements BackupTarget {
  readonly name: string;

  constructor(readonly dir: string) {
    this.name = dir;
  }

  /** Throws if the folder can't be used now. */
  protected async ready(): Promise<void> {}

  async put(path: string, content: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<Digest> {
    await this.ready();
    const file = join(this.dir, path);
    const what = `write ${path}`;
    await this.timely(what, mkdir(dirname(file), { recursive: true, mode: 0o700 }));
    // Its own name, because a former leader may still be writing the same file.
    const part = `${file}.${randomUUID().slice(0, 8)}.part`;
    const passing = measured(content);
    try {
      await this.write(part, what, passing.content, signal);
      await this.timely(what, rename(part, file));
    } catch (error) {
      await this.timely(what, rm(part, { force: true })).catch(() => undefined);
      throw error;
    }
    await this.timely(what, syncDir(dirname(file)));
    return passing.digest();
  }

  async *get(path: string): AsyncGenerator<Uint8Array> {
    await this.ready();
    const file = join(this.dir, path);
    const what = `read ${path}`;
    if (!(await this.timely(what, stat(file).catch(unlessMissing)))) throw new NotThere(path, this.name);
    const chunks = createReadStream(file)[Symbol.asyncIterator]() as AsyncIterator<Uint8Array>;
    try {
      for (;;) {
        const next = await this.timely(what, chunks.next());
        if (next.done) return;
        yield next.value;
      }
    } finally {
      await chunks.return?.();
    }
  }

  async *list(prefix: string): AsyncGenerator<{ path: string; bytes: number }> {
    await this.ready();
    const from = join(this.dir, dirname(`${prefix}.`));
    const what = `list ${prefix || "everything"}`;
    const entries = readdir(from, { recursive: true, withFileTypes: true }).catch(unlessMissing);
    const all = await this.timely(what, entries);
    for (const entry of (all ?? []).filter((e) => e.isFile())) {
      const path = relative(this.dir, join(entry.parentPath, entry.name));
      if (!path.startsWith(prefix)) continue;
      const found = await this.timely(what, stat(join(this.dir, path)).catch(unlessMissing));
      if (found) yield { path, bytes: found.size };
    }
  }

  async remove(path: string): Promise<Removed> {
    await this.ready();
    await this.timely(`remove ${path}`, rm(join(this.dir, path), { force: true }));
    return "gone";
  }

  async removeUnfinished(isLeft: IsLeft): Promise<number> {
    let count = 0;
    for await (const { path } of this.list("")) {
      const file = PART_OF.exec(path)?.[1];
      if (file === undefined) continue;
      const found = await this.timely(`read ${path}`, stat(join(this.dir, path)).catch(unlessMissing));
      if (!found || !(await isLeft(file, found.mtime))) continue;
      await this.remove(path);
      count += 1;
    }
    return count;
  }

  private async write(
    file: string,
    what: string,
    content: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const handle = await this.timely(what, open(file, "wx", 0o600));
    try {
      for await (const chunk of content) {
        signal.throwIfAborted();
        await this.timely(what, handle.writeFile(chunk));
      }
      // Otherwise a power cut may leave the file with its final name, but without its content.
      await this.timely(what, handle.sync());
    } finally {
      await this.timely(what, handle.close());
    }
  }

  private async timely<T>(what: string, work: Promise<T>): Promise<T> {
    try {
      return await within(CALL_MS, what, work);
    } catch (error) {
      throw Object.assign(new Error(`${this.name}: ${what}: ${messageOf(error)}`, { cause: error }), {
        code: (error as NodeJS.ErrnoException).code,
      });
    }
  }
}

async function syncDir(dir: string): Promise<void> {
  const handle = await open(dir, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Somebody else may have just removed the file. Other errors are passed on. */
function unlessMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code === "ENOENT" || error.code === "ENOTDIR") return undefined;
  throw error;
}

interface MountedOptions {
  /** Where the share is mounted, or a directory of it. */
  readonly path: string;
  readonly prefix: string;
  /** This process' mounts, in the format of proc_pid_mountinfo(5). @default - read from /proc */
  readonly mounts?: () => Promise<string>;
}

/** A folder of a share. Refuses to work while the share is not mounted: the files would be on the root disk. */
export class MountedTarget extends FolderTarget {
  constructor(private readonly options: MountedOptions) {
    super(join(options.path, options.prefix));
  }

  protected override async ready(): Promise<void> {
    const { path, mounts = () => readFile("/proc/self/mountinfo", "utf8") } = this.options;
    if (mountOf(path, await mounts()) !== undefined) return;
    throw new Error(
      `nothing is mounted at ${path} or between ${MOUNT_PARENT} and it: mount the share there (mount -a, /etc/fstab). If it is ` +
        "mounted, but the daemon does not see it, restart the daemon: docker restart milvus-onprem",
    );
  }
}

/** The mount below MOUNT_PARENT that has a path; undefined if the path is on the same disk as MOUNT_PARENT. */
export function mountOf(path: string, mountinfo: string): string | undefined {
  const points = mountinfo.split("\n").flatMap((line) => line.split(" ")[4] ?? []);
  return points.find(
    (point) => point.startsWith(`${MOUNT_PARENT}/`) && (path === point || path.startsWith(`${point}/`)),
  );
}
