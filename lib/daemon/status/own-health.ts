import type { FormProgress, HealthReply, PeerState } from "../../api/wire";
import type { Records } from "../store/records";

/** The public health of this daemon. It contains no addresses, and no details that only the token's owner may see. */
export function ownHealth(
  state: PeerState,
  forming: FormProgress["state"],
  trouble: Records["trouble"],
): HealthReply {
  const degraded = (reason: string): HealthReply => ({ status: "degraded", state, reason });
  if (forming === "failed") return degraded("forming failed: see GET /form");
  // Until the cluster is formed, etcd may be down.
  if (state === "member" && trouble) {
    const seconds = Math.round(trouble.sinceMs / 1000);
    return degraded(`etcd has not responded for ${seconds} s: ${trouble.reason}`);
  }
  return { status: "ok", state };
}
