import type { Host } from "../../../host";
import type { StateContext } from "../../framework";
import { LOOK_SECONDS, type PeerSession } from "../peer-session";
import type { peerAttributes } from "./schema";
import { inTurn, OUT_OF_REACH, reachKnown } from "./session";
import { isAnothers, type MembershipStatus, membershipOf } from "./membership";

type Peer = StateContext<typeof peerAttributes>;

/** Removes everything of ours from the VM, unless the VM is still needed. */
export async function removePeer(c: Peer): Promise<void> {
  const { HostError, cleanHost } = await import("../../../host/index.js");
  const { state, diagnostics } = c;
  const reach = { ...reachKnown(state), timeoutSeconds: LOOK_SECONDS };
  try {
    await inTurn(state, reach, c, async (session) => {
      const kept = await whyKept(c, session);
      if (kept === undefined)
        await cleanHost(await session.host(), { deleteData: false, dataRoot: state.data_root });
      else diagnostics.warning(`The VM of ${state.name} was left as it is: ${kept.reason}`, kept.detail);
    });
  } catch (error) {
    if (!(error instanceof HostError) || !OUT_OF_REACH.includes(error.kind)) throw error;
    diagnostics.warning(
      `The VM of ${state.name} was left as it is: ${error.what}`,
      `${error.target}: ${error.why}. Terraform forgets it. When the VM is back, remove what runs there: milvus-onprem teardown`,
    );
  }
}

interface Kept {
  readonly reason: string;
  readonly detail: string;
}

/** Why the VM must stay as it is; undefined if it may be cleaned. The resource may only have been renamed, moved or replaced. */
async function whyKept({ state, private: own }: Peer, session: PeerSession): Promise<Kept | undefined> {
  const { occupantOf } = await import("../../../host/index.js");
  const host = await session.host();
  const occupant = await occupantOf(host, state.data_root);
  if (await isAnothers(host, occupant, own))
    return {
      reason: "another milvus_peer has taken it over",
      detail: "What runs there belongs to that one.",
    };
  // The record may be on a disk that isn't mounted.
  const forgot = own.member === true && !occupant.state;
  if (forgot && (occupant.identity || (await mayRunComponents(host)))) return KEPT.unclear;
  const { kind } = await membershipOf(session, occupant, state);
  return (kind === "member" || kind === "last") && occupant.unrecorded ? undefined : KEPT[kind];
}

/** Whether components may run on the VM. They don't if it was cleaned with its cluster. */
async function mayRunComponents(host: Host): Promise<boolean> {
  const { lookFor } = await import("../../../host/index.js");
  const { services } = await lookFor(host, []);
  return services === undefined || services.length > 0;
}

const BY_HAND =
  "Terraform forgets this milvus_peer. If you don't need what is on the VM, run milvus-onprem teardown there.";

const KEPT: Readonly<Record<MembershipStatus["kind"], Kept | undefined>> = {
  none: undefined,
  former: undefined,
  forming: undefined,
  last: {
    reason: "it holds data of its cluster, which the other peers have left",
    detail: BY_HAND,
  },
  foreign: { reason: "it belongs to another cluster", detail: BY_HAND },
  unclear: { reason: "it is unknown whether a cluster needs it", detail: BY_HAND },
  member: {
    reason: "it is still a member of its cluster",
    detail:
      "Terraform forgets this milvus_peer, and the VM stays in the cluster. To take it out of the cluster, remove it from the milvus_cluster, and then " +
      "run milvus-onprem teardown on it. To keep it, leave it in the program: the next apply takes it over as it is.",
  },
};
