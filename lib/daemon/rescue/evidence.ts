import type { EtcdSnapshotFile, PeerEvidence } from "../../api/rescue";
import { SnapshotDir, verifySnapshot } from "../../backups/etcd-snapshots";
import type { Docker } from "../../docker/interface";
import type { EtcdAdmin } from "../../etcd/admin";
import { messageOf } from "../../util/wait";
import type { EtcdDataDir } from "./data-dir";

export interface EvidenceOptions {
  readonly peer: string;
  readonly admin: Pick<EtcdAdmin, "member" | "serves">;
  readonly data: EtcdDataDir;
  /** Whether etcd may be running, even if it doesn't answer. */
  readonly mayRun: boolean;
  readonly docker: Pick<Docker, "run">;
  /** etcd's image. */
  readonly image: string;
  readonly dataRoot: string;
  /** A snapshot to prefer to the newest one. */
  readonly wanted?: string;
  readonly signal: AbortSignal;
}

/** How many snapshots to check, newest first. Few, because each check reads the whole file. */
const SNAPSHOTS = 3;

/** What this peer has from which a new etcd could be formed. Changes nothing. */
export async function evidenceOf(o: EvidenceOptions): Promise<PeerEvidence> {
  const { peer } = o;
  const running = await o.admin.member(peer).catch(() => undefined);
  // One after the other, because Docker may only run one program of an image at a time.
  const data = running ? { revision: running.revision } : await dataOf(o.data, o.mayRun);
  const snapshot = await newestComplete(o);
  if (!running) return { peer, etcd: "down", ...data, snapshot };
  const etcd = (await o.admin.serves(peer)) ? "serving" : "alone";
  return { peer, etcd, clusterId: running.clusterId, ...data, snapshot };
}

/** Revision of the data, or why it can't be read. */
export async function dataOf(
  data: EtcdDataDir,
  mayRun: boolean,
): Promise<Pick<PeerEvidence, "revision" | "problem">> {
  try {
    return { revision: await data.revision({ mayRun }) };
  } catch (error) {
    return { problem: messageOf(error) };
  }
}

async function newestComplete({ dataRoot, ...o }: EvidenceOptions): Promise<EtcdSnapshotFile | undefined> {
  const dir = new SnapshotDir(dataRoot);
  const newestFirst = (await dir.list()).map(({ name }) => name).reverse();
  const wanted = newestFirst.filter((name) => name === o.wanted);
  for (const file of new Set([...wanted, ...newestFirst.slice(0, SNAPSHOTS)])) {
    const found = await verifySnapshot({ ...o, dir, file }).catch(() => undefined);
    const digest = found && (await dir.digest(file));
    if (found && digest) return { file, ...digest, revision: found.revision };
  }
  return undefined;
}
