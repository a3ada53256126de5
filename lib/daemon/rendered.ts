import { createHash } from "node:crypto";
import {
  chmod,
  chown,
  lstat,
  mkdir,
  readdir,
  readlink,
  rm,
  rmdir,
  stat,
  statfs,
  writeFile,
} from "node:fs/promises";
import { totalmem } from "node:os";
import { dirname, join } from "node:path";
import type { Drift } from "../plan/drift";
import { lostBelongings, pathsToLookAt } from "../plan/lost";
import { renderPeer, type EtcdMember, type RenderedFile } from "../render";
import { withMemory } from "../render/compose";
import { NFTABLES_CONF } from "../render/nftables";
import { dataPathsOutside } from "../cluster/disks";
import { peerOf } from "../cluster/host";
import { CONFIG_DIR, REVOKED_CERTS } from "../cluster/paths";
import type { ClusterSecrets } from "../cluster/secrets";
import type { ClusterSpec } from "../cluster/spec";
import { readIfThere, writeAtomic } from "../util/files";
import { labelForHost } from "../util/selinux";
import { pulsarAside } from "../pulsar/data";
import { keepRevocationList } from "./identity/revoked";
import type { FileDifference, RenderedFiles, SpaceAt } from "./forming/step";

/** Directories below the data root that components write to. A teardown deletes nothing else there. */
export const DATA_DIRS = ["etcd", "minio", "pulsar", "milvus"] as const;

/** The files of one peer: its rendered configuration in `renderDir`, and its data in `dataRoot`. */
export class RenderedOnDisk implements RenderedFiles {
  constructor(
    private readonly peer: string,
    private readonly renderDir: string,
    private readonly dataRoot: string,
  ) {}

  async upToDate(spec: ClusterSpec, secrets: ClusterSecrets): Promise<boolean> {
    return (await this.differences(spec, secrets)).length === 0;
  }

  async differences(spec: ClusterSpec, secrets: ClusterSecrets): Promise<FileDifference[]> {
    const files = this.render(spec, secrets);
    const stray = (await this.names()).filter((name) => !files.some((file) => file.name === name));
    const looked = await Promise.all([
      ...files.map(async ({ name, content, mode }) => {
        return { name, expected: inWords(content, mode), found: await this.foundInWords(name) };
      }),
      ...stray.map(async (name) => ({ name, expected: NOTHING, found: await this.foundInWords(name) })),
    ]);
    return looked.filter(({ expected, found }) => expected !== found);
  }

  async write(spec: ClusterSpec, secrets: ClusterSecrets, joins?: readonly EtcdMember[]): Promise<string[]> {
    await mkdir(this.renderDir, { recursive: true, mode: 0o755 });
    // Without this file, etcd refuses all connections.
    await keepRevocationList(this.here(REVOKED_CERTS));
    const files = this.render(spec, secrets, joins);
    const stale = (await this.names()).filter((name) => !files.some((f) => f.name === name));
    await Promise.all(stale.map((name) => rm(join(this.renderDir, name), { recursive: true, force: true })));
    const written: string[] = [];
    for (const { name, content, mode, live } of files) {
      // If a single file is mounted into a running container, the container doesn't see its replacement. So don't replace files needlessly.
      if ((await this.foundInWords(name)) === inWords(content, mode)) continue;
      const path = join(this.renderDir, name);
      if (live && (await exists(path))) await writeFile(path, content);
      else await writeAtomic(path, content, mode);
      if (name === NFTABLES_CONF) await labelForHost(path);
      written.push(name);
    }
    return written;
  }

  async isDirectory(path: string): Promise<boolean> {
    return (await stat(path).catch(() => undefined))?.isDirectory() ?? false;
  }

  async lost(spec: ClusterSpec): Promise<Drift[]> {
    const peer = peerOf(spec, this.peer);
    const paths = pathsToLookAt(spec, peer);
    const there = await Promise.all(paths.map((path) => exists(this.here(path))));
    return lostBelongings(spec, peer, new Set(paths.filter((_, i) => there[i])));
  }

