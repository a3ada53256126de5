import { compileSpec } from "../../../lib/cluster/compile";
import type { ClusterSpec, ClusterSpecInput } from "../../../lib/cluster/spec";
import { planChange } from "../../../lib/plan/change";

type Config = ClusterSpec["config"];

const peers = [11, 12, 13].map((i) => ({ name: `p${i}`, address: `198.18.0.${i}` }));
const storage = { pools: [{ peers: peers.map((p) => p.name), drivesPerPeer: 4 }] };
const spec = (config: Config, more: Partial<ClusterSpecInput> = {}): ClusterSpec =>
  compileSpec({
    name: "c",
    version: "v2.3.5",
    peers,
    storage,
    queue: { pulsarSingleton: { host: "p11" } },
    config,
    ...more,
  }).spec!;
const refusals = (from: ClusterSpec, to: ClusterSpec): string[] =>
  planChange(from, to).refusals.map((r) => r.path);

const PREFIX = "msgChannel.chanNamePrefix.cluster";

test.each<[Config, Config]>([
  [{}, { [PREFIX]: "shop" }],
  [{ [PREFIX]: "shop" }, {}],
  [{}, { "common.chanNamePrefix.cluster": "shop" }],
  [{}, { "msgChannel.chanNamePrefix.rootCoordDml": "dml" }],
  [{}, { "rootCoord.dmlChannelNum": 4 }],
  [{ "rootCoord.dmlChannelNum": 32 }, {}],
  [{}, { "common.defaultPartitionName": "main" }],
  [{}, { "common.preCreatedTopic.enabled": true }],
])("rejects the change from %j to %j", (from, to) => {
  expect(refusals(spec(from), spec(to))).toEqual([`config["${Object.keys({ ...from, ...to })[0]}"]`]);
});

test("rejects such a setting in secretConfig, too", () => {
  expect(refusals(spec({}), spec({}, { secretConfig: [PREFIX] }))).toEqual([`secretConfig["${PREFIX}"]`]);
});

test.each<[Config, Config]>([
  [{}, { [PREFIX]: "by-dev", "rootCoord.dmlChannelNum": 16 }],
  [{}, { "rootCoord.dmlChannelNum": 32 }],
  [{ "common.chanNamePrefix.cluster": "shop" }, { [PREFIX]: "shop" }],
  [{ [PREFIX]: "shop" }, { [PREFIX]: "shop", "log.level": "warn" }],
])("accepts the change from %j to %j", (from, to) => {
  expect(refusals(spec(from), spec(to))).toEqual([]);
});
