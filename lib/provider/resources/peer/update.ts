import type { Host } from "../../../host";
import { equal, failure, type UpdateContext, type Value } from "../../framework";
import { log } from "../../log";
import type { PeerSession } from "../peer-session";
import { endpointChangedBetween, jumpChangedBetween, OF_THE_IDENTITY } from "./plan";
import { inspect, prepare } from "./prepare";
import { namesOf, peerAttributes, type PeerModel } from "./schema";
import { inTurn, OUT_OF_REACH } from "./session";
import { claimed, isForeign } from "./membership";

type Peer = UpdateContext<typeof peerAttributes>;

export async function updatePeer(c: Peer): Promise<Partial<PeerModel>> {
  if (!onlyTheTokenChanges(c)) return prepareAgain(c);
  if (c.private.member === true) return {};
  return prepareAgain(c).catch((error: unknown) => warnOfMissingToken(c, error));
}

async function prepareAgain(c: Peer): Promise<Partial<PeerModel>> {
  const { planned, prior } = c;
  const moved = endpointChangedBetween(prior, planned);
  const jumpKey = jumpChangedBetween(prior, planned) ? undefined : prior.recorded_jump_host_key;
  const recorded = { recordedHostKey: moved ? null : prior.recorded_host_key, recordedJumpHostKey: jumpKey };
  const reach = { address: planned.address, ...recorded };
  // Members get a new token from their cluster instead.
  const needsToken = c.private.member !== true && planned.token !== prior.token;
  // A VM whose daemon is only restarted keeps its certificates: with new ones, Milvus would have to restart.
  const issue = needsToken || changedAny(prior, planned, WRITTEN);
  return inTurn(planned, reach, c, async (session) => {
    const host = await session.host();
    await refuseForeign(planned, host);
    if (changedAny(prior, planned, ["mount_points", "data_dirs"])) await inspect(planned, host, c);
    const done = await prepare(planned, session, {
      identity: issue ? "issue" : "keep",
      // Directories that were mounted into the daemon's container may be gone.
      restart: (prior.missing ?? []).length > 0,
    });
    const isDue = c.private.due === true || changedAny(prior, planned, ["virtual_ip"]);
    const renewed = isDue ? await renewCertificates(planned, session) : {};
    c.private = { ...c.private, due: false, ...(await claimed(host, c.private)) };
    return {
      recorded_host_key: host.hostKey,
      recorded_jump_host_key: jumpKey === undefined ? (host.jumpHostKey ?? null) : jumpKey,
      daemon_version: done.daemonVersion,
      ...renewed,
    };
  });
}

/** Somebody may have given the VM to another cluster in the meantime. */
async function refuseForeign({ name, address, cluster_id, data_root }: PeerModel, host: Host): Promise<void> {
  const { occupantOf } = await import("../../../host/index.js");
  const occupant = await occupantOf(host, data_root);
  if (!isForeign(occupant, cluster_id)) return;
  const summary = `The VM of ${name} belongs to another cluster now`;
  const detail =
    `The VM at ${address} is ${occupant.identity?.name} of cluster ${occupant.identity?.clusterId}. Nothing was changed on it. Give ${name} ` +
    "another VM, or run milvus-onprem teardown on this one if the other cluster is gone.";
  throw failure(summary, detail, ["address"]);
}

/** A member gets a new token from its cluster, together with all others, even if its VM is down now. */
function onlyTheTokenChanges({ prior, planned }: Peer): boolean {
  const names = (Object.keys(peerAttributes) as (keyof PeerModel)[]).filter((n) => n !== "token");
  return prior.daemon_version !== null && names.every((n) => equal(prior[n] as Value, planned[n] as Value));
}

/** For a VM that is down: it may have become a member since the last refresh, and gets the token when it returns. */
async function warnOfMissingToken({ planned, diagnostics }: Peer, error: unknown): Promise<object> {
  const { HostError } = await import("../../../host/index.js");
  if (!(error instanceof HostError) || !OUT_OF_REACH.includes(error.kind)) throw error;
  diagnostics.warning(
    `${planned.name} didn't get the new token: ${error.what}`,
    `${error.target}: ${error.why}. As a member of the cluster it learns the token when it returns; a VM that doesn't belong to a cluster yet ` +
      "must be replaced (terraform apply -replace).",
  );
  return {};
}

/** A change of these needs new files on the VM. */
const WRITTEN = [...OF_THE_IDENTITY, "daemon_port", "data_root"] as const;

function changedAny(prior: PeerModel, planned: PeerModel, names: readonly (keyof PeerModel)[]): boolean {
  return names.some((n) => !equal(prior[n] as Value, planned[n] as Value));
}

/** Signs new certificates for the peer's existing keys, and gives them to its daemon. Nothing is restarted. */
async function renewCertificates(
  peer: PeerModel,
  { daemon }: PeerSession,
): Promise<Pick<PeerModel, "certificates_end">> {
  const { issueMilvusCertFor, issuePeerCertFor } = await import("../../../pki/index.js");
  const { csrPem, milvusCsrPem } = await daemon.certificates();
  const names = namesOf(peer);
  const ca = { certPem: peer.ca_cert_pem, keyPem: peer.ca_key_pem };
  await daemon.renewCertificates({
    certPem: await issuePeerCertFor(csrPem, ca, names),
    milvusCertPem: await issueMilvusCertFor(milvusCsrPem, ca, names),
  });
  const { end } = await daemon.certificates();
  log.info(`${peer.name}: certificates are renewed until ${end}`);
  return { certificates_end: end };
}