  async space(path: string): Promise<SpaceAt | undefined> {
    try {
      const [{ dev: device }, fs] = await Promise.all([stat(path), statfs(path)]);
      const inodes = fs.files > 0 ? { inodes: fs.files, freeInodes: fs.ffree } : {};
      // Like df: without the blocks that are reserved for root.
      const totalBytes = (fs.blocks - fs.bfree + fs.bavail) * fs.bsize;
      return { device, totalBytes, freeBytes: fs.bavail * fs.bsize, ...inodes };
    } catch {
      return undefined;
    }
  }

  async makeDataDir(path: string, mode: number, uid: number, gid: number): Promise<void> {
    await mkdir(path, { recursive: true });
    if ((await readdir(path)).length > 0) return;
    await chmod(path, mode);
    await chown(path, uid, gid);
  }

  async removeRendered(): Promise<void> {
    await rm(this.renderDir, { recursive: true, force: true });
  }

  async removeDataDirs(spec: ClusterSpec | undefined): Promise<void> {
    const below = DATA_DIRS.map((name) => join(this.dataRoot, name));
    const elsewhere = spec ? dataPathsOutside(spec, this.peer) : [];
    const own = [...below, ...(await pulsarAside(this.dataRoot))];
    await Promise.all([...(await this.shares()), ...elsewhere].map(emptyLink));
    await Promise.all(own.map(emptyLink));
    // Directories elsewhere are only emptied: they were created when the VM was prepared, and nothing would create them again.
    const inside = await Promise.all(elsewhere.map(entriesOf));
    await Promise.all([...own, ...inside.flat()].map(removeTree));
  }

  private render(spec: ClusterSpec, secrets: ClusterSecrets, joins?: readonly EtcdMember[]): RenderedFile[] {
    return renderPeer(spec, this.peer, secrets, joins).map((file) => withMemory(file, totalmem()));
  }

  /** Drives, and directories of Milvus' roles. Users may replace these by links. Links inside them are never followed: a container may have made them. */
  private async shares(): Promise<string[]> {
    const holders = ["minio", "milvus"] satisfies (typeof DATA_DIRS)[number][];
    return (await Promise.all(holders.map((name) => entriesOf(join(this.dataRoot, name))))).flat();
  }

  /** Where this daemon has a file of the configuration: tests use another directory. */
  private here(path: string): string {
    return path.startsWith(`${CONFIG_DIR}/`)
      ? join(dirname(this.renderDir), path.slice(CONFIG_DIR.length))
      : path;
  }

  private async foundInWords(name: string): Promise<string> {
    const path = join(this.renderDir, name);
    const content = await readIfThere(path).catch(() => undefined);
    if (content !== undefined) return inWords(content, (await stat(path)).mode & 0o777);
    return (await exists(path)) ? "no file" : NOTHING;
  }

  private async names(): Promise<string[]> {
    return readdir(this.renderDir).catch(() => []);
  }
}

const NOTHING = "nothing";
/** Enough hexadecimal digits of a digest to distinguish two contents. */
const DIGEST = 16;

function inWords(content: string, mode: number): string {
  const digest = createHash("sha256").update(content).digest("hex").slice(0, DIGEST);
  return `sha256:${digest}, mode ${mode.toString(8)}`;
}

async function exists(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => undefined)) !== undefined;
}

async function entriesOf(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(() => [])).map((name) => join(directory, name));
}

/** Deletes data that somebody has moved to another disk and replaced by a link. Throws if this container can't see the link's target. */
async function emptyLink(path: string): Promise<void> {
  const target = await readlink(path).catch(() => undefined);
  if (target === undefined) return;
  if (!(await stat(path).catch(() => undefined)))
    throw new Error(
      `${path} is a link to ${target}, where this daemon can't delete the data: delete it manually, and then the link`,
    );
  await Promise.all((await entriesOf(path)).map(removeTree));
}

/** Removes a directory and everything in it. Drives that are mounted in it are only emptied. */
async function removeTree(path: string): Promise<void> {
  const found = await lstat(path).catch(() => undefined);
  if (!found) return;
  if (!found.isDirectory()) return rm(path, { force: true });
  await Promise.all((await readdir(path)).map((name) => removeTree(join(path, name))));
  await rmdir(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EBUSY" && error.code !== "ENOTEMPTY") throw error;
  });
}
