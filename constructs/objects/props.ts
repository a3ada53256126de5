import type { CollectionSettings, DatabaseSettings, RoleSettings } from "../../lib/cluster/spec";

/** A `MilvusCluster` of any stack, or these values of one that another program deploys. */
export interface ClusterReference {
  /** Name of the cluster. */
  readonly clusterName: string;
  /** Its Milvus version, such as "v2.6.27". Not a token. */
  readonly milvusVersion: string;
  /** Its sensitive output `access`. */
  readonly access: string;
}

/** A `Database`, or one that the program doesn't declare, such as "default". */
export interface DatabaseReference {
  /** The cluster that it is in. */
  readonly cluster: ClusterReference;
  /** Its name in Milvus. */
  readonly name: string;
}

export interface ObjectOptions {
  /**
   * Its name in Milvus.
   * @default - the construct's id
   */
  readonly name?: string;
  /**
   * Import the existing object through this peer: `ops@10.0.0.11?private_key_file=FILE&token_file=FILE`.
   * @default - it is created
   */
  readonly importFrom?: string;
}

export interface InCluster {
  /** The cluster that it is in. */
  readonly cluster: ClusterReference;
}

export interface Protected {
  /**
   * Reject a plan that drops or replaces it, or that shortens a TTL.
   * @default true
   */
  readonly deletionProtection?: boolean;
}

export interface DatabaseOptions extends ObjectOptions, Protected, DatabaseSettings {}
export interface DatabaseProps extends DatabaseOptions, InCluster {}

export interface CollectionOptions extends ObjectOptions, Protected, CollectionSettings {
  /**
   * Rename the collection that the program has declared under this name, and keep its rows.
   * @default - none
   */
  readonly formerName?: string;
}

export interface CollectionProps extends CollectionOptions {
  /** The database that it is in. */
  readonly database: DatabaseReference;
}

export interface RoleOptions extends ObjectOptions, RoleSettings {}
export interface RoleProps extends RoleOptions, InCluster {}
