/** All keys of daemons begin with this. */
export const OWN_KEYS = "/milvus-onprem";

/** Value of the key `pulsar` while a change moves Pulsar away from its host. */
export const GIVEN_UP = "(given up)";

export type ClusterKeys = ReturnType<typeof keys>;

/**
 * All keys of a cluster's daemons in etcd; see docs/reference/store.md. Milvus has its keys below its own rootPath. Values are JSON, except those of
 * `leader`, `pulsar` and `virtualIp`, which are names of peers.
 */
export function keys(clusterId: string) {
  const prefix = `${OWN_KEYS}/${clusterId}/`;
  // Outside the prefix, so that a job with a long log doesn't fill every daemon's cache.
  const jobLogs = `${OWN_KEYS}-logs/${clusterId}/`;
  return {
    /** What every daemon watches. */
    prefix,
    /** Held by the leader under its lease. Its create revision is the term. */
    leader: `${prefix}leader`,
    /** CommittedSpec. */
    spec: `${prefix}spec`,
    /** UnfinishedChange; absent while the cluster is as its spec says. */
    change: `${prefix}change`,
    /** StopRecord; absent while the cluster is meant to run. */
    stopped: `${prefix}stopped`,
    /**
     * Held under its lease by the peer that runs Pulsar, if Pulsar may start on another peer automatically: it may only run there while it holds
     * the key. GIVEN_UP, without a lease, while a change moves Pulsar away from its host.
     */
    pulsar: `${prefix}pulsar`,
    /** Held under its lease by the peer that has the cluster's virtual IP. */
    virtualIp: `${prefix}virtual-ip`,
    /** PauseRecord; absent while automatic actions are on. */
    paused: `${prefix}paused`,
    /** OutOfServiceRecord. It is one key, so at most one peer is out of service. */
    outOfService: `${prefix}out-of-service`,
    /** UnhealedRecord; absent until MinIO has first had all its drives. */
    unhealed: `${prefix}unhealed`,
    /** TokenRecord; absent until the first rotation. Until then, the identity file of each peer has the token. */
    token: `${prefix}token`,
    /** PeerRecord. */
    peer: (name: string) => `${prefix}peers/${name}`,
    peers: `${prefix}peers/`,
    /** CertificateRecord. */
    certificate: (serial: string) => `${prefix}certificates/${serial}`,
    certificates: `${prefix}certificates/`,
    /** Job. */
    job: (id: string) => `${prefix}jobs/${id}`,
    jobs: `${prefix}jobs/`,
    jobLogs,
    /** Prefix of a job's log. */
    jobLog: (id: string) => `${jobLogs}${id}/`,
    /** JobLogLine. The number has eight digits, so that keys sort as the lines do. */
    jobLogLine: (id: string, seq: number) => `${jobLogs}${id}/${String(seq).padStart(8, "0")}`,
    /** `{ "job": id }`: the job that was created with a client's idempotency key. */
    idempotency: (key: string) => `${prefix}idempotency/${key}`,
  };
}
