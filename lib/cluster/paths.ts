/** Paths and names on a peer that lib/host, lib/render and lib/daemon share. */
export const CONFIG_DIR = "/etc/milvus-onprem";
/** /run is emptied at each boot. */
export const RUN_DIR = "/run/milvus-onprem";
/** The daemon creates the first file to have its VM rebooted. It may do that if the second one exists: see lib/host/reboot.ts. */
export const REBOOT_REQUEST = `${RUN_DIR}/reboot`;
/** Files in RUN_DIR: the virtual IP while this VM has it (`10.0.0.10/32 dev eth0`), and who has stopped which container. */
export const VIRTUAL_IP_FILE = "virtual-ip";
export const WATCHDOG_FILE = "watchdog.json";
export const MAY_REBOOT = `${CONFIG_DIR}/may-reboot`;
/** Shares for backups must be mounted in it. The daemon's container also sees what is mounted there later. */
export const MOUNT_PARENT = "/mnt";
export const DEFAULT_DATA_ROOT = "/var/lib/milvus-onprem";
/** Which peer the VM is: see PeerIdentity. Mode 0600. */
export const IDENTITY_FILE = `${CONFIG_DIR}/identity.json`;
/** Names the resource, or the command, that is responsible for this VM: see claimFile in lib/host/identity.ts. */
export const CLAIM_FILE = `${CONFIG_DIR}/claim`;
/** Exists while Terraform forms a cluster that it has not recorded yet. */
export const UNRECORDED_FILE = `${CONFIG_DIR}/unrecorded`;
/** State of a peer's daemon: see lib/daemon/state.ts. */
export const stateFile = (dataRoot: string): string => `${dataRoot}/daemon/state.json`;
/** Firing alerts, events and the last known pause. */
export const supervisorFile = (dataRoot: string): string => `${dataRoot}/daemon/supervisor.json`;
/** Secrets of a formed cluster, kept by the peer's daemon: see lib/daemon/identity/secrets.ts. Mode 0600. */
export const SECRETS_FILE = `${CONFIG_DIR}/secrets.json`;
export const TLS_DIR = `${CONFIG_DIR}/tls`;
export const CA_CERT = `${TLS_DIR}/ca.crt`;
export const PEER_CERT = `${TLS_DIR}/peer.crt`;
export const PEER_KEY = `${TLS_DIR}/peer.key`;
/** Revocation list, which etcd reads at each handshake: see lib/daemon/identity/revoked.ts. */
export const REVOKED_CERTS = `${TLS_DIR}/revoked.crl`;
/** Key of the cluster's CA. It is in CONFIG_DIR, because containers see TLS_DIR. Mode 0600. */
export const CA_KEY_FILE = "ca.key";
/** Milvus' own certificate and key. Its containers see this directory, but not the peer's key. */
export const MILVUS_TLS_DIR = `${CONFIG_DIR}/milvus-tls`;
export const MILVUS_CA = `${MILVUS_TLS_DIR}/ca.crt`;
export const MILVUS_CERT = `${MILVUS_TLS_DIR}/milvus.crt`;
export const MILVUS_KEY = `${MILVUS_TLS_DIR}/milvus.key`;
/** Directory in the containers of Milvus for their local data. */
export const MILVUS_DATA = "/var/lib/milvus";
/** etcd's own administrator, which can't be deleted. */
export const ETCD_ROOT = "root";
/** Common name of Milvus' certificate, and so its user in etcd. Peers can't have this name, because a DNS label has no underscore. */
export const MILVUS_USER = "milvus_client";
/** Name in the certificates of Milvus on all peers, so that its roles can check each other. */
export const MILVUS_INTERNAL_NAME = "milvus.internal";
/** Name that only certificates of peers have. Daemons look for it. It can't be the address of a peer, because it has an underscore. */
export const ETCD_PEER_NAME = "etcd_peer.internal";
/**
 * The same for members of etcd. Certificates of release 0.1.0 lack it. They are valid for ten years, so VMs that were removed or replaced
 * long ago could otherwise still become members.
 */
export const ETCD_MEMBER_NAME = "etcd_member.internal";
/** Our folder on each mount point. If the disk isn't mounted, the folder is missing, and the container doesn't start. */
export const MOUNT_FOLDER = "milvus-onprem";
/** Rendered files of the components (docker-compose.yml, milvus.yaml, nginx.conf …). */
export const RENDER_DIR = `${CONFIG_DIR}/rendered`;
/** The daemon's container, and the compose project of all others. */
export const DAEMON_CONTAINER = "milvus-onprem";
export const COMPOSE_PROJECT = "milvus";
/** Restarts the daemon if somebody has killed it: see ensureKeeper in lib/host/daemon.ts. */
export const KEEPER_CONTAINER = `${DAEMON_CONTAINER}-keeper`;
/** Script on the VM that runs the CLI in a container. */
export const HOST_CLI = "/usr/local/bin/milvus-onprem";
/** A link to it, because sudo's secure_path on RHEL and its derivatives lacks /usr/local/bin. */
export const HOST_CLI_LINK = "/usr/bin/milvus-onprem";

/** Certificates and keys of a peer and of its Milvus. */
export const CERTIFICATE_FILES: readonly string[] = [
  CA_CERT,
  PEER_CERT,
  PEER_KEY,
  MILVUS_CA,
  MILVUS_CERT,
  MILVUS_KEY,
];
/** All files that make a VM a certain peer. */
export const PEER_FILES: readonly string[] = [IDENTITY_FILE, ...CERTIFICATE_FILES];
