import { DaemonUnreachableError } from "../../../api/client";
import { isSamePlace } from "../../../cluster/host";
import { DEFAULT_DATA_ROOT } from "../../../cluster/paths";
import { DiagnosticsError, type Diagnostic, type StateContext } from "../../framework";
import { log } from "../../log";
import type { PeerSession } from "../peer-session";
import { lastHeard } from "./changes";
import type { ClusterAttributes } from "./schema";

interface Wanted {
  readonly deleteData: boolean;
  readonly dataRoot: string;
  readonly clusterId: string;
}

/** Removes the cluster from all peers at once. A VM that can't be reached causes a warning, and any other failure an error. */
export async function teardown(
  sessions: readonly PeerSession[],
  { diagnostics, state }: StateContext<ClusterAttributes>,
): Promise<void> {
  const wanted = {
    deleteData: state.on_destroy === "delete_data",
    dataRoot: state.data_root ?? DEFAULT_DATA_ROOT,
    clusterId: state.cluster_id,
  };
  const problems = await Promise.all(sessions.map((session) => teardownPeer(session, wanted)));
  const found = problems.filter((p) => p !== undefined);
  const errors = found.filter((p) => p.severity === "error");
  if (errors.length > 0) throw new DiagnosticsError(found);
  diagnostics.add(...found);
}

async function teardownPeer(session: PeerSession, wanted: Wanted): Promise<Diagnostic | undefined> {
  const { deleteData } = wanted;
  try {
    await session.daemon.teardown({ deleteData });
    log.info(`${session.name}: torn down${deleteData ? ", data deleted" : ", data kept"}`);
    return undefined;
  } catch (error) {
    if (error instanceof DaemonUnreachableError) return withoutDaemon(session, wanted);
    const detail = `${(error as Error).message}. The cluster stays in the state: correct this, and destroy it again.`;
    return { severity: "error", summary: `${session.name} could not be torn down`, detail };
  }
}

/** Cleans the VM of a daemon that doesn't answer, if the VM belongs to this cluster. Names prove nothing: two clusters may have the same. */
async function withoutDaemon(session: PeerSession, wanted: Wanted): Promise<Diagnostic | undefined> {
  const { cleanHost, HostError, occupantOf } = await import("../../../host/index.js");
  try {
    const host = await session.host();
    const { identity } = await occupantOf(host, wanted.dataRoot);
    if (identity?.clusterId !== wanted.clusterId) {
      const detail =
        "Its daemon does not respond, and nothing on the VM shows that it belongs to this cluster. If you don't need what is there, remove it: " +
        "milvus-onprem teardown";
      return { severity: "warning", summary: `${session.name} was left as it is`, detail };
    }
    await cleanHost(host, wanted);
    log.info(`${session.name}: cleaned over SSH, because its daemon does not respond`);
    return undefined;
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    const detail = `${error.message}. Its containers and data stay as they are; remove them manually if it comes back.`;
    return { severity: "warning", summary: `${session.name} was left as it is`, detail };
  }
}

/**
 * Removes the cluster from peers that an unfinished change was adding. The state has no login for them, so they are reached through the VMs of
 * members. If one doesn't answer, its milvus_peer cleans it.
 */
export async function teardownJoining(
  sessions: readonly PeerSession[],
  { private: kept, state }: StateContext<ClusterAttributes>,
): Promise<void> {
  const wanted = lastHeard(kept)?.unfinished?.spec.peers ?? [];
  const joining = wanted.filter((peer) => !state.peers.some((known) => isSamePlace(known, peer)));
  const request = { deleteData: state.on_destroy === "delete_data" };
  for (const peer of joining) {
    for (const session of sessions) {
      try {
        await session.daemonOf(peer).teardown(request);
        log.info(`${peer.name}: torn down before it had joined`);
        break;
      } catch (error) {
        log.info((error as Error).message);
      }
    }
  }
}
