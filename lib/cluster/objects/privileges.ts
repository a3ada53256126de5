import type { GrantProps } from "../spec";
import { lineNumber } from "../version";

type Grant = Required<GrantProps>;

/** Object type, first release series, privileges (`privilege_ext_obj` in milvus.proto). Milvus lists a grant of a group as "Global". */
const TABLE = [
  ["Collection", 203, "* Search Query Insert Upsert Delete Load Release Flush Compaction Import LoadBalance"],
  ["Collection", 203, "GetStatistics CreateIndex IndexDetail DropIndex GetLoadState GetLoadingProgress"],
  ["Collection", 204, "CreatePartition DropPartition ShowPartitions HasPartition GetFlushState"],
  ["Collection", 206, "AddCollectionField"],
  ["Global", 203, "All CreateCollection DropCollection DescribeCollection ShowCollections RenameCollection"],
  ["Global", 203, "CreateOwnership DropOwnership SelectOwnership ManageOwnership FlushAll"],
  ["Global", 203, "CreateDatabase DropDatabase ListDatabases TransferNode TransferReplica"],
  ["Global", 203, "CreateResourceGroup DropResourceGroup DescribeResourceGroup ListResourceGroups"],
  ["Global", 204, "CreateAlias DropAlias DescribeAlias ListAliases UpdateResourceGroups"],
  ["Global", 205, "AlterDatabase DescribeDatabase BackupRBAC RestoreRBAC"],
  ["Global", 205, "CreatePrivilegeGroup DropPrivilegeGroup ListPrivilegeGroups OperatePrivilegeGroup"],
  ["Global", 205, "CollectionReadOnly CollectionReadWrite CollectionAdmin"],
  [
    "Global",
    205,
    "DatabaseReadOnly DatabaseReadWrite DatabaseAdmin ClusterReadOnly ClusterReadWrite ClusterAdmin",
  ],
  ["User", 203, "UpdateUser SelectUser"],
] as const;

export const PRIVILEGES = new Map(
  TABLE.flatMap(([object, since, names]) =>
    names.split(" ").map((name) => [name, { object, since }] as const),
  ),
);

/** Milvus silently widens a grant of any other privilege to all collections. */
export function isPerCollection(privilege: string): boolean {
  return PRIVILEGES.get(privilege)?.object === "Collection" || privilege.startsWith("Collection");
}

/** What SDKs need to search and query, or also to write. They fetch the schema first, which Milvus only grants per database. */
export function clientGrants(on: Omit<Grant, "privileges">, mayWrite: boolean, version: string): Grant[] {
  const privileges = [
    ...["Search", "Query"],
    // Milvus 2.3 wants the privilege Load for this call.
    ...(lineNumber(version) >= 204 ? ["GetLoadState"] : []),
    ...(mayWrite ? ["Insert", "Upsert", "Delete"] : []),
  ];
  return [
    { ...on, privileges },
    { database: on.database, collection: "*", privileges: ["DescribeCollection"] },
  ];
}

/** One grant for each target, sorted. */
export function mergedGrants(grants: readonly Grant[]): (Grant & { privileges: string[] })[] {
  const merged = new Map<string, Grant & { privileges: string[] }>();
  for (const { database, collection, privileges } of grants) {
    const key = `${database}/${collection}`;
    const all = new Set([...(merged.get(key)?.privileges ?? []), ...privileges]);
    merged.set(key, { database, collection, privileges: [...all].sort() });
  }
  return [...merged.keys()].sort().map((key) => merged.get(key)!);
}
