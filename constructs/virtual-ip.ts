import type { Construct } from "constructs";
import { checkedProps } from "./private/checked-props";
import { virtualIpProps } from "./private/prop-schemas";
import { ClusterPart } from "./private/part";
import { isTagged, VIRTUAL_IP } from "./private/tag";

export interface VirtualIpProps {
  /**
   * An unused address, with the prefix length of its network, such as `10.0.0.10/24`. Every peer needs a network interface in
   * that network.
   */
  readonly address: string;
}

/**
 * The one address where clients connect. A peer with a working load balancer holds it. If that load balancer fails, another peer takes over:
 * see docs/concepts/failover.md. `cluster.endpoint` is then this address.
 */
export class VirtualIp extends ClusterPart {
  public static isVirtualIp(x: unknown): x is VirtualIp {
    return isTagged(x, VIRTUAL_IP);
  }

  /** The address with its prefix length, as given. */
  public readonly address: string;

  /** @param scope the MilvusCluster, or a construct below it */
  constructor(scope: Construct, id: string, props: VirtualIpProps) {
    super(scope, id, VIRTUAL_IP);
    this.address = checkedProps(this, virtualIpProps, props).address;
  }
}
