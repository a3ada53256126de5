import type { AlertSink } from "../../alerts/alert";
import { virtualIpMoved } from "../../alerts/catalogue";
import type { Election } from "../../election/election";
import { isDown, isServing, OPERATIONS } from "../canary";
import type { Holds } from "../containers/holds";
import type { EventSink } from "../events";
import type { Prober } from "../network/failure-detector";
import { reachesMajority, unreachablePeers } from "../network/partitions";
import type { Report } from "../network/report";
import type { Campaign } from "../pulsar-lease";
import type { ClusterSnapshot } from "../snapshot";
import type { Tasks } from "../tasks";
import type { HostAddress } from "./host-address";
import { addressReports, isUnreachable } from "./status";

/** Long enough for etcd to elect a leader and to accept writes again. */
const TTL_SECONDS = 10;
/** Consecutive failed checks that count. */
const MISSES = 3;
/** Failed checks between two attempts to restore the address. */
const RESTORE_CHECKS = 60;
const CHECK_MS = { holder: 2_000, standby: 5_000, duplicates: 1_000 };
/** How long another peer must serve clients better. Each peer notices the end of a cluster-wide outage at another moment. */
const OUTRANKED_MS = 4_000;
/** How long a peer at which the address didn't work defers to the others. */
const SUSPECT_MS = 300_000;
/** Longer than a daemon before 0.3.0 holds the lease without taking the address. */
const LEASE_LOST_MS = 5_000;
/** Tasks with the same name never overlap, which serialises all changes of the address. */
const MOVE_TASK = "moving the virtual IP";
const CHECK_TASK = "checking the virtual IP";
/** Components that clients' connections pass through. */
export const DATA_PATH = ["nginx", "proxy", "standalone"];

export interface HolderOptions extends Pick<Prober, "connect"> {
  readonly ip: string;
  readonly address: Pick<
    HostAddress,
    "isLocal" | "add" | "remove" | "announce" | "isTaken" | "yieldToDuplicate"
  >;
  readonly election: (campaign: Campaign) => Election;
  readonly tasks: Tasks;
  readonly holds: Holds;
  readonly alerts: AlertSink;
  readonly events: EventSink;
}

/**
 * This peer's part in keeping the virtual IP reachable. The address stays on its interface without the daemon, so a daemon that restarts
 * or stalls interrupts no client. A peer only takes it with the lease in etcd, and while no other host responds to it in ARP.
 */
export class Holder {
  holds: boolean;
  private readonly election: Election;
  private s: ClusterSnapshot | undefined;
  /** Why this peer must not have the address. */
  private unfit: string | undefined;
  private isReady = false;
  /** Consecutive failed checks of the address, and of the local load balancer. */
  private readonly missed = { address: 0, own: 0 };
  private reachable: boolean | undefined;
  private suspectUntilMs = -Infinity;
  private duplicates = 0;
  private wasInDoubt = false;
  private holder: string | undefined;
  private readonly sinceMs = new Map<string, number>();

  constructor(private readonly options: HolderOptions) {
    this.holds = options.address.isLocal();
    // Its port or its forwarding may have changed.
    if (this.holds) options.tasks.run(MOVE_TASK, 0, () => options.address.add());
    const isEligible = (): Promise<boolean> => this.isEligible();
    this.election = options.election({ ttlSeconds: TTL_SECONDS, isEligible, onChange: () => this.move() });
    this.election.start();
  }

  get report(): Report["virtualIp"] {
    // A success on the holder itself says nothing about the network.
    return {
      address: this.options.ip,
      holds: this.holds,
      ready: this.isReady,
      reachable: this.holds && this.reachable ? undefined : this.reachable,
    };
  }

  tick(s: ClusterSnapshot, out: string | undefined): void {
    this.s = s;
    const holder = s.records?.virtualIp;
    // What was found at the previous holder says nothing about the next one.
    if (holder !== undefined && holder !== this.holder)
      [this.reachable, this.missed.address] = [undefined, 0];
    this.holder = holder ?? this.holder;
    const fails = this.holds && (this.missed.address >= MISSES || isUnreachable(s));
    if (this.lasts("unreachable", fails, OUTRANKED_MS)) this.suspectUntilMs = s.nowMs + SUSPECT_MS;
    const broken = this.whyBroken(s, out);
    const isSuspect = s.nowMs < this.suspectUntilMs;
    this.isReady = broken === undefined && !isSuspect && isServing(s.canary);
    this.unfit = broken ?? this.whyOutranked(s, isSuspect);
    const isSettled = this.missed.address + this.missed.own === 0 && (this.holds || this.reachable);
    const intervalMs = !isSettled ? 0 : this.holds ? CHECK_MS.holder : CHECK_MS.standby;
    if (!s.stopped) this.options.tasks.run(CHECK_TASK, intervalMs, () => this.check(s));
    this.checkDuplicates(s);
    this.move();
  }

  /** Keeps the address for the next daemon if it `stays`, unless the load balancer is gone too, as when the VM shuts down. */
  async stop(stays: boolean): Promise<void> {
    const { s } = this;
    this.s = undefined;
    await this.options.tasks.settled([MOVE_TASK, CHECK_TASK]);
    if (this.holds && (!stays || (s && !(await this.acceptsLocally(s))))) await this.options.address.remove();
    await this.election.stop();
  }

  private whyBroken(s: ClusterSnapshot, out: string | undefined): string | undefined {
    if (s.stopped) return "the cluster is stopped";
    if (out === s.self) return "this peer is out of service";
    if (!reachesMajority(s)) return "this peer can't reach a majority";
    const held = this.options.holds.active.find(({ service }) => DATA_PATH.includes(service));
    if (held) return `${held.service}: ${held.reason}`;
    return this.missed.own >= MISSES ? "its load balancer accepts no connections" : undefined;
  }

