import type { Construct } from "constructs";
import type { MinioDeploymentProps, MinioDrivesProps } from "../lib/cluster/spec";
import type { Peer } from "./milvus-cluster";
import { checkedProps } from "./private/checked-props";
import { widePoolProps } from "./private/prop-schemas";
import { ClusterPart } from "./private/part";
import { isTagged, MINIO_WIDE_POOL } from "./private/tag";

export interface MinioWidePoolProps extends MinioDrivesProps, MinioDeploymentProps {
  /** Peers whose drives form the pool: at least two. Their number can't be changed later. */
  readonly peers: readonly Peer[];
}

/**
 * Object storage on the peers: one MinIO pool, erasure-coded over several of them, so that it survives the loss of a VM. To add capacity,
 * add another pool. If any pool loses its quorum, all reads and writes stop.
 */
export class MinioWidePool extends ClusterPart {
  public static isMinioWidePool(x: unknown): x is MinioWidePool {
    return isTagged(x, MINIO_WIDE_POOL);
  }

  public readonly peers: readonly Peer[];
  /** Everything but the peers. */
  public readonly settings: Omit<MinioWidePoolProps, "peers">;

  /** @param scope the MilvusCluster, or a construct below it */
  constructor(scope: Construct, id: string, props: MinioWidePoolProps) {
    super(scope, id, MINIO_WIDE_POOL);
    const { peers, ...settings } = checkedProps<MinioWidePoolProps>(this, widePoolProps, props);
    this.peers = peers;
    this.settings = settings;
  }
}
