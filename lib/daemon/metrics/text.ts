import { Registry } from "prom-client";
import type { Tolerance } from "../../api/wire";
import { disks } from "./disks";
import type { Facts } from "./facts";
import { countJobs, lastOfEachType } from "./jobs";
import { PREFIX, Series } from "./series";

/** Content type of the text format, version 0.0.4. */
export const METRICS_TYPE = Registry.PROMETHEUS_CONTENT_TYPE;

/** The facts in Prometheus' text format. Each scrape has its own registry, so that no old series remain. */
export function metricsText(facts: Facts): Promise<string> {
  const series = new Series();
  control(series, facts);
  service(series, facts);
  supervisor(series, facts);
  alerts(series, facts);
  components(series, facts);
  jobs(series, facts);
  etcd(series, facts);
  storage(series, facts);
  disks(series, facts);
  tolerance(series, facts);
  memory(series, facts);
  ownProcess(series, facts);
  return series.text();
}

function control(series: Series, { version, node, leads, term, stopped, peers, certificates }: Facts): void {
  series.gauge(`${PREFIX}build_info`, "Versions of this daemon; always 1.", [[{ version, node }, 1]]);
  series.one(`${PREFIX}leader`, "1 on the peer that leads the control plane, else 0.", Number(leads));
  series.one(`${PREFIX}leader_term`, "Term of the current leader; grows with each change.", term);
  series.one(
    `${PREFIX}cluster_stopped`,
    "1 while the cluster is stopped by an operator, else 0.",
    stopped === undefined ? undefined : Number(stopped),
  );
  series.gauge(
    `${PREFIX}peer_up`,
    "Whether the daemon of a peer is reachable from this one.",
    peers.map(({ name, reachable }) => [{ peer: name }, Number(reachable)]),
  );
  series.gauge(
    `${PREFIX}certificate_expiry_timestamp_seconds`,
    "When a certificate of this peer expires, in seconds since the Unix epoch.",
    certificates.map(({ name, notAfter }) => [{ certificate: name }, notAfter]),
  );
}

function service(series: Series, { service, hasVirtualIp, probeSeconds }: Facts): void {
  series.one(`${PREFIX}probe_seconds`, "Latency of the slowest recent probe of this peer.", probeSeconds);
  series.one(
    `${PREFIX}virtual_ip`,
    "1 on the peer that has the virtual IP, else 0.",
    hasVirtualIp === undefined ? undefined : Number(hasVirtualIp),
  );
  const operations = service ? Object.entries(service) : [];
  series.gauge(
    `${PREFIX}service_up`,
    "Whether clients can read, or write, through the load balancer of this peer.",
    operations.map(([operation, { ok }]) => [{ operation }, Number(ok)]),
  );
  series.gauge(
    `${PREFIX}service_last_success_timestamp_seconds`,
    "When reading, or writing, through the load balancer of this peer last worked, in seconds since the Unix epoch.",
    operations.flatMap(([operation, { worked, since }]) =>
      worked ? [[{ operation }, Date.parse(since) / 1000] as const] : [],
    ),
  );
}

function supervisor(series: Series, { supervisor: found }: Facts): void {
  if (!found) return;
  series.one(`${PREFIX}paused`, "1 while automatic actions are paused, else 0.", Number(found.paused));
  series.one(
    `${PREFIX}out_of_service`,
    "1 while this peer is out of service, else 0.",
    Number(found.outOfService),
  );
  series.gauge(
    `${PREFIX}link_loss_ratio`,
    "Packet loss between this peer and another one; 1 if that one is unreachable.",
    found.links.map(({ peer, loss }) => [{ peer }, loss]),
  );
  series.gauge(
    `${PREFIX}pressure`,
    "Whether the VM of this peer is short of a resource.",
    (["cpu", "memory", "io"] as const).map((resource) => [
      { resource },
      Number(found.pressure.includes(resource)),
    ]),
  );
}

function alerts(series: Series, { alerts = [] }: Facts): void {
  series.gauge(
    `${PREFIX}alert`,
    "1 for a firing alert that this peer knows of.",
    alerts.map(({ name, severity, labels: { node = "", peer = "", component = "", disk = "" } }) => [
      { alert: name, severity, node, peer, component, disk },
      1,
    ]),
  );
}