  /** While nothing works anywhere, the address may as well stay. */
  private whyOutranked(s: ClusterSnapshot, isSuspect: boolean): string | undefined {
    const { operations } = s.canary;
    const isFailing = operations !== undefined && OPERATIONS.some((op) => isDown(operations[op], s.nowMs));
    const hasBetter = addressReports(s).some(([peer, { ready }]) => peer !== s.self && ready);
    if (!this.lasts("outranked", (isSuspect || isFailing) && hasBetter, OUTRANKED_MS)) return undefined;
    return isSuspect
      ? "it is unreachable at this peer"
      : "clients can only read and write through another peer";
  }

  private whyRelease(s: ClusterSnapshot): string | undefined {
    const hasLease = this.election.term() !== undefined;
    // If two peers have it, the one that has stalled or lost the lease yields first. The other only does if that one's daemon is down.
    const threshold = hasLease && s.sinceStallMs > OUTRANKED_MS ? MISSES : 1;
    if (this.duplicates >= threshold) return "another host has it too";
    const holder = s.records?.virtualIp ?? s.self;
    if (this.lasts("lease lost", !hasLease && holder !== s.self, LEASE_LOST_MS))
      return `${holder} holds its lease`;
    return s.paused && !s.stopped ? undefined : this.unfit;
  }

  private move(): void {
    const { s, election } = this;
    const { tasks, address, events, alerts, ip } = this.options;
    if (!s) return;
    const release = this.holds ? this.whyRelease(s) : undefined;
    if (release === undefined && (this.holds || election.term() === undefined)) return;
    tasks.run(MOVE_TASK, 0, async () => {
      try {
        if (release !== undefined) {
          await address.remove();
          [this.holds, this.reachable] = [false, undefined];
          events.record("release", ip, release);
        } else if (this.unfit === undefined && !s.paused) {
          await address.add();
          [this.holds, this.reachable, this.duplicates, this.missed.address] = [true, undefined, 0, 0];
          await address.announce();
          events.record("take", ip, "no other peer has it");
          alerts.raise(virtualIpMoved(s.self, ip));
        }
      } finally {
        // Only after the address is gone: once the lease is free, another peer may take it.
        if (!this.holds && election.term() !== undefined) await election.stepDown();
      }
    });
  }

  private async isEligible(): Promise<boolean> {
    const { s } = this;
    if (!s || this.holds) return this.holds && this.duplicates === 0;
    if (s.paused || this.unfit !== undefined) return false;
    const [accepts, isTaken] = await Promise.all([this.acceptsLocally(s), this.options.address.isTaken()]);
    return accepts && !isTaken;
  }

  /** Connects like a client. If that fails on the holder, something may have removed the address or its rules. */
  private async check(s: ClusterSnapshot): Promise<void> {
    const { connect, address, ip, events, tasks } = this.options;
    const { holds, holder } = this;
    const found = await connect(ip, s.spec.ports.lb);
    if (holds !== this.holds || holder !== this.holder) return;
    // The cluster's own firewall resets connections from networks that aren't listed, and the peers' may not be.
    const isFiltered = !this.holds && found === "refused" && s.spec.security.firewall !== undefined;
    const works = found === "accepted" || isFiltered;
    this.missed.address = works ? 0 : this.missed.address + 1;
    if (works || this.missed.address >= MISSES) this.reachable = works;
    if (works && this.missed.own === 0) return;
    this.missed.own = (await this.acceptsLocally(s)) ? 0 : this.missed.own + 1;
    if (this.missed.address % RESTORE_CHECKS !== 1 || this.missed.own > 0 || s.paused) return;
    tasks.run(MOVE_TASK, 0, async () => {
      if (!this.holds || (await address.isTaken())) return;
      await address.add();
      events.record("restore", ip, "it accepted no connection");
    });
  }

  /** Another peer may have taken the address while this VM was paused, or kept it through a partition while its daemon was down. */
  private checkDuplicates(s: ClusterSnapshot): void {
    const { tasks, address } = this.options;
    const unreachable = unreachablePeers(s);
    const hasUnknown = [...s.unresponsive.keys()].some((peer) => !unreachable.includes(peer));
    const isShared = addressReports(s).some(([peer, { holds }]) => holds && peer !== s.self);
    if (this.holds && s.sinceStallMs === 0)
      tasks.run("yielding the virtual IP", 0, () => address.yieldToDuplicate());
    const isInDoubt =
      this.holds && (this.election.term() === undefined || s.sinceStallMs < OUTRANKED_MS || hasUnknown);
    if (isInDoubt) {
      tasks.run("checking for duplicates of the virtual IP", CHECK_MS.duplicates, async () => {
        this.duplicates = (await address.isTaken()) ? this.duplicates + 1 : 0;
        this.move();
      });
    } else if (this.wasInDoubt && this.holds && !isShared) {
      // Neighbours may have learned the duplicate's MAC address.
      this.duplicates = 0;
      tasks.run("announcing the virtual IP", 0, () => address.announce());
    }
    this.wasInDoubt = isInDoubt || isShared;
  }

  private async acceptsLocally({ spec }: ClusterSnapshot): Promise<boolean> {
    return (await this.options.connect("127.0.0.1", spec.ports.lb)) === "accepted";
  }

  /** Whether a condition has been true for some time. */
  private lasts(condition: string, isTrue: boolean, ms: number): boolean {
    const { nowMs } = this.s!;
    if (!isTrue) this.sinceMs.delete(condition);
    else if (!this.sinceMs.has(condition)) this.sinceMs.set(condition, nowMs);
    return nowMs - (this.sinceMs.get(condition) ?? nowMs) >= ms;
  }
}
