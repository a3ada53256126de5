import type { SpecReply } from "../../api/wire";
import type { PeerAddress } from "../../cluster/spec";
import type { ClusterKeys } from "./keys";
import { type Log, withoutRepeats } from "../../util/log";
import type { RecordChange, Records, Snapshot, TokenRecord } from "./records";
import { messageOf } from "../../util/wait";
import { PeriodicTask, type PeriodicTaskOptions } from "../../util/periodic-task";

export interface RecordKeeperOptions extends PeriodicTaskOptions {
  /** Name of this peer. */
  readonly self: string;
  /** Writes the record of this peer. */
  readonly announce: () => Promise<void>;
  readonly keys: Pick<ClusterKeys, "spec" | "token">;
  readonly leads: () => boolean;
  readonly records: Pick<Records, "cached" | "commit">;
  /** All of the cluster, this one too. */
  readonly peers: () => readonly PeerAddress[];
  /** The spec that a peer uses. */
  readonly ask: (peer: PeerAddress) => Promise<SpecReply>;
  /** The token that this peer uses; generation 0 if it doesn't know of any rotation. */
  readonly token: () => TokenRecord;
  readonly log: Pick<Log, "warn">;
}

/**
 * Restores records that somebody has deleted or overwritten in etcd: each peer its own, and the leader the spec and the token. Without the spec,
 * nothing could be changed. Without the token, a peer that was down would accept an old one.
 */
export class RecordKeeper extends PeriodicTask<RecordKeeperOptions> {
  private readonly warn = withoutRepeats((problem) =>
    this.options.log.warn(`a record that is missing can't be restored: ${problem}`),
  );

  async tick(): Promise<void> {
    const { self, records, leads, announce } = this.options;
    const { cached } = records;
    if (cached && !cached.peers.has(self)) await announce();
    if (!cached || !leads()) return;
    try {
      await this.restore("spec", await this.lostSpec(cached));
      await this.restore("token", this.lostToken(cached));
      this.warn();
    } catch (error) {
      this.warn(messageOf(error));
    }
  }

  private async lostSpec({ spec, hasNewerSpec }: Snapshot): Promise<RecordChange | undefined> {
    if (spec || hasNewerSpec) return undefined;
    const answers = await Promise.allSettled(this.options.peers().map(this.options.ask));
    const known = answers.flatMap((answer) => (answer.status === "fulfilled" ? [answer.value] : []));
    const newest = known.sort((a, b) => b.generation - a.generation)[0];
    if (!newest) return undefined;
    const { generation, digest, spec: found } = newest;
    return { key: this.options.keys.spec, value: { generation, digest, spec: found }, expected: "0" };
  }

  private lostToken({ token }: Snapshot): RecordChange | undefined {
    const { generation, sha256 } = this.options.token();
    if (generation <= (token?.value.generation ?? 0)) return undefined;
    return {
      key: this.options.keys.token,
      value: { generation, sha256 },
      expected: token?.modRevision ?? "0",
    };
  }

  private async restore(what: string, lost: RecordChange | undefined): Promise<void> {
    if (!lost) return;
    await this.options.records.commit([lost]);
    this.options.log.warn(`the record of the cluster's ${what} was missing in etcd; it is there again`);
  }
}
