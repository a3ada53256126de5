import { ownMember } from "../cluster/own-member";
import type { ClusterSpec, ConfigValue, Problem } from "../cluster/spec";
import { changes, refusal } from "./refusal";

/** A Milvus setting that existing data depends on. */
interface Fixed {
  /** The first one that is set counts. The others are names of Milvus 2.3. */
  readonly keys: readonly string[];
  /** Milvus' default (milvus-io/milvus v2.3.22 configs/milvus.yaml). */
  readonly fallback: ConfigValue;
  readonly reason: string;
  readonly mayGrow?: boolean;
}

const CHANNELS = "existing collections keep the names of their channels, and could no longer be read";

const channel = (name: string, fallback: string): Fixed => ({
  keys: [`msgChannel.chanNamePrefix.${name}`, `common.chanNamePrefix.${name}`],
  fallback,
  reason: CHANNELS,
});

const FIXED: readonly Fixed[] = [
  channel("cluster", "by-dev"),
  channel("rootCoordDml", "rootcoord-dml"),
  { keys: ["common.preCreatedTopic.enabled"], fallback: false, reason: CHANNELS },
  { keys: ["common.preCreatedTopic.names"], fallback: "", reason: CHANNELS },
  {
    keys: ["rootCoord.dmlChannelNum"],
    fallback: 16,
    reason: "existing collections may use the channels that would be removed, so the number can only grow",
    mayGrow: true,
  },
  {
    keys: ["common.defaultPartitionName"],
    fallback: "_default",
    reason:
      "existing collections have no partition of the new name, so inserts without a partition would fail",
  },
];

/** Changes of `config` that would make existing data unreadable. Setting a default explicitly is no change. */
export function fixedSettingRefusals(from: ClusterSpec, to: ClusterSpec): Problem[] {
  return FIXED.flatMap((fixed) => {
    const [before, after] = [settingIn(from, fixed), settingIn(to, fixed)];
    const [was, is] = [before?.value ?? fixed.fallback, after?.value ?? fixed.fallback];
    if (String(was) === String(is) || (fixed.mayGrow && Number(is) > Number(was))) return [];
    const { path } = (after ?? before)!;
    return [refusal(path, changes(path, was, is), fixed.reason)];
  });
}

/** The spec has no values of `secretConfig`, so moving a key there counts as a change. */
function settingIn(spec: ClusterSpec, { keys }: Fixed): { path: string; value: ConfigValue } | undefined {
  return keys.flatMap((key) => {
    if (spec.secretConfig?.includes(key)) return [{ path: `secretConfig["${key}"]`, value: "(sensitive)" }];
    const value = ownMember(spec.config, key);
    return value === undefined ? [] : [{ path: `config["${key}"]`, value }];
  })[0];
}
