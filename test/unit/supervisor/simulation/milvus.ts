import { pulsarHost } from "../../../../lib/cluster/queue";
import { roleOf } from "../../../../lib/cluster/roles";
import { listenPorts } from "../../../../lib/daemon/supervisor/network/isolation";
import { MILVUS_SESSIONS } from "../../../../lib/milvus/sessions";
import type { Cluster } from "./cluster";
import type { Vm } from "./vm";

const ROLES = ["coord", "proxy", "querynode"];

interface Role {
  readonly vm: Vm;
  readonly service: string;
  readonly port: number;
  /** Of its session. */
  lease?: string;
  /** Changes when it restarts. */
  container?: unknown;
}

/**
 * A model of Milvus 2.3. Requests wait for every role that has a session, so all of those must reach each other. A query node that has lost
 * its session exits. A coordinator or proxy stays, and never works again.
 */
export class Milvus {
  private readonly roles: Role[];
  private serverId = 0;

  constructor(private readonly cluster: Cluster) {
    this.roles = cluster.vms.flatMap((vm) =>
      ROLES.filter((service) => vm.containers.has(service)).map((service) => ({
        vm,
        service,
        port: listenPorts(cluster.spec, service)[0]!,
      })),
    );
  }

  /** Called twice a second. */
  update(): void {
    const { etcd, vms } = this.cluster;
    const connected = vms.filter((vm) => vm.serves("nginx") && etcd.isAvailableTo(vm));
    for (const role of this.roles) {
      const { vm, service, lease } = role;
      const isStarting = vm.containers.get(service)!.health === "starting" || !vm.runs(service);
      if (isStarting) role.container = undefined;
      if (!vm.serves(service) || !connected.includes(vm)) continue;
      if (role.container === undefined) this.register(role);
      else if (!etcd.renew(lease!) && service === "querynode") {
        vm.exit(service, 0);
        vm.run(service);
      }
    }
  }

  /** Whether a client of this VM's load balancer can read and write. */
  servesAt(vm: Vm): boolean {
    const { cluster } = this;
    const { etcd, spec } = cluster;
    const live = this.roles.filter(({ lease }) => lease !== undefined && etcd.leases.has(lease));
    const pulsar = cluster.vm(pulsarHost(spec)!);
    const isConnected = ({ vm: from }: Role): boolean =>
      cluster.connects(from, pulsar, spec.ports.pulsar) &&
      live.every((to) => cluster.connects(from, to.vm, to.port));
    return (
      etcd.leader !== undefined &&
      pulsar.serves("pulsar") &&
      vm.serves("nginx") &&
      ROLES.every((service) => live.some((role) => role.service === service)) &&
      live.every(
        (role) => role.container !== undefined && role.vm.serves(role.service) && isConnected(role),
      ) &&
      live.some((role) => role.service === "proxy" && cluster.connects(vm, role.vm, role.port))
    );
  }

  private register(role: Role): void {
    const { etcd, spec } = this.cluster;
    // A process that Docker has restarted waits until its old session has expired.
    if (role.lease !== undefined && etcd.leases.has(role.lease)) return;
    const names = roleOf(spec, role.service)!.activeStandby.map((name) => name.toLowerCase());
    const session = JSON.stringify({ Address: `${role.vm.address}:${role.port}` });
    [role.lease, role.container] = [etcd.grant(spec.sessionTtlSeconds), {}];
    for (const name of names.length > 0 ? names : [role.service])
      etcd.put(`${MILVUS_SESSIONS}${name}-${++this.serverId}`, session, role.lease);
  }
}
