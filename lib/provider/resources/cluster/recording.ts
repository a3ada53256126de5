import { UNRECORDED_FILE } from "../../../cluster/paths";
import type { Context } from "../../framework";
import type { PeerSession } from "../peer-session";
import { everyPeer } from "./peers";

/** For a connection that was lost in between. */
const TRIES = 2;

/**
 * Forms a cluster, and meanwhile marks each VM as "not in any state". If this fails, destroying the milvus_peers may clean the VMs, although they
 * are members of a cluster. A cluster that was formed earlier may be in use, so it gets no marks. But if some VMs still have theirs, forming was
 * interrupted, and all VMs get them again.
 */
export async function untilRecorded<R>(
  sessions: readonly PeerSession[],
  { isNew, diagnostics }: Pick<Context, "diagnostics"> & { readonly isNew: boolean },
  work: () => Promise<R>,
): Promise<R> {
  const { unrecordedFile } = await import("../../../host/index.js");
  const mark = async (session: PeerSession): Promise<unknown> =>
    (await session.host()).putFiles([unrecordedFile]);
  if (isNew || (await hasMarks(sessions))) await everyPeer(sessions, mark, "cannot be written to");
  const result = await work();
  await recorded(sessions, diagnostics);
  return result;
}

/** Removes the marks. Problems are only warnings, because the cluster is formed and must get into the state. */
export async function recorded(
  sessions: readonly PeerSession[],
  diagnostics: Context["diagnostics"],
): Promise<void> {
  await Promise.all(sessions.map((session) => unmark(session, diagnostics)));
}

async function hasMarks(sessions: readonly PeerSession[]): Promise<boolean> {
  const look = async (session: PeerSession): Promise<boolean> => {
    const script = `[ ! -e ${UNRECORDED_FILE} ] || echo yes`;
    const host = await session.host();
    return (await host.check(script, { what: "check whether the cluster is recorded" })).stdout !== "";
  };
  return (await everyPeer(sessions, look, "cannot be inspected")).includes(true);
}

async function unmark(
  session: PeerSession,
  diagnostics: Context["diagnostics"],
  tries = TRIES,
): Promise<void> {
  try {
    const host = await session.host();
    await host.check(`rm -f ${UNRECORDED_FILE}`, { what: "note that the cluster is recorded" });
  } catch (error) {
    if (tries > 1) return unmark(session, diagnostics, tries - 1);
    diagnostics.warning(
      `${session.name} still counts as a VM whose cluster is not recorded`,
      `${(error as Error).message}. Run rm -f ${UNRECORDED_FILE} there: until then, destroying its milvus_peer cleans the VM.`,
    );
  }
}
