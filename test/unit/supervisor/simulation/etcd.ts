import { etcdQuorum } from "../../../../lib/cluster/etcd";
import { MemoryStore } from "../../../../lib/etcd/fake";
import type { Cluster } from "./cluster";
import type { Vm } from "./vm";

const ELECTION_MS = 2_000;

/** A model of etcd: one leader that needs a quorum, members that only serve while they reach it, and leases that expire. */
export class Etcd extends MemoryStore {
  leader: Vm | undefined;
  private leaderlessMs = 0;
  private readonly expiries = new Map<string, { readonly ttlMs: number; atMs: number }>();

  constructor(private readonly cluster: Cluster) {
    super();
  }

  /** Called twice a second. */
  update(): void {
    const { vms, clock } = this.cluster;
    if (this.leader && !this.hasQuorum(this.leader))
      [this.leader, this.leaderlessMs] = [undefined, clock.nowMs];
    if (!this.leader && (clock.nowMs === 0 || clock.nowMs - this.leaderlessMs >= ELECTION_MS)) {
      const able = vms.filter((vm) => this.hasQuorum(vm));
      this.leader = able.length > 0 ? this.cluster.random.pick(able) : undefined;
      for (const lease of this.expiries.keys()) this.renew(lease);
    }
    for (const [lease, { atMs }] of this.expiries)
      if (this.leader && atMs <= clock.nowMs) {
        this.expiries.delete(lease);
        this.expire(lease);
      }
  }

  isHealthy(member: Vm): boolean {
    return this.leader !== undefined && this.follows(member, this.leader);
  }

  isAvailableTo(client: Vm): boolean {
    const { vms, spec } = this.cluster;
    return vms.some((vm) => this.isHealthy(vm) && this.cluster.connects(client, vm, spec.ports.etcdClient));
  }

  override async grantLease(ttlSeconds = 10): Promise<string> {
    return this.grant(ttlSeconds);
  }

  grant(ttlSeconds: number): string {
    const lease = `lease-${++this.revision}`;
    this.leases.add(lease);
    this.expiries.set(lease, { ttlMs: ttlSeconds * 1000, atMs: 0 });
    this.renew(lease);
    return lease;
  }

  override async keepAlive(lease: string): Promise<boolean> {
    return this.renew(lease);
  }

  renew(lease: string): boolean {
    const known = this.expiries.get(lease);
    if (known) known.atMs = this.cluster.clock.nowMs + known.ttlMs;
    return this.leases.has(lease);
  }

  private follows(member: Vm, leader: Vm): boolean {
    const { cluster } = this;
    const isUp = member.serves("etcd") && leader.serves("etcd");
    return isUp && cluster.connects(member, leader, cluster.spec.ports.etcdPeer);
  }

  private hasQuorum(vm: Vm): boolean {
    return (
      this.cluster.vms.filter((member) => this.follows(member, vm)).length >= etcdQuorum(this.cluster.spec)
    );
  }
}
