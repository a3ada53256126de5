import type { DriftReply, JobRequest } from "../../api/wire";
import type { ClusterSpec } from "../../cluster/spec";
import { CERTIFICATES } from "../../plan/drift";
import type { Log } from "../../util/log";
import { messageOf } from "../../util/wait";
import { PeriodicTask, type PeriodicTaskOptions } from "../../util/periodic-task";
import { hasEnded } from "../jobs/record";
import type { Snapshot } from "../store/records";
import type { OwnCertificates } from "./certificates";

export interface RenewalOptions extends PeriodicTaskOptions {
  readonly certificates: Pick<OwnCertificates, "isRefused" | "isDue" | "renew">;
  /** What the daemons have agreed on, as far as this one knows. */
  readonly known: () => Snapshot | undefined;
  readonly leads: () => boolean;
  readonly drift: () => Promise<Pick<DriftReply, "found">>;
  readonly submit: (request: JobRequest) => Promise<unknown>;
  readonly log: Pick<Log, "info" | "warn">;
  /** Whether this peer may renew at this look. @default - at one look in 60, at random, so that peers don't all renew at once */
  readonly isTurn?: () => boolean;
}

/** Renews this peer's certificates in time. The leader also has Milvus' roles restart if they still use one that ends soon. */
export class Renewal extends PeriodicTask<RenewalOptions> {
  protected override readonly tickMs = 60_000;
  /** The daemon calls `renewRefused` before it starts this watch. */
  protected override readonly runsAtStart = false;

  /** After months without power, before anything else: without a valid certificate there is no etcd. Never rejects. */
  async renewRefused(): Promise<boolean> {
    return this.tried(async () => {
      const isRefused = await this.options.certificates.isRefused();
      if (isRefused) await this.options.certificates.renew();
      return isRefused;
    });
  }

  async tick(): Promise<void> {
    if (await this.renewRefused()) return;
    const known = this.options.known();
    const isBusy = [...(known?.jobs.values() ?? [])].some(({ value }) => !hasEnded(value));
    const isTurn = this.options.isTurn ?? (() => Math.random() < 1 / 60);
    if (isBusy || known?.paused || !isTurn()) return;
    await this.tried(async () => {
      if (await this.options.certificates.isDue()) await this.options.certificates.renew();
      else if (this.options.leads() && known?.spec && !known.change && !known.stopped)
        await this.restartRoles(known.spec.value.spec);
      return true;
    });
  }

  private async restartRoles(spec: ClusterSpec): Promise<void> {
    const { found } = await this.options.drift();
    const drift = found.filter(({ kind, name }) => kind === "certificate" && name !== CERTIFICATES);
    if (drift.length === 0) return;
    await this.options.submit({ type: "converge", params: { from: spec, to: spec, drift } });
    this.options.log.info("restarting Milvus' roles, because the certificates that they use expire soon");
  }

  private async tried(work: () => Promise<boolean>): Promise<boolean> {
    return work().catch((error: unknown) => {
      this.options.log.warn(`can't renew certificates now, and will try again: ${messageOf(error)}`);
      return false;
    });
  }
}
