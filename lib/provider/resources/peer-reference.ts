import type { PeerSpec } from "../../cluster/spec";
import { type Attributes, list, type Model, objects, string } from "../framework";
import { PeerSession } from "./peer-session";
import { NO_LOGIN, sshAttribute, sshOptions } from "./ssh";

const reference = {
  name: string({ required: true, description: "Name of the peer." }),
  address: string({ required: true, description: "Address of the peer." }),
  ssh: sshAttribute,
  roles: list("string", {
    optional: true,
    description:
      'Milvus roles that the peer runs: "coord", "proxy", "query", "data", and "index" (up to 2.5) or "streaming" (from 2.6 on). Default: all roles of the version.',
  }),
  peer_id: string({
    required: true,
    description: "`id` of the milvus_peer, so that the VM is prepared first.",
  }),
  host_key: string({
    optional: true,
    description: "`recorded_host_key` of the milvus_peer. Default: any host key is accepted.",
  }),
  jump_host_key: string({
    optional: true,
    description:
      "`recorded_jump_host_key` of the milvus_peer, if there is a jump host. Default: any host key is accepted from it.",
  }),
} satisfies Attributes;

export type PeerReference = Model<typeof reference>;

/** The `peers` attribute of a cluster and of its status. */
export const peersAttribute = objects(reference, {
  required: true,
  description: "The peers. Keep their order: MinIO recognises its drives by it.",
});

/** A member that the program doesn't have: without a milvus_peer and a login. */
export function unmanaged(name: string, address: string): PeerReference {
  return { name, address, ssh: NO_LOGIN, roles: null, peer_id: "", host_key: null, jump_host_key: null };
}

const isManaged = ({ peer_id }: PeerReference): boolean => peer_id !== "";

interface ReachPeers {
  caPem: string;
  token: string;
  daemonPort: number;
  signal: AbortSignal;
  /** Seconds to keep trying each VM. @default - its `ssh.timeout_seconds` */
  timeoutSeconds?: number;
  /** Milliseconds that a request to a daemon may take at most. */
  requestMs?: number;
}

/** Sessions with all peers that have a login. */
export function sessionsOf(peers: readonly PeerReference[], o: ReachPeers): PeerSession[] {
  return peers.filter(isManaged).map(({ name, address, host_key, jump_host_key, ssh }) => {
    const recorded = { recordedHostKey: host_key, recordedJumpHostKey: jump_host_key };
    const reach = { address, ...recorded, timeoutSeconds: o.timeoutSeconds };
    return new PeerSession({ ...o, name, ssh: sshOptions(ssh, reach) });
  });
}

/**
 * Id for the milvus_peer of an existing member. It follows from the current spec, so that a milvus_peer and a milvus_cluster that are imported
 * separately have the same one. See withInstances in cluster/changes.ts for its third part.
 */
export function idOfMember(
  clusterId: string,
  { name, instance }: Pick<PeerSpec, "name" | "instance">,
): string {
  return [clusterId, name, ...(instance === undefined ? [] : [instance])].join("/");
}
