import type { ConfigValue, Images, QueueSpec, RoleName } from "../spec";
import type { ConfigKeys } from "./keys";

/** What differs between lines of Milvus. Other code asks for these properties, not for version numbers. */
export interface Family {
  /** E.g. "2.3". */
  readonly line: string;
  /** Newest patch that this release knows. Later ones are accepted, too. */
  readonly newestPatch: number;
  /**
   * Oldest version of the previous line from which an upgrade is possible; undefined: any. A line that has this writes metadata that older lines
   * can't read, so it can't be downgraded.
   */
  readonly needs?: { readonly line: string; readonly patch: number };
  /** A known bug of patches before `fixedIn`, in clusters with that queue. */
  readonly fault?: { readonly fixedIn: number; readonly queue: QueueKind; readonly what: string };
  /** Oldest patch that can switch from Pulsar or Kafka to Milvus' own log; undefined: none. */
  readonly changesLogFrom?: number;
  /** Roles of mode `cluster`. Each has its own container. By default, a peer runs all of them. */
  readonly roles: readonly RoleSpec[];
  /** Order in which roles are upgraded to a newer patch. For an older patch, it is reversed. */
  readonly rollOrder: readonly RoleName[];
  /** The one process of mode `standalone`. */
  readonly standalone: ProcessSpec;
  /** Message queues that mode `cluster` can use, in the order of preference. */
  readonly queues: readonly QueueKind[];
  /** The same for mode `standalone`. */
  readonly standaloneQueues: readonly QueueKind[];
  /** Undefined: the user must choose a queue. */
  readonly defaultQueue: QueueKind | undefined;
  /** The same for mode `standalone`. */
  readonly defaultStandaloneQueue: QueueKind | undefined;
  /** File in /milvus/configs for our settings. `user.yaml` only replaces single settings of the image's milvus.yaml. */
  readonly configFile: "milvus.yaml" | "user.yaml";
  readonly images: Pick<Images, "etcd" | "minio" | "pulsar" | "nginx">;
  /** Whether the image runs as its own user instead of root. */
  readonly hasOwnUser: boolean;
  /** Whether the roles can speak TLS with each other. */
  readonly internalTls: boolean;
  /** Whether a replica that has lost its last query node gets one from another replica. */
  readonly sharesQueryNodes: boolean;
  /** Whether a proxy can be asked to move the work of one query node to others. */
  readonly managesQueryNodes: boolean;
  /** Whether a collection can have several vector fields, and one search can use all of them. */
  readonly hybridSearch: boolean;
  /** Settings that every cluster of this line gets. */
  readonly fixed: Readonly<Record<string, ConfigValue>>;
  /** Prefixes of the keys in etcd that Milvus reads and writes. */
  readonly etcdPrefixes: readonly string[];
  readonly configKeys: ConfigKeys;
  /** Patch that `configKeys` is from. Later ones may have more keys. */
  readonly configKeysPatch: number;
}

export type QueueKind = QueueSpec["kind"];

/** A process of Milvus, in its own container. */
export interface ProcessSpec {
  /** Name of the service and of its container, e.g. "querynode". */
  readonly name: string;
  /** Arguments after `milvus run`. */
  readonly args: readonly string[];
  /** Ports of the process, by section of milvus.yaml. */
  readonly listens: readonly RoleListener[];
  /** Sections of which only one process in the cluster is active. The others are on standby. */
  readonly activeStandby: readonly string[];
  /** The port for /healthz and /metrics is `ports.milvusMetricsBase` plus this. */
  readonly metricsIndex: number;
  /** Seconds between SIGTERM and SIGKILL. Undefined for a role that is drained: see ../drain.ts. */
  readonly stopGraceSeconds?: number;
}

export interface RoleSpec extends ProcessSpec {
  readonly role: RoleName;
}

export interface RoleListener {
  readonly section: string;
  /** A fixed port, or the client port of the spec. */
  readonly port: number | "milvus";
  /** @default "port" */
  readonly key?: string;
  /**
   * Environment variable that sets the port, if another role on the same peer already has the section's port in their common milvus.yaml.
   * It takes precedence over the file (pkg/config/env_source.go).
   */
  readonly variable?: string;
}
