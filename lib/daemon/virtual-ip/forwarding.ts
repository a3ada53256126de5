import type { Log } from "../../util/log";
import { messageOf } from "../../util/wait";

export interface ForwardingOptions {
  /** Whether this peer has the virtual IP. */
  readonly holds: () => boolean;
  /** Whether the load balancer accepts a connection at the peer's own address. */
  readonly acceptsAtOwn: () => Promise<boolean>;
  readonly acceptsAtVirtual: () => Promise<boolean>;
  /** Loads the rules that forward the virtual IP to the load balancer. */
  readonly restore: () => Promise<void>;
  readonly log: Pick<Log, "warn">;
}

/** Checks the load balancer at the address that clients use, and restores the forwarding rules, which a reload of the host's firewall deletes. */
export class Forwarding {
  private isRestoring = false;
  private hasFailed = false;

  constructor(private readonly o: ForwardingOptions) {}

  /** Doesn't wait for nft, because that could delay the renewal of the address. */
  async accepts(): Promise<boolean> {
    const { holds, acceptsAtOwn, acceptsAtVirtual } = this.o;
    if (!holds()) return acceptsAtOwn();
    if (await acceptsAtVirtual()) return true;
    if (!(await acceptsAtOwn())) return false;
    if (!this.isRestoring && holds()) void this.restore();
    return !this.hasFailed;
  }

  private async restore(): Promise<void> {
    const { restore, log } = this.o;
    this.isRestoring = true;
    const failure = await restore().then(() => undefined, messageOf);
    this.isRestoring = false;
    this.hasFailed = failure !== undefined;
    const outcome =
      failure === undefined ? "its rules were loaded again" : `its rules can't be loaded: ${failure}`;
    log.warn(`the virtual IP accepted no connection, and ${outcome}`);
  }
}
