import { compareVersions } from "../../cluster/compare-versions";
import type { DaemonClient } from "../../api/client";
import type { PeerAddress } from "../../cluster/spec";
import type { Log } from "../../util/log";
import type { Snapshot } from "../store/records";
import { PeriodicTask, type PeriodicTaskOptions } from "../../util/periodic-task";

export interface NewestLeadsOptions extends PeriodicTaskOptions {
  /** Name of this peer. */
  readonly self: string;
  /** Release of this daemon. */
  readonly version: string;
  readonly peers: () => readonly PeerAddress[];
  /** What this peer knows of the leader and of its jobs. */
  readonly known: () => Pick<Snapshot, "leader" | "jobs"> | undefined;
  readonly daemonOf: (peer: PeerAddress) => Pick<DaemonClient, "version" | "stepDown">;
  readonly log: Pick<Log, "info">;
}

/**
 * During an upgrade, a daemon of an older release may lead. It would ignore settings that only newer releases know. So a newer daemon asks it to hand
 * over, as soon as no job is running.
 */
export class NewestLeads extends PeriodicTask<NewestLeadsOptions> {
  protected override readonly tickMs = 5_000;
  /** Term of a leader whose release is at least as new as this one's. */
  private settled: string | undefined;

  async tick(): Promise<void> {
    const { self, peers, known } = this.options;
    const { leader, jobs = new Map() } = known() ?? {};
    const peer = peers().find(({ name }) => name === leader?.peer);
    if (!leader || !peer || leader.peer === self || leader.term === this.settled) return;
    const isBusy = [...jobs.values()].some(({ value }) => value.state === "running");
    if (isBusy) return;
    // One that doesn't answer, or no longer leads, is asked again.
    await this.relieve(peer, leader.term).catch(() => undefined);
  }

  private async relieve(peer: PeerAddress, term: string): Promise<void> {
    const { daemonOf, version: own, log } = this.options;
    const daemon = daemonOf(peer);
    const { version } = await daemon.version();
    if (compareVersions(own, version) <= 0) return void (this.settled = term);
    log.info(
      `${peer.name} is the leader with release ${version}, this is ${own}: requesting a leadership transfer`,
    );
    await daemon.stepDown();
  }
}
