import type { Construct } from "constructs";
import type { MinioDeploymentProps, MinioDrivesProps } from "../lib/cluster/spec";
import type { Peer } from "./milvus-cluster";
import { checkedProps } from "./private/checked-props";
import { hostPoolsProps } from "./private/prop-schemas";
import { ClusterPart } from "./private/part";
import { isTagged, MINIO_HOST_POOLS } from "./private/tag";

export interface MinioHostPoolsProps extends MinioDrivesProps, MinioDeploymentProps {
  /** Peers that get a pool each. */
  readonly peers: readonly Peer[];

  /**
   * Allow these pools to be added to a cluster that could lose a peer until then. From then on the loss of one of these peers stops all
   * reads and writes, so the plan rejects it otherwise.
   * @default false
   */
  readonly acceptSingleHost?: boolean;
}

/**
 * Object storage on the peers: a MinIO pool on each. Simple to extend, but the loss of any peer stops all reads and writes; a
 * `MinioWidePool` survives it. Each peer needs at least two drives, or one if there is only one peer.
 */
export class MinioHostPools extends ClusterPart {
  public static isMinioHostPools(x: unknown): x is MinioHostPools {
    return isTagged(x, MINIO_HOST_POOLS);
  }

  public readonly peers: readonly Peer[];
  /** Everything but the peers. */
  public readonly settings: Omit<MinioHostPoolsProps, "peers">;

  /** @param scope the MilvusCluster, or a construct below it */
  constructor(scope: Construct, id: string, props: MinioHostPoolsProps) {
    super(scope, id, MINIO_HOST_POOLS);
    const { peers, ...settings } = checkedProps<MinioHostPoolsProps>(this, hostPoolsProps, props);
    this.peers = peers;
    this.settings = settings;
  }
}
