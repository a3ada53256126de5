import { randomBytes } from "node:crypto";
import { dataDirsOf, mountPointsOf } from "../../../cluster/disks";
import { type Context, type CreateContext, failure, type Resource } from "../../framework";
import { caKeyOf, memberAt, readId } from "../import/member";
import { idOfMember } from "../peer-reference";
import { certificatesOf, readPeer } from "./look";
import { planPeer } from "./plan";
import { factsModel, inspect, prepare } from "./prepare";
import { removePeer } from "./remove";
import { peerAttributes, type PeerModel } from "./schema";
import { inTurn, reachKnown } from "./session";
import { claimed, memberId, recognised } from "./membership";
import { updatePeer } from "./update";

type Peer = typeof peerAttributes;

/** A prepared VM with Docker, certificates and the daemon. It becomes a member when a milvus_cluster includes it. */
export const peer: Resource<Peer> = {
  type: "milvus_peer",
  schema: {
    attributes: peerAttributes,
    description: "One VM, prepared for a cluster: Docker, certificates and the daemon.",
  },
  plan: planPeer,
  import: importPeer,
  create: createPeer,
  read: readPeer,
  update: updatePeer,
  delete: removePeer,
};

async function createPeer(c: CreateContext<Peer>): Promise<Partial<PeerModel>> {
  const { planned } = c;
  // With the host key of the plan, if the plan could inspect the VM.
  return inTurn(planned, reachKnown(planned), c, async (session) => {
    const host = await session.host();
    const member = (await recognised(session, planned)) !== undefined;
    if (!member && planned.id !== null) {
      const summary = `The VM of ${planned.name} has changed since this was planned`;
      const detail = `The VM at ${planned.address} was a member of the cluster then, and isn't one now. Nothing was changed on it: plan again.`;
      throw failure(summary, detail);
    }
    const facts = await inspect(planned, host, c);
    const done = await prepare(planned, session, { facts, identity: member ? "keep" : "issue" });
    c.private = { member, ...(await claimed(host)) };
    return {
      // Different from the id of a milvus_peer that this one may replace.
      id: member ? memberId(planned) : `${memberId(planned)}/${randomBytes(4).toString("hex")}`,
      recorded_host_key: host.hostKey,
      recorded_jump_host_key: host.jumpHostKey ?? null,
      facts: factsModel(facts, done.dockerVersion),
      missing: [],
      daemon_version: done.daemonVersion,
      certificates_end: (await certificatesOf(session))?.end ?? null,
    };
  });
}

/** Imports a VM that is a member already. The lists of checks for its preparation are empty. */
async function importPeer(text: string, c: Context): Promise<Partial<PeerModel>> {
  const id = readId("milvus_peer", text);
  if (id.peers.length > 1)
    throw failure("The import id of a milvus_peer names several peers", "Name only the one to import.");
  const found = await memberAt(id, c.signal);
  const { identity, self, inForce, stored } = found;
  c.private = { member: true, due: false, key: found.keySha256, claim: found.claim };
  return {
    name: identity.name,
    address: identity.address,
    ssh: found.ssh,
    cluster_id: identity.clusterId,
    ca_cert_pem: found.caPem,
    ca_key_pem: await caKeyOf(found, id),
    token: found.token,
    daemon_image: found.daemonImage ?? inForce.spec.images.daemon,
    daemon_port: identity.daemonPort,
    data_root: identity.dataRoot,
    mount_points: listed(mountPointsOf(inForce.spec, self.name)),
    data_dirs: listed(dataDirsOf(inForce.spec, self.name)),
    allow_reboot: found.mayReboot,
    registry_auth: stored.registryAuth ?? null,
    required_ports: [],
    reachability: [],
    id: idOfMember(identity.clusterId, self),
    recorded_host_key: found.hostKey,
    recorded_jump_host_key: found.jumpHostKey,
  };
}

const listed = (values: readonly string[]): readonly string[] | null => (values.length > 0 ? values : null);
