import type { JobRequest } from "../../api/wire";
import { pulsarFailover, pulsarHost } from "../../cluster/queue";
import { sameSpec } from "../../cluster/same";
import type { ClusterSpec } from "../../cluster/spec";
import { failedOver } from "../../plan/queue";
import type { AlertSink } from "../alerts/alert";
import { pulsarFailedOver } from "../alerts/catalogue";
import { hasEnded } from "../jobs/record";
import type { Snapshot } from "../store/records";
import type { EventSink } from "./events";
import type { ClusterSnapshot } from "./snapshot";

/** From a failed attempt to the next one. */
const RETRY_MS = 300_000;

export interface PulsarFailoverOptions {
  readonly submit: (request: JobRequest) => Promise<unknown>;
  /** A quorum read. */
  readonly read: () => Promise<Pick<Snapshot, "spec" | "change" | "stopped">>;
  /** Brings this peer in line with a spec that has Pulsar elsewhere. */
  readonly catchUp: (spec: ClusterSpec) => Promise<void>;
  readonly alerts: AlertSink;
  readonly events: EventSink;
}

/** Moves Pulsar away from a lost host. */
export class PulsarFailover {
  private goneSinceMs: number | undefined;
  private triedMs = -Infinity;

  constructor(private readonly options: PulsarFailoverOptions) {}

  /**
   * The leader starts Pulsar on another peer once it has been down, and its lease vacant, for as long as the spec says. Every peer counts
   * that time, so that a new leader needn't start from zero. A failover that has begun is completed, whether Pulsar responds or not.
   */
  async failOver(
    s: Pick<ClusterSnapshot, "records" | "isPulsarUp" | "leads" | "paused" | "nowMs">,
  ): Promise<void> {
    const { records, nowMs } = s;
    const since = this.goneSinceMs ?? nowMs;
    this.goneSinceMs = undefined;
    const from = records?.spec?.value.spec;
    const to = from && failedOver(from);
    if (!to || records.stopped || s.paused) return;
    const unfinished = records.change?.value.spec;
    if (unfinished ? !sameSpec(unfinished, to) : s.isPulsarUp || records.pulsar?.value === pulsarHost(from))
      return;
    this.goneSinceMs = since;
    if (!unfinished && nowMs - since < pulsarFailover(from)!.afterSeconds * 1_000) return;
    const isBusy = [...records.jobs.values()].some(
      ({ value }) => value.type === "converge" && !hasEnded(value),
    );
    if (!s.leads || isBusy || nowMs - this.triedMs < RETRY_MS) return;
    this.triedMs = nowMs;
    await this.options.submit({ type: "converge", params: { from, to, ...(unfinished && { unfinished }) } });
    const alert = pulsarFailedOver(pulsarHost(from)!, pulsarHost(to)!, nowMs - since);
    this.options.events.record(
      "fail-over",
      "pulsar",
      unfinished ? "the last attempt has failed" : alert.summary,
    );
    if (!unfinished) this.options.alerts.raise(alert);
  }

  /** For a peer that has a Pulsar container: it may be a former host that was down during a failover. */
  async catchUp(self: string): Promise<void> {
    const { spec, change, stopped } = await this.options.read();
    const host = spec && pulsarHost(spec.value.spec);
    if (host === undefined || host === self || change || stopped) return;
    await this.options.catchUp(spec!.value.spec);
    this.options.events.record(
      "remove",
      "pulsar",
      `Pulsar has moved to ${host}; the local data is set aside`,
    );
  }
}
