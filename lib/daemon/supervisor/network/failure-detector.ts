import { portsOf } from "../../../cluster/ports";
import type { ClusterSpec, PeerAddress } from "../../../cluster/spec";
import type { Connection } from "./connect";
import { type Heartbeat, LATE_MS } from "./heartbeats";
import type { Link } from "./report";

/** Connections per round, and the rounds over which packet loss is averaged. */
const PROBES = 4;
const WINDOW = 16;
/** How long a link is probed after a late heartbeat. */
const PROBING_MS = 5_000;
/** Most time that one failed round accounts for. The clock alone would blame the other peers after a pause of this VM. */
const ROUND_MS = 1_000;

export interface Prober {
  /** Last known IP addresses. It never waits for DNS, because a failed lookup says nothing about a peer. */
  resolve(host: string): readonly string[];
  connect(host: string, port: number): Promise<Connection>;
}

interface LinkState {
  /** When the peer's host last responded. */
  seenMs: number;
  /** Consecutive rounds without any response. */
  missed: number;
  /** Share of failed probes in the last rounds. */
  losses: number[];
  /** The daemon's port didn't respond in the last round. */
  isDaemonPortDown: boolean;
}

/** Measures this peer's links. Punctual heartbeats prove a link good at little cost; any other link is probed with TCP connections. */
export class FailureDetector {
  private readonly states = new Map<string, LinkState>();

  constructor(
    private readonly prober: Prober,
    private readonly now: () => number,
  ) {}

  /** Those that lose packets or are down. */
  links(peers: readonly PeerAddress[]): Link[] {
    return peers.flatMap(({ name }) => {
      const state = this.states.get(name);
      if (!state || (state.missed === 0 && state.losses.length === 0)) return [];
      const loss = state.losses.reduce((sum, share) => sum + share, 0) / WINDOW;
      const downMs = Math.round(Math.min(this.now() - state.seenMs, state.missed * ROUND_MS));
      return [{ to: name, loss, downMs }];
    });
  }

  /** Milliseconds since each peer responded. */
  get ages(): Record<string, number> {
    return Object.fromEntries([...this.states].map(([to, s]) => [to, Math.round(this.now() - s.seenMs)]));
  }

  /** Notes a peer's last heartbeat, and returns whether its link needs probing. */
  isSuspect(peer: string, heartbeat: Heartbeat | undefined): boolean {
    if (!heartbeat) return true;
    const state = this.stateOf(peer);
    if (heartbeat.atMs > state.seenMs) this.seen(state, heartbeat.atMs);
    const isLate = this.now() - heartbeat.atMs > LATE_MS || this.now() - heartbeat.lateMs < PROBING_MS;
    return isLate || state.missed > 0 || state.losses.length > 0;
  }

  /** One round of probes. While a peer `isBlocked`, this host itself resets connections to all its ports but the daemon's. */
  async probe(spec: ClusterSpec, { name, address }: PeerAddress, isBlocked: () => boolean): Promise<void> {
    const ips = this.prober.resolve(address);
    if (ips.length === 0) return;
    const state = this.stateOf(name);
    const responds = async (port: number): Promise<boolean> =>
      (await Promise.all(ips.map((ip) => this.prober.connect(ip, port)))).some((c) => c !== "failed") &&
      // The block may have begun during this round.
      (port === spec.ports.daemon || !isBlocked());
    // A firewall may have closed only the daemon's port, or the accept queue of a stalled daemon is full.
    const others = state.isDaemonPortDown && !isBlocked() ? remotePorts(spec, name) : [];
    const ports = [...Array<number>(PROBES).fill(spec.ports.daemon), ...others];
    const startedMs = this.now();
    const results = await Promise.all(ports.map(responds));
    const failed = results.slice(0, PROBES).filter((ok) => !ok).length;
    state.isDaemonPortDown = failed === PROBES;
    if (results.includes(true)) this.seen(state, startedMs);
    else if (state.seenMs <= startedMs) state.missed += 1;
    const loss = state.isDaemonPortDown && results.includes(true) ? 0 : failed / PROBES;
    const losses = [...state.losses.slice(1 - WINDOW), loss];
    // An outage isn't packet loss: a peer that returns starts with a clean link.
    state.losses = state.missed < 2 && losses.some((share) => share > 0) ? losses : [];
  }

  private seen(state: LinkState, atMs: number): void {
    state.seenMs = Math.max(state.seenMs, atMs);
    state.missed = 0;
  }

  private stateOf(peer: string): LinkState {
    const known = this.states.get(peer);
    const state = known ?? { seenMs: this.now(), missed: 0, losses: [], isDaemonPortDown: false };
    this.states.set(peer, state);
    return state;
  }
}

export function remotePorts(spec: ClusterSpec, peer: string): number[] {
  return portsOf(spec, peer).flatMap(({ port, remote }) => (remote ? [port] : []));
}
