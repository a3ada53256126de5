import { hostPort, peerOf } from "../../../cluster/host";
import { NGINX_LIVENESS } from "../../../cluster/ports";
import { pulsarHealthUrl, pulsarHost } from "../../../cluster/queue";
import { roleOf } from "../../../cluster/roles";
import type { ClusterSpec } from "../../../cluster/spec";
import type { Component, Components } from "../../../docker/interface";
import { type Http, HttpTimeout } from "../../../util/http";

const TIMEOUT_MS = 1_000;
/** How late a timeout may fire while the daemon is running normally. */
const STALL_MS = 250;
/** A starved process still gets some CPU time in this period. */
const FROZEN_MS = 2_000;
/** What a waiting health check may use in that period: it runs in the same cgroup. An idle role uses ten times as much. */
const NOISE_NS = 2e6;

interface Suspect {
  readonly cpuNs: number;
  /** When `cpuNs` was read. It is only replaced by progress. */
  readonly sinceMs: number;
  readonly isFrozen: boolean;
  readonly timesOut: boolean;
}

/** Tells a hung component from a slow one: neither responds, but only the slow one uses CPU time. */
export class Liveness {
  private readonly suspects = new Map<string, Suspect>();

  constructor(
    private readonly options: {
      readonly http: Pick<Http, "get">;
      readonly components: Pick<Components, "cpuNs">;
      readonly now: () => number;
    },
  ) {}

  /** Components that are frozen, and whose own endpoint times out. */
  get hung(): string[] {
    return [...this.suspects].flatMap(([service, s]) => (s.isFrozen && s.timesOut ? [service] : []));
  }

  isSuspect(service: string): boolean {
    return this.suspects.has(service);
  }

  /** Whether a component that fails its health checks has stopped making progress. */
  isFrozen(service: string): boolean {
    return this.suspects.get(service)?.isFrozen ?? false;
  }

  keepOnly(running: readonly Component[]): void {
    for (const known of this.suspects.keys())
      if (!running.some(({ service }) => service === known)) this.forget(known);
  }

  /** For a component that is being restarted. */
  forget(service: string): void {
    this.suspects.delete(service);
  }

  async check(
    spec: ClusterSpec,
    self: string,
    { service, health }: Component,
    isServing: boolean,
  ): Promise<void> {
    const { http, components, now } = this.options;
    const url = urlOf(spec, self, service, isServing);
    const sentMs = now();
    const response = url && (await http.get(url, TIMEOUT_MS).catch((error: unknown) => error));
    // The port of a hung component is blocked, so its requests fail at once.
    const isBlocked = response instanceof Error && this.hung.includes(service);
    const isLate = response instanceof HttpTimeout;
    // The daemon itself has stalled, and may not have sent the request. An idle nginx would then look hung.
    if (isLate && now() - sentMs > TIMEOUT_MS + STALL_MS) return;
    if (!isLate && !isBlocked && health !== "unhealthy") return this.forget(service);
    const cpuNs = await components.cpuNs(service);
    if (cpuNs === undefined) return this.forget(service);
    const before = this.suspects.get(service);
    const isIdle = before !== undefined && Math.abs(cpuNs - before.cpuNs) < NOISE_NS;
    const baseline = isIdle ? before : { cpuNs, sinceMs: now() };
    // Starting a health check uses more than that, and must not clear the verdict.
    const isFrozen = (before?.isFrozen ?? false) || now() - baseline.sinceMs >= FROZEN_MS;
    const timesOut = isLate || (isBlocked && isIdle);
    this.suspects.set(service, { ...baseline, isFrozen, timesOut });
  }
}

/** An endpoint that responds without asking any other process. */
function urlOf(spec: ClusterSpec, self: string, service: string, isServing: boolean): string | undefined {
  // Pulsar logs each request, and can't be hung while clients can write.
  if (service === "pulsar")
    return !isServing && pulsarHost(spec) === self ? pulsarHealthUrl(spec) : undefined;
  if (service === "nginx") return `http://${NGINX_LIVENESS}/`;
  if (service === "minio")
    return `https://${hostPort(peerOf(spec, self).address, spec.ports.minio)}/minio/health/live`;
  const role = roleOf(spec, service);
  return role && `http://127.0.0.1:${spec.ports.milvusMetricsBase + role.metricsIndex}/healthz`;
}
