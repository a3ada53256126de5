import type { SpecReply } from "../../api/wire";
import type { PeerIdentity } from "../../cluster/identity";
import type { PeerAddress } from "../../cluster/spec";
import { PeriodicTask, type PeriodicTaskOptions } from "../../util/periodic-task";
import { hasPlace } from "./known-peers";

export interface RemovalDetectorOptions extends PeriodicTaskOptions {
  readonly identity: PeerIdentity;
  /** The spec that this peer uses; generation 0 while it is about to join. */
  readonly own: () => Pick<SpecReply, "spec" | "generation"> | undefined;
  /** The spec that another peer uses. */
  readonly ask: (peer: PeerAddress) => Promise<Pick<SpecReply, "spec" | "generation" | "unfinished">>;
  /** Called once if this peer was removed, with the generation of the spec without it. */
  readonly onRemoved: (generation: number) => void;
}

/**
 * Asks the other daemons whether this peer was removed while it was away. etcd doesn't let it in any more, so it can't find out there, and its
 * containers would continue as if they belonged to the cluster.
 */
export class RemovalDetector extends PeriodicTask<RemovalDetectorOptions> {
  protected override readonly tickMs = 30_000;
  private isRemoved = false;

  async tick(): Promise<void> {
    const generation = this.isRemoved ? undefined : await this.removedIn();
    if (generation === undefined || this.stopped) return;
    this.isRemoved = true;
    this.options.onRemoved(generation);
  }

  /** Generation of a newer spec that neither has this peer nor is about to get it. The first of the others that answers decides. */
  async removedIn(): Promise<number | undefined> {
    const { identity, ask } = this.options;
    const own = this.options.own();
    for (const peer of own?.spec.peers.filter(({ name }) => name !== identity.name) ?? []) {
      const found = await ask(peer).catch(() => undefined);
      if (!found) continue;
      const { spec, generation, unfinished } = found;
      const isWanted = hasPlace(spec, identity) || (unfinished && hasPlace(unfinished.spec, identity));
      return generation > own!.generation && !isWanted ? generation : undefined;
    }
    return undefined;
  }
}