function components(series: Series, { components, watchdog }: Facts): void {
  series.gauge(
    `${PREFIX}component_healthy`,
    "Whether a component of this peer is healthy.",
    components.map(({ name, health }) => [{ component: name }, Number(health === "healthy")]),
  );
  series.counter(
    `${PREFIX}component_restarts_total`,
    "Restarts of a component of this peer since the daemon started, by the watchdog or by Docker.",
    (watchdog?.restarts ?? []).map(({ component, count }) => [{ component }, count]),
  );
  series.gauge(
    `${PREFIX}component_restart_loop`,
    "1 for a component of this peer that restarts have not helped so far.",
    (watchdog?.looping ?? []).map((component) => [{ component }, 1]),
  );
}

function jobs(series: Series, facts: Facts): void {
  series.gauge(
    `${PREFIX}jobs`,
    "Jobs that are kept, by type and state.",
    countJobs(facts.jobs).map(({ type, state, count }) => [{ type, state }, count]),
  );
  const last = lastOfEachType(facts.jobs);
  series.gauge(
    `${PREFIX}job_last_duration_seconds`,
    "How long the last job of a type that has ended took.",
    last.flatMap(({ type, seconds }) => (seconds === undefined ? [] : [[{ type }, seconds] as const])),
  );
  series.gauge(
    `${PREFIX}job_last_success_timestamp_seconds`,
    "When the last job of a type succeeded, in seconds since the Unix epoch.",
    last.flatMap(({ type, succeededAt }) =>
      succeededAt === undefined ? [] : [[{ type }, succeededAt] as const],
    ),
  );
}

function etcd(series: Series, { etcd }: Facts): void {
  const answers = etcd && Number(etcd.readSeconds !== undefined);
  series.one(`${PREFIX}etcd_up`, "Whether etcd serves a quorum read.", answers);
  series.one(`${PREFIX}etcd_read_seconds`, "Latency of a quorum read.", etcd?.readSeconds);
  series.one(
    `${PREFIX}etcd_db_size_bytes`,
    "Database of this peer's etcd member on disk.",
    etcd?.dbSizeBytes,
  );
  series.one(`${PREFIX}etcd_alarms`, "Alarms that are raised in etcd, e.g. for its quota.", etcd?.alarms);
}

function tolerance(series: Series, { tolerance = {} }: { tolerance?: Partial<Tolerance> }): void {
  series.gauge(
    `${PREFIX}peers_spare`,
    "Peers that may be lost right now while etcd has its majority, and while MinIO can be read, and written.",
    Object.entries(tolerance).flatMap(([layer, peers]) =>
      peers === undefined ? [] : [[{ layer }, peers] as const],
    ),
  );
}

function storage(series: Series, { minio }: Facts): void {
  series.gauge(
    `${PREFIX}minio_drives`,
    "Drives that a peer has in the MinIO pool.",
    minio.map(({ peer, drives }) => [{ peer }, drives]),
  );
  series.gauge(
    `${PREFIX}minio_drives_online`,
    "Drives of a peer that MinIO can use.",
    minio.map(({ peer, drivesOnline }) => [{ peer }, drivesOnline]),
  );
}

function memory(series: Series, { memory }: Facts): void {
  series.one(`${PREFIX}memory_size_bytes`, "Memory of this peer's VM.", memory?.totalBytes);
  series.one(`${PREFIX}memory_available_bytes`, "How much of it is available.", memory?.availableBytes);
}

/** With the names that all exporters use. */
function ownProcess(series: Series, { process }: Facts): void {
  const cpu = "Total user and system CPU time spent in seconds.";
  series.counter("process_cpu_seconds_total", cpu, [[{}, process.cpuSeconds]]);
  series.one("process_resident_memory_bytes", "Resident memory size in bytes.", process.residentBytes);
  series.one("process_open_fds", "Number of open file descriptors.", process.openFds);
  series.one(
    "process_start_time_seconds",
    "Start time of the process since 1970 in seconds.",
    process.startSeconds,
  );
  series.one(
    "nodejs_heap_size_used_bytes",
    "Heap of Node.js that is in use, in bytes.",
    process.heapUsedBytes,
  );
}
