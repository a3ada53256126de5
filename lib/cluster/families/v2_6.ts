import type { Family, RoleListener, RoleSpec } from "./family";
import { COMMON_IMAGES } from "./images";
import { CONFIG_KEYS_V2_6 } from "./keys_v2_6";
import { COMMON_NODES, ETCD_ROOT, OUTSIDE_MILVUS } from "./shared";

/**
 * One coordinator instead of four. Data nodes also build indexes, and streaming nodes own the log.
 *
 * Ports are Milvus' defaults (configs/milvus.yaml). The coordinator serves all four services on rootCoord's port, which is 22125 since
 * v2.6.8; older patches get that port, too.
 */
const ROLES: readonly RoleSpec[] = [
  {
    role: "coord",
    name: "coord",
    args: ["mixcoord"],
    listens: [{ section: "rootCoord", port: 22125 }],
    // The default since v2.6.8. Older patches need the setting (internal/coordinator/mix_coord.go, milvus-io/milvus@681822d1d7).
    activeStandby: ["mixCoord"],
    metricsIndex: 0,
    // Milvus kills a coordinator that has not ended after 5 s (rootCoord.gracefulStopTimeout).
    stopGraceSeconds: 5,
  },
  ...COMMON_NODES,
  {
    role: "streaming",
    name: "streamingnode",
    args: ["streamingnode"],
    listens: [
      { section: "streamingNode", port: 22222 },
      // For its built-in query node (cmd/milvus/util.go), which would otherwise take any free port, because the peer's query node has 21123.
      { section: "queryNode", port: 22223, variable: "QUERYNODE_PORT" },
    ],
    activeStandby: [],
    metricsIndex: 4,
  },
];

export const FAMILY_V2_6: Family = {
  line: "2.6",
  newestPatch: 27,
  // Older patches lack milvus-io/milvus#45313.
  needs: { line: "2.5", patch: 22 },
  // milvus-io/milvus#50201 and later fixes of the 2.6 branch.
  fault: {
    fixedIn: 18,
    queue: "woodpecker",
    what: "writes can stop when a VM with a streaming node is lost",
  },
  // milvus-io/milvus#51552
  changesLogFrom: 21,
  roles: ROLES,
  // Source: zilliztech/milvus-operator pkg/controllers/dependency_graph.go.
  rollOrder: ["coord", "streaming", "query", "data", "proxy"],
  standalone: {
    name: "standalone",
    args: ["standalone"],
    // It has only one query node, so the second port isn't needed.
    listens: ROLES.flatMap((role): readonly RoleListener[] => role.listens).filter(
      ({ variable }) => variable === undefined,
    ),
    activeStandby: [],
    metricsIndex: 0,
    // There is no other query node that could take over segments, and the log is always safe in the object store.
    stopGraceSeconds: 30,
  },
  queues: ["woodpecker", ...OUTSIDE_MILVUS],
  standaloneQueues: ["woodpecker", "rocksmq", ...OUTSIDE_MILVUS],
  defaultQueue: "woodpecker",
  defaultStandaloneQueue: "woodpecker",
  configFile: "user.yaml",
  images: COMMON_IMAGES,
  hasOwnUser: false,
  internalTls: true,
  sharesQueryNodes: true,
  managesQueryNodes: true,
  hybridSearch: true,
  // Clusters with another queue get it, too, so that they can switch to Woodpecker later. Mode cluster refuses the other type, a local
  // disk, since v2.6.19.
  fixed: { "woodpecker.storage.type": "minio" },
  // Woodpecker's keys are not in etcd.rootPath (zilliztech/woodpecker@fdf34b2 meta/constant.go).
  etcdPrefixes: [ETCD_ROOT, "woodpecker/"],
  configKeys: CONFIG_KEYS_V2_6,
  configKeysPatch: 22,
};
