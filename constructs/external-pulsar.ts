import type { Construct } from "constructs";
import type { ExternalPulsarProps } from "./external-props";
import { checkedProps } from "./private/checked-props";
import { externalPulsarProps } from "./private/prop-schemas";
import { ClusterPart } from "./private/part";
import { EXTERNAL_PULSAR, isTagged } from "./private/tag";

/** Message queue outside the cluster: a Pulsar that you have already. */
export class ExternalPulsar extends ClusterPart {
  public static isExternalPulsar(x: unknown): x is ExternalPulsar {
    return isTagged(x, EXTERNAL_PULSAR);
  }

  public readonly props: ExternalPulsarProps;

  /** @param scope the MilvusCluster, or a construct below it */
  constructor(scope: Construct, id: string, props: ExternalPulsarProps) {
    super(scope, id, EXTERNAL_PULSAR);
    this.props = checkedProps(this, externalPulsarProps, props);
  }
}
