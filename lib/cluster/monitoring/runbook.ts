/** What to do about each alert. The console shows it, and Prometheus' rules link to it. docs/guides/alerts.md has the details. */

export interface RunbookEntry {
  /** Name of the alert in Prometheus. */
  readonly rule: string;
  /** `{node}` stands for that label. */
  readonly summary: string;
  /** Commands are in backticks. */
  readonly advice: string;
}

/** Alerts that the daemons raise and resolve, by their name. */
export const DAEMON_ALERTS: Readonly<Record<string, RunbookEntry>> = {
  SERVICE_DOWN_ALERT: {
    rule: "MilvusServiceDown",
    summary: "Clients can't read or write through the load balancer of {node}",
    advice:
      "If one peer reports it, check its nginx. If all do, check what they share: etcd, MinIO, Pulsar and the coordinators. `milvus-onprem status` lists the unhealthy components.",
  },
  VIRTUAL_IP_DOWN_ALERT: {
    rule: "MilvusVirtualIpDown",
    summary: "The virtual IP is unreachable",
    advice:
      "Clients can use any peer's address meanwhile. If a peer has the virtual IP, check its firewall and its daemon. If none has it, check for an address conflict, and that the cluster isn't paused.",
  },
  PEER_DOWN_ALERT: {
    rule: "MilvusPeerDown",
    summary: "The daemon of {node} is unreachable",
    advice:
      "Check the VM, its network, Docker, and the container `milvus-onprem`. If the VM is permanently lost, replace it in the program.",
  },
  LINK_DOWN_ALERT: {
    rule: "MilvusLinkDown",
    summary: "The link between {node} and {peer} is down or loses packets",
    advice: "Repair the network between the two peers: firewall, route, switch port or interface.",
  },
  OUT_OF_SERVICE_ALERT: {
    rule: "MilvusPeerOutOfService",
    summary: "{node} is out of service because of its links",
    advice:
      "Repair its links. It returns to service automatically; until then, the cluster can lose one VM less.",
  },
  PULSAR_DOWN_ALERT: {
    rule: "MilvusPulsarDown",
    summary: "Pulsar on {node} is down, so writes and strong reads wait",
    advice:
      "Bring its VM back, or read `milvus-onprem logs pulsar` there. If the VM and its disk are permanently lost, move Pulsar to another peer in the program.",
  },
  ETCD_FULL_ALERT: {
    rule: "MilvusEtcdFull",
    summary: "etcd on {node} has reached its quota",
    advice: "Run `milvus-onprem rescue nospace`, and then find out what fills etcd.",
  },
  DISK_FULL_ALERT: {
    rule: "MilvusDiskFull",
    summary: "{disk} on {node} is full",
    advice:
      "Enlarge the disk, or free space with `milvus-onprem maintenance --apply`. Components start again automatically.",
  },
  DISK_FILLING_ALERT: {
    rule: "MilvusDiskFilling",
    summary: "{disk} on {node} has less than 10 % free, or will be full within a day",
    advice: "Enlarge the disk, or free space with `milvus-onprem maintenance --apply`.",
  },
  DRIVE_DOWN_ALERT: {
    rule: "MilvusDriveDown",
    summary: "MinIO on {node} can't use the drive {disk}",
    advice: "Mount an empty disk at the same mount point. Don't reboot other VMs until MinIO has healed it.",
  },
  COMPONENT_RESTART_LOOP: {
    rule: "MilvusRestartLoop",
    summary: "{component} on {node} is in a restart loop",
    advice: "Read its log, and fix the cause: often a full disk, too little memory, or a damaged file.",
  },
  PRESSURE_ALERT: {
    rule: "MilvusPressure",
    summary: "{node} is short of CPU, memory or I/O",
    advice: "Find the load with `docker stats` and `top`, and lower it or enlarge the VM.",
  },
  PROBE_DOWN_ALERT: {
    rule: "MilvusProbeDown",
    summary: "{node} can't check whether clients can read and write",
    advice:
      "`milvus-onprem status` shows the reason. If root's password was changed in Milvus, set it back: backups fail, too.",
  },
  FIREWALL_DOWN_ALERT: {
    rule: "MilvusFirewallDown",
    summary: "The firewall of {node} isn't loaded, so internal ports may be open",
    advice: "`milvus-onprem status` shows the error of nft or DNS. The daemon retries every 5 s.",
  },
  BACKUP_ALERT: {
    rule: "MilvusBackupFailed",
    summary: "A scheduled backup has failed, or is overdue",
    advice: "Read the job's log, fix the cause, and run `milvus-onprem create-backup`.",
  },
  DRILL_ALERT: {
    rule: "MilvusDrillFailed",
    summary: "A scheduled restore drill has failed, or is overdue",
    advice:
      "The job's log lists each difference. Create a new backup, test it with `milvus-onprem backups drill`, and keep the older ones until one passes.",
  },
  PAUSED_ALERT: {
    rule: "MilvusPaused",
    summary: "Automatic actions have been paused for an hour",
    advice: "Nothing fails over meanwhile. When the maintenance is done, run `milvus-onprem unpause`.",
  },
};

/** Alerts that only Prometheus raises. */
export const PROMETHEUS_ALERTS = {
  noDaemon: {
    rule: "MilvusNoDaemonResponds",
    summary: "Prometheus can't scrape any daemon, so no other alert can fire",
    advice:
      "Check the VMs and the network, and the error on Prometheus' targets page. After the cluster's token was replaced, run `milvus-onprem monitoring export` again.",
  },
  noQuorum: {
    rule: "MilvusEtcdNoQuorum",
    summary: "etcd has no quorum, so Milvus is down and there is no leader",
    advice:
      "Bring back a majority of the etcd members. If they are permanently lost, run `milvus-onprem rescue etcd-quorum`.",
  },
  targetDown: {
    rule: "MilvusTargetDown",
    summary: "Prometheus can't scrape a target on {instance} that the daemons consider healthy",
    advice:
      "Read the error on Prometheus' targets page, and check the firewall in front of the daemon's port.",
  },
  restarted: {
    rule: "MilvusComponentRestarted",
    summary: "{component} on {instance} was restarted",
    advice: "`milvus-onprem events` and the component's log show why.",
  },
  certificate: {
    rule: "MilvusCertificateExpiring",
    summary: "The {certificate} certificate of {instance} expires within 14 days",
    advice: "Automatic renewal has failed: read `milvus-onprem logs daemon`, and apply the program again.",
  },
} as const satisfies Record<string, RunbookEntry>;

export const RUNBOOK: readonly RunbookEntry[] = [
  ...Object.values(DAEMON_ALERTS),
  ...Object.values(PROMETHEUS_ALERTS),
];
