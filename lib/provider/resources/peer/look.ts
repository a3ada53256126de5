import type { CertificateRequests, PeerState } from "../../../api/wire";
import type { HostError, SshOptions } from "../../../host";
import { jumpName } from "../../../host/options";
import type { StateContext } from "../../framework";
import { LOOK_SECONDS, type PeerSession } from "../peer-session";
import { sshOptions } from "../ssh";
import { factsModel } from "./prepare";
import type { peerAttributes, PeerModel } from "./schema";
import { reachKnown, withSession } from "./session";

type Peer = StateContext<typeof peerAttributes>;

/** The state of the VM now; the last known one if the VM can't be reached. */
export async function readPeer(c: Peer): Promise<PeerModel> {
  const reach = { ...reachKnown(c.state), timeoutSeconds: LOOK_SECONDS };
  try {
    return await withSession(c.state, reach, c, (session) => look(c, session));
  } catch (error) {
    const { HostError } = await import("../../../host/index.js");
    if (!(error instanceof HostError) || error.kind === "aborted") throw error;
    c.diagnostics.warning(
      `${c.state.name} could not be inspected: ${error.what}`,
      `${error.target}: ${error.why}. ${hint(error, sshOptions(c.state.ssh, reach))} The state stays as it is.`,
    );
    // The peers that it knew may have left since then, and their VMs can take its place.
    c.private = { ...c.private, others: [] };
    return c.state;
  }
}

async function look(c: Peer, session: PeerSession): Promise<PeerModel> {
  const { missingParts, occupantOf, preflight } = await import("../../../host/index.js");
  const { name, data_root: dataRoot, daemon_image: image } = c.state;
  const host = await session.host();
  const [{ facts }, occupant, missing, daemon, certificates] = await Promise.all([
    preflight(host, { requiredPorts: [], reachability: [], dataRoot }),
    occupantOf(host, dataRoot),
    missingParts(host, { image, dataRoot }),
    Promise.all([session.daemon.version(), session.daemon.health()]).catch(() => undefined),
    certificatesOf(session),
  ]);
  const state = daemon?.[1].state ?? occupant.state;
  const others = occupant.peers.filter((peer) => peer.name !== name).map(({ address }) => address);
  c.private = {
    ...c.private,
    // A VM that has lost its record doesn't know whether it was a member.
    ...(daemon || occupant.peers.length > 0 ? { member: belongs(state), others } : {}),
    ...(daemon ? { due: certificates?.due ?? false } : {}),
  };
  tell(c, missing, daemon !== undefined);
  return {
    ...c.state,
    facts: factsModel(facts),
    missing,
    // Earlier releases didn't record it.
    recorded_jump_host_key: c.state.recorded_jump_host_key ?? host.jumpHostKey ?? null,
    certificates_end: certificates?.end ?? c.state.certificates_end,
    daemon_version: daemon?.[0].version ?? null,
  };
}

const belongs = (state?: PeerState): boolean => state === "forming" || state === "member";

function tell({ state: { name }, diagnostics }: Peer, missing: readonly string[], answers: boolean): void {
  if (missing.length > 0)
    diagnostics.warning(
      `${name} lacks parts of a peer`,
      `Missing on its VM: ${missing.join(", ")}. The next apply restores it, as the plan shows.`,
    );
  else if (!answers)
    diagnostics.warning(`The daemon of ${name} does not respond`, "The next apply starts it again.");
}

/** Undefined from daemons of earlier releases. */
export function certificatesOf({ daemon }: PeerSession): Promise<CertificateRequests | undefined> {
  return daemon.certificates().catch(() => undefined);
}

function hint(error: HostError, { jump }: SshOptions): string {
  if (error.kind !== "host-key") return `${error.fix}.`;
  return jump && error.target === jumpName(jump)
    ? "If the jump host was reinstalled on purpose, set ssh.jump.host_key to its new key. If not, find out which machine responds there."
    : "If the VM was reinstalled, set ssh.host_key to its new key. If the program has no ssh.host_key, replace this milvus_peer (terraform apply -replace).";
}
