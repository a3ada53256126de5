import type { Construct } from "constructs";
import type { ExternalKafkaProps } from "./external-props";
import { checkedProps } from "./private/checked-props";
import { externalKafkaProps } from "./private/prop-schemas";
import { ClusterPart } from "./private/part";
import { EXTERNAL_KAFKA, isTagged } from "./private/tag";

/** Message queue outside the cluster: a Kafka that you have already. */
export class ExternalKafka extends ClusterPart {
  public static isExternalKafka(x: unknown): x is ExternalKafka {
    return isTagged(x, EXTERNAL_KAFKA);
  }

  public readonly props: ExternalKafkaProps;

  /** @param scope the MilvusCluster, or a construct below it */
  constructor(scope: Construct, id: string, props: ExternalKafkaProps) {
    super(scope, id, EXTERNAL_KAFKA);
    this.props = checkedProps(this, externalKafkaProps, props);
  }
}
