/** A key of Milvus that operators often set. Its value is checked by the compiler and in the plan. */
export type CommonKey = BooleanKey | NumberKey | WordKey<string> | DurationKey;

interface Described {
  /** What the key does, in one line. */
  readonly meaning: string;
}

export interface BooleanKey extends Described {
  readonly type: "boolean";
}

export interface NumberKey extends Described {
  readonly type: "whole" | "number";
  /** In the plural; undefined for ratios and counts. */
  readonly unit: string | undefined;
  readonly min: number;
  readonly max: number | undefined;
}

export interface WordKey<W extends string> extends Described {
  readonly type: "word";
  readonly words: readonly W[];
}

/** A number with its unit, as Go writes durations: "200ms", "72h". */
export interface DurationKey extends Described {
  readonly type: "duration";
}

/** gRPC has signed 32-bit numbers for the size of a message. */
const GRPC_MAX = 2_147_483_647;

/**
 * Units, words and bounds are from milvus-io/milvus configs/milvus.yaml, 2.3 to 2.6. Not every version has every key: see `configKeys` of its
 * family. If -1 is the lowest value, it means "no limit".
 */
export const COMMON_KEYS = {
  "log.level": word("minimum log level", "debug", "info", "warn", "error", "panic", "fatal"),
  "log.format": word("log format", "text", "json"),

  "quotaAndLimits.enabled": bool("every quota and limit below"),
  "quotaAndLimits.flushRate.enabled": bool("limits on flushing"),
  "quotaAndLimits.flushRate.collection.max": number("flushes of one collection", "requests a second", -1),
  "quotaAndLimits.dml.enabled": bool("limits on writing"),
  "quotaAndLimits.dml.insertRate.max": number("inserted data", "MB a second", -1),
  "quotaAndLimits.dml.insertRate.collection.max": number("inserted data, one collection", "MB a second", -1),
  "quotaAndLimits.dml.deleteRate.max": number("deletions", "MB a second", -1),
  "quotaAndLimits.dql.enabled": bool("limits on reading"),
  "quotaAndLimits.dql.searchRate.max": number("searched vectors", "vectors a second", -1),
  "quotaAndLimits.dql.queryRate.max": number("queries", "requests a second", -1),
  "quotaAndLimits.limits.maxCollectionNum": whole("maximum collections", undefined, 1),
  "quotaAndLimits.limits.topK": whole("maximum results per search", undefined, 1),
  "quotaAndLimits.limits.maxOutputSize": whole("maximum response size", "bytes", 1),
  "quotaAndLimits.limitWriting.forceDeny": bool("rejects all writes"),
  "quotaAndLimits.limitWriting.memProtection.enabled": bool("throttles writes under memory pressure"),
  "quotaAndLimits.limitWriting.memProtection.dataNodeMemoryHighWaterLevel": ratio(
    "data node memory use that blocks writes",
  ),
  "quotaAndLimits.limitWriting.memProtection.queryNodeMemoryHighWaterLevel": ratio("query nodes: the same"),
  "quotaAndLimits.limitWriting.diskProtection.enabled": bool("enforces storage quotas"),
  "quotaAndLimits.limitWriting.diskProtection.diskQuota": number("object storage, whole cluster", "MB", -1),
  "quotaAndLimits.limitWriting.diskProtection.diskQuotaPerCollection": number("one collection", "MB", -1),
  "quotaAndLimits.limitReading.forceDeny": bool("rejects all reads"),

  "rootCoord.maxDatabaseNum": whole("maximum databases", undefined, 1),
  "rootCoord.dmlChannelNum": whole("shared log channels", undefined, 1),
  "proxy.maxShardNum": whole("maximum shards per collection", undefined, 1),
  "proxy.maxDimension": whole("maximum vector dimension", undefined, 1),
  "proxy.accessLog.enable": bool("access log"),
  "proxy.grpc.serverMaxRecvSize": whole("maximum gRPC request size", "bytes", 1, GRPC_MAX),
  "proxy.grpc.serverMaxSendSize": whole("maximum gRPC response size", "bytes", 1, GRPC_MAX),

  "queryCoord.autoBalance": bool("moves segments between query nodes automatically"),
  "queryCoord.balancer": word(
    "how segments are spread",
    "RoundRobinBalancer",
    "RowCountBasedBalancer",
    "ScoreBasedBalancer",
    "MultipleTargetBalancer",
    "ChannelLevelScoreBalancer",
  ),
  "queryCoord.overloadedMemoryThresholdPercentage": number(
    "memory use that stops segment assignment",
    "percent",
    1,
    100,
  ),
  "queryCoord.loadTimeoutSeconds": whole("load timeout", "seconds", 1),
  "queryCoord.clusterLevelLoadReplicaNumber": whole("default replica count; 0 means 1", undefined, 0),

  "queryNode.enableDisk": bool("loads indexes that live on disk (DiskANN)"),
  "queryNode.maxDiskUsagePercentage": number("disk usage limit for segments", "percent", 1, 100),
  "queryNode.mmap.vectorField": bool("memory-maps vectors from disk, to save memory"),
  "queryNode.mmap.vectorIndex": bool("memory-maps indexes of vectors"),
  "queryNode.mmap.scalarField": bool("memory-maps other fields"),
  "queryNode.mmap.scalarIndex": bool("memory-maps indexes of other fields"),
  "queryNode.mmap.growingMmapEnabled": bool("memory-maps growing segments"),
  "queryNode.scheduler.maxReadConcurrentRatio": number("concurrent reads per CPU", undefined, 0.01, 100),
  "queryNode.gracefulStopTimeout": whole(
    "to hand over after SIGTERM; use `drainTimeoutSeconds` instead",
    "seconds",
    1,
  ),

  "dataCoord.segment.maxSize": whole("maximum segment size", "MB", 1),
  "dataCoord.segment.diskSegmentMaxSize": whole("maximum segment size with a disk index", "MB", 1),
  "dataCoord.segment.sealProportion": ratio("fill ratio that seals a segment"),
  "dataCoord.compaction.enableAutoCompaction": bool("merges small segments automatically"),
  "dataCoord.compaction.maxParallelTaskNum": whole("concurrent compactions", undefined, -1),
  "dataCoord.gc.interval": whole("garbage collection interval", "seconds", 1),
  "dataCoord.gc.dropTolerance": whole("retention of dropped data", "seconds", 0),
  "dataNode.segment.insertBufSize": whole("insert buffer per segment", "bytes", 1),
  "dataNode.segment.syncPeriod": whole("maximum buffer sync interval", "seconds", 1),
  "dataNode.memory.forceSyncEnable": bool("writes buffers early when memory runs short"),
  "dataNode.memory.forceSyncWatermark": ratio("memory use that forces a sync"),
  "indexNode.scheduler.buildParallel": whole("concurrent index builds per node", undefined, 1),
  "common.buildIndexThreadPoolRatio": ratio("CPU share for index builds"),

  "common.entityExpiration": whole("entity TTL", "seconds", -1),
  "common.gracefulTime": whole("staleness limit for bounded consistency", "milliseconds", 0),

  "rocksmq.retentionTimeInMinutes": whole("retention of consumed messages", "minutes", -1),
  "rocksmq.retentionSizeInMB": whole("size limit for consumed messages", "MB", -1),
  "woodpecker.logstore.segmentSyncPolicy.maxInterval": duration("maximum log sync interval"),
  "woodpecker.logstore.retentionPolicy.ttl": duration("retention of consumed messages"),
  "woodpecker.logstore.fencePolicy.conditionWrite": word("conditional writes", "auto", "enable", "disable"),
  "streaming.walBalancer.expectedInitialStreamingNodeNum": whole("nodes to wait for at start", undefined, 0),
} satisfies Readonly<Record<string, CommonKey>>;

function bool(meaning: string): BooleanKey {
  return { type: "boolean", meaning };
}

function whole(meaning: string, unit: string | undefined, min: number, max?: number): NumberKey {
  return { type: "whole", meaning, unit, min, max };
}

function number(meaning: string, unit: string | undefined, min: number, max?: number): NumberKey {
  return { type: "number", meaning, unit, min, max };
}

function ratio(meaning: string): NumberKey {
  return number(meaning, undefined, 0.01, 1);
}

function word<W extends string>(meaning: string, ...words: W[]): WordKey<W> {
  return { type: "word", meaning, words };
}

function duration(meaning: string): DurationKey {
  return { type: "duration", meaning };
}
