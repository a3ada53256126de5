import { peerServices } from "../../../../lib/render";
import type { ClusterSpec, PeerSpec } from "../../../../lib/cluster/spec";
import type { Blocked } from "../../../../lib/daemon/supervisor/network/barrier";
import { FakeComponents } from "../../../../lib/docker/fake";
import type { Resource } from "../../../../lib/api/wire";
import type { Clock } from "./clock";
import type { Daemon } from "./daemon";

const START_MS = 3_000;
const BLOCK_MS = 5_000;

/** A simulated VM with its Docker engine. */
export class Vm extends FakeComponents {
  readonly name: string;
  readonly address: string;
  state: "on" | "paused" | "off" = "on";
  daemon: Daemon | undefined;
  hasVirtualIp = false;
  /** When it last announced the virtual IP. */
  announcedMs = -Infinity;
  /** Processes that got SIGSTOP, and those that time out but still use CPU time. */
  readonly frozen = new Set<string>();
  readonly slow = new Set<string>();
  pressure: Resource[] = [];
  /** Those in /run are lost in a reboot. */
  readonly files = new Map<string, string>();
  private barrier: { readonly rules: Blocked; readonly untilMs: number } | undefined;

  constructor(
    spec: ClusterSpec,
    peer: PeerSpec,
    private readonly clock: Clock,
  ) {
    super(...Object.keys(peerServices(spec, peer)));
    ({ name: this.name, address: this.address } = peer);
  }

  runs(service: string): boolean {
    return this.state !== "off" && this.containers.get(service)?.phase === "running";
  }

  serves(service: string): boolean {
    const isReady = this.containers.get(service)?.health !== "starting";
    return this.state === "on" && this.runs(service) && isReady && !this.frozen.has(service);
  }

  get rules(): Blocked | undefined {
    return this.barrier && this.barrier.untilMs > this.clock.nowMs ? this.barrier.rules : undefined;
  }

  block(rules: Blocked | undefined): void {
    this.barrier = rules && { rules, untilMs: this.clock.nowMs + BLOCK_MS };
  }

  /** Whether its barrier resets a connection with another VM. */
  resets({ address }: Vm, port: number): boolean {
    const { rules } = this;
    if (!rules?.ports.includes(port)) return false;
    return (
      rules.unreachable.includes(address) || (rules.isolated.includes(address) && port !== rules.proxyPort)
    );
  }

  override run(service: string): void {
    this.frozen.delete(service);
    super.run(service);
    const started = this.containers.get(service)!;
    this.clock.after(START_MS, () => {
      if (this.containers.get(service) !== started) return;
      this.set({ ...started, health: "healthy" });
      this.tell({ service, action: "health" });
    });
  }

  override async forceRestart(service: string): Promise<void> {
    this.asked.push(`kill ${service}`);
    this.stopByHand(service);
    this.run(service);
  }

  override async signal(service: string, signal: NodeJS.Signals): Promise<void> {
    await super.signal(service, signal);
    this.exit(service, 137, true);
  }

  override async cpuNs(service?: string): Promise<number> {
    return this.frozen.has(service!) ? this.clock.nowMs * 100 + 1 : this.clock.nowMs * 20_000 + 1;
  }
}
