import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { messageOf } from "./wait";

const REFRESH_MS = 5_000;

export type Resolve = (name: string) => Promise<readonly string[]>;

const resolveAll: Resolve = async (name) => (await lookup(name, { all: true })).map(({ address }) => address);

/** Resolves peers' host names. It keeps the last good result of each, so that a DNS outage doesn't partition the cluster. */
export class PeerAddresses {
  private readonly known = new Map<string, readonly string[]>();

  /** When each name may be resolved again for `lastKnown`. */
  private readonly dueMs = new Map<string, number>();

  constructor(
    private readonly resolve: Resolve = resolveAll,
    private readonly now = (): number => performance.now(),
  ) {}

  /** Never waits for DNS, but refreshes the addresses in the background. Empty until the name has been resolved. */
  lastKnown(host: string): readonly string[] {
    if (isIP(host)) return [host];
    if (this.now() >= (this.dueMs.get(host) ?? -Infinity)) {
      this.dueMs.set(host, Infinity);
      const schedule = (): unknown => this.dueMs.set(host, this.now() + REFRESH_MS);
      void this.resolved(host).then(schedule, schedule);
    }
    return this.known.get(host) ?? [];
  }

  /** Sorted IP addresses. A name that doesn't exist has none. Throws if DNS fails for a name that has never been resolved. */
  async of(hosts: readonly string[]): Promise<string[]> {
    const found = await Promise.all([...new Set(hosts)].map((host) => this.resolved(host)));
    return found.flat().sort();
  }

  private async resolved(host: string): Promise<readonly string[]> {
    if (isIP(host)) return [host];
    try {
      this.known.set(host, await this.resolve(host));
    } catch (cause) {
      const isGone = (cause as NodeJS.ErrnoException).code === "ENOTFOUND";
      if (!isGone && !this.known.has(host))
        throw new Error(`cannot resolve ${host}: ${messageOf(cause)}`, { cause });
    }
    return this.known.get(host) ?? [];
  }
}
