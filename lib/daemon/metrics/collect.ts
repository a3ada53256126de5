import { X509Certificate } from "node:crypto";
import { readdir } from "node:fs/promises";
import { version } from "../../../package.json";
import type { StatusReply } from "../../api/wire";
import type { ClusterSpec } from "../../cluster/spec";
import type { Store } from "../../etcd/interface";
import type { MinioNode } from "../../minio/nodes";
import { etcdClientUrl } from "../../render";
import { within } from "../../util/wait";
import { openAlert } from "../alerts/alert";
import type { DaemonConfig } from "../config";
import type { OwnCertificates } from "../identity/certificates";
import type { Snapshot } from "../store/records";
import type { ClusterSnapshot } from "../supervisor/snapshot";
import { isDown, type OperationState, serviceStatus } from "../supervisor/canary";
import { peerOutOfService } from "../supervisor/network/isolation";
import type { Facts, OperationFacts } from "./facts";

export interface Sources {
  readonly config: Pick<DaemonConfig, "identity">;
  readonly certificates: Pick<OwnCertificates, "pems">;
  readonly status: () => Promise<StatusReply>;
  /** Undefined outside of any cluster. */
  readonly cluster: () => ClusterSources | undefined;
}

export interface ClusterSources {
  readonly spec: ClusterSpec;
  readonly store: Pick<Store, "get" | "memberStatus">;
  /** Key of the leader. A read of it measures how long etcd takes. */
  readonly probeKey: string;
  readonly leads: boolean;
  readonly leader: Snapshot["leader"];
  readonly snapshot: Snapshot | undefined;
  readonly drives: readonly MinioNode[];
  readonly supervisor: ClusterSnapshot | undefined;
}

/** Prometheus gives up after 10 s. */
const PROBE_MS = 2_000;

/** Collects the facts for one scrape. Never throws: what can't be found out is left out. */
export async function collect({ config, certificates, status, cluster }: Sources): Promise<Facts> {
  const found = cluster();
  const [whole, etcd, pems, own] = await Promise.all([
    status().catch(() => undefined),
    found && etcdFacts(config.identity.address, found),
    certificates.pems(),
    processFacts(),
  ]);
  const self = whole?.peers.find((p) => p.name === config.identity.name);
  return {
    version,
    node: process.version,
    leads: found?.leads ?? false,
    term: found?.leader && Number(found.leader.term),
    stopped: found?.snapshot && found.snapshot.stopped !== undefined,
    peers: (whole?.peers ?? []).map(({ name, reachable }) => ({ name, reachable })),
    components: self?.components ?? [],
    ...(found?.supervisor && supervisorFacts(found.supervisor)),
    hasVirtualIp: whole?.virtualIp && whole.virtualIp.peer === config.identity.name,
    memory: self?.memory,
    jobs: [...(found?.snapshot?.jobs.values() ?? [])].map((j) => j.value),
    etcd,
    minio: found?.drives ?? [],
    lostDrives: found?.drives.flatMap(({ lost }) => lost),
    tolerance: whole?.tolerance,
    certificates: ends(pems),
    process: own,
  };
}

function supervisorFacts(s: ClusterSnapshot): Partial<Facts> {
  const { containers, canary, nowMs, spec, self } = s;
  const { links } = s.reports.get(self)!;
  const operation = (state: OperationState): OperationFacts => ({
    ok: !isDown(state, nowMs),
    worked: state.worked,
    since: state.since.at,
  });
  const { latencyMs } = s.probes.at(-1) ?? {};
  const operations = serviceStatus(canary, nowMs) && canary.operations;
  return {
    watchdog: containers && {
      restarts: [...containers.restarts].map(([component, count]) => ({ component, count })),
      looping: [...containers.history].flatMap(([name, { streak }]) => (streak?.loop ? [name] : [])),
    },
    service: operations && { read: operation(operations.read), write: operation(operations.write) },
    probeSeconds: latencyMs === undefined || !operations ? undefined : latencyMs / 1000,
    alerts: s.firing.map(openAlert),
    disks: s.disks,
    supervisor: {
      paused: s.paused !== undefined,
      outOfService: peerOutOfService(s) === self,
      pressure: s.pressure ?? [],
      links: spec.peers
        .filter(({ name }) => name !== self)
        .map(({ name: peer }) => {
          const { loss = 0, downMs = 0 } = links.find(({ to }) => to === peer) ?? {};
          return { peer, loss: downMs > 0 ? 1 : loss };
        }),
    },
  };
}

async function etcdFacts(address: string, { spec, store, probeKey }: ClusterSources): Promise<Facts["etcd"]> {
  const from = performance.now();
  const read = within(PROBE_MS, "etcd", store.get(probeKey)).then(() => (performance.now() - from) / 1000);
  const url = etcdClientUrl(spec, { address });
  // Not every peer has a member of etcd.
  const member = within(PROBE_MS, "etcd", store.memberStatus(url));
  const [readSeconds, status] = await Promise.all([
    read.catch(() => undefined),
    member.catch(() => undefined),
  ]);
  return { readSeconds, dbSizeBytes: status?.dbSizeBytes, alarms: status?.alarms.length };
}

function ends(pems: Awaited<ReturnType<OwnCertificates["pems"]>>): Facts["certificates"] {
  return (["ca", "peer", "milvus"] as const).flatMap((name) => {
    const pem = pems[name];
    return pem === undefined ? [] : [{ name, notAfter: Date.parse(new X509Certificate(pem).validTo) / 1000 }];
  });
}

async function processFacts(): Promise<Facts["process"]> {
  const { user, system } = process.cpuUsage();
  const { rss, heapUsed } = process.memoryUsage();
  const fds = await readdir("/proc/self/fd").catch(() => undefined);
  return {
    cpuSeconds: (user + system) / 1e6,
    residentBytes: rss,
    heapUsedBytes: heapUsed,
    openFds: fds?.length,
    startSeconds: performance.timeOrigin / 1000,
  };
}
