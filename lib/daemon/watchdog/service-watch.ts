import { clientAddress } from "../../cluster/host";
import type { PeerIdentity } from "../../cluster/identity";
import type { ClusterSpec } from "../../cluster/spec";
import type { Milvus } from "../../milvus/interface";
import { Probe, type Findings, type Login, type ProbeResult } from "../../milvus/probe";
import { messageOf } from "../../util/wait";
import { Watch, type WatchOptions } from "../../util/watch";
import type { Alert, AlertSink } from "../alerts/alert";
import { probeDown, probeUp, serviceDown, serviceUp, type Operation } from "../alerts/catalogue";
import { type Problem, Problems } from "../alerts/problems";
import type { StoredSecrets } from "../identity/secrets";
import type { StopRecord } from "../store/records";
import type { ServiceFacts } from "./facts";

/** Shorter gaps between conclusive probes are normal, for example while a password is rotated. */
const INCONCLUSIVE_MS = 60_000;

export interface ServiceWatchOptions extends WatchOptions {
  readonly spec: ClusterSpec;
  readonly self: Pick<PeerIdentity, "name" | "address">;
  /** While the cluster is stopped, nobody expects Milvus to answer. */
  readonly stopped: () => StopRecord | undefined;
  /** The spec that a running change leads to. */
  readonly changing: () => ClusterSpec | undefined;
  readonly service: {
    readonly milvus: Milvus;
    readonly secrets: () => Promise<StoredSecrets | undefined>;
    readonly past: ServicePast;
  };
  readonly alerts: AlertSink;
}

/** Tries again and again whether clients can read and write through this peer's load balancer. */
export class ServiceWatch extends Watch<ServiceWatchOptions> {
  protected override readonly tickMs = 5_000;
  private readonly probe = new Probe({
    milvus: this.o.service.milvus,
    logins: () => this.logins(),
  });

  get facts(): ServiceFacts | undefined {
    return serviceFacts(this.o.service.past, this.now());
  }

  /** Why the probe has been inconclusive for a minute, if it has. */
  get probeError(): string | undefined {
    const { inconclusive } = this.o.service.past;
    return inconclusive?.problems.isReported(this.o.self.name) ? inconclusive.reason : undefined;
  }

  async tick(): Promise<void> {
    const { stopped, self, alerts, service } = this.o;
    if (stopped()) this.probe.close();
    const found = stopped() ? undefined : await this.tryService();
    if (this.stopped) return;
    const result = stopped() ? undefined : found;
    this.noteInconclusive(result && "unclear" in result ? result.unclear : undefined);
    const findings = result && "findings" in result ? result.findings : undefined;
    const now = { ms: this.now(), at: new Date().toISOString() };
    const alert = judge(service.past, self.name, findings, now);
    if (alert) alerts.raise(alert);
  }

  override async stop(): Promise<void> {
    await super.stop();
    this.probe.close();
  }

  private tryService(): Promise<ProbeResult> {
    return this.probe.run().catch((error: unknown): ProbeResult => ({ unclear: messageOf(error) }));
  }

  private noteInconclusive(reason: string | undefined): void {
    const { self, service, alerts } = this.o;
    const past = (service.past.inconclusive ??= { problems: new Problems() });
    past.reason = reason;
    const problem = (why: string): Problem => ({
      key: self.name,
      patienceMs: INCONCLUSIVE_MS,
      begins: (ms) => probeDown(self.name, ms, why),
      ends: (ms) => probeUp(self.name, ms),
    });
    const found = reason === undefined ? [] : [problem(reason)];
    for (const alert of past.problems.update(found, this.now())) alerts.raise(alert);
  }

  private async logins(): Promise<Login[]> {
    const { spec, self, changing, service } = this.o;
    const addresses = [spec, changing() ?? spec].map((at) => clientAddress(at, self.address, at.ports.lb));
    return loginsOf(addresses, await service.secrets());
  }
}

