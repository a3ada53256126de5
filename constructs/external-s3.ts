import type { Construct } from "constructs";
import type { ExternalS3Props } from "./external-props";
import { checkedProps } from "./private/checked-props";
import { externalS3Props } from "./private/prop-schemas";
import { ClusterPart } from "./private/part";
import { EXTERNAL_S3, isTagged } from "./private/tag";

/** Object storage outside the cluster: an S3 that you have already. */
export class ExternalS3 extends ClusterPart {
  public static isExternalS3(x: unknown): x is ExternalS3 {
    return isTagged(x, EXTERNAL_S3);
  }

  public readonly props: ExternalS3Props;

  /** @param scope the MilvusCluster, or a construct below it */
  constructor(scope: Construct, id: string, props: ExternalS3Props) {
    super(scope, id, EXTERNAL_S3);
    this.props = checkedProps(this, externalS3Props, props);
  }
}