/** The current ones come first. During a change, a new port or password is in use long before it is in the current spec. */
export function loginsOf(addresses: readonly string[], stored: StoredSecrets | undefined): Login[] {
  if (!stored) throw new Error("this peer has no secrets of its cluster");
  const { cluster, next = { cluster } } = stored;
  const passwords = new Set([cluster, next.cluster].map((secrets) => secrets.milvusRootPassword));
  return [...passwords].flatMap((password) =>
    [...new Set(addresses)].map((address) => ({ address, password })),
  );
}

/** One failure is not an outage: a proxy may just have been restarted. */
const OUTAGE_FAILURES = 2;
const ALERT_MS = 15_000;
/** With the cluster, or after a power cut, Pulsar and then Milvus take about this long to start. */
const START_MS = 120_000;

const OPERATIONS = ["read", "write"] as const;

/** The same moment on two clocks. */
interface Moment {
  /** Milliseconds on a clock that never jumps. */
  readonly ms: number;
  /** ISO 8601, UTC. */
  readonly at: string;
}

interface OperationPast {
  /** When it last worked; until it has, when it was first tried. */
  readonly since: Moment;
  readonly worked: boolean;
  /** In a row. */
  readonly failures: number;
  /** Of the last failure. */
  readonly reason: string;
}

/** What is remembered from one probe to the next. Outlives a watch that is replaced because the cluster has other peers. */
export interface ServicePast {
  /** Undefined until a probe has found out something about clients. */
  operations?: Readonly<Record<Operation, OperationPast>>;
  /** `reason`: why the last probe said nothing about clients, if it didn't. */
  inconclusive?: { readonly problems: Problems; reason?: string };
  /** An alert that is not over. */
  announced?: { readonly cannot: readonly Operation[]; readonly sinceMs: number };
}

/**
 * Remembers what a probe has found, and returns an alert if one is due. An alert names everything that fails, and is repeated only when more
 * fails than before. `findings`: undefined when nothing is known about clients. Then, what was known before no longer counts.
 */
export function judge(
  past: ServicePast,
  node: string,
  findings: Findings | undefined,
  now: Moment,
): Alert | undefined {
  const { operations: before, announced } = past;
  const operations = findings && {
    read: after(before?.read, findings.read, now),
    write: after(before?.write, findings.write, now),
  };
  past.operations = operations;
  if (!operations) return undefined;
  if (OPERATIONS.every((operation) => operations[operation].failures === 0)) {
    past.announced = undefined;
    return announced && serviceUp(node, now.ms - announced.sinceMs);
  }
  const cannot = OPERATIONS.filter((operation) => isDown(operations[operation], now.ms));
  const isDue = (operation: Operation): boolean =>
    now.ms - operations[operation].since.ms >= ALERT_MS && !announced?.cannot.includes(operation);
  if (!cannot.some(isDue)) return undefined;
  const sinceMs = Math.min(...cannot.map((operation) => operations[operation].since.ms));
  past.announced = { cannot, sinceMs };
  return serviceDown(node, cannot, now.ms - sinceMs, operations[cannot.at(-1)!].reason);
}

/** For status and metrics; undefined while it isn't known whether clients can do both. */
export function serviceFacts({ operations }: ServicePast, nowMs: number): ServiceFacts | undefined {
  if (!operations || OPERATIONS.some((operation) => isStarting(operations[operation], nowMs)))
    return undefined;
  const factsOf = (past: OperationPast): ServiceFacts[Operation] => ({
    ok: !isDown(past, nowMs),
    since: past.since.at,
    worked: past.worked,
  });
  return { read: factsOf(operations.read), write: factsOf(operations.write) };
}

function isStarting({ worked, since }: OperationPast, nowMs: number): boolean {
  return !worked && nowMs - since.ms < START_MS;
}

function isDown(past: OperationPast, nowMs: number): boolean {
  return past.failures >= OUTAGE_FAILURES && !isStarting(past, nowMs);
}

function after(past: OperationPast | undefined, reason: string | undefined, now: Moment): OperationPast {
  if (reason === undefined) return { since: now, worked: true, failures: 0, reason: "" };
  const { since, worked, failures } = past ?? { since: now, worked: false, failures: 0 };
  return { since, worked, failures: failures + 1, reason };
}
