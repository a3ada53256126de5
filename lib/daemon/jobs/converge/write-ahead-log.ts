import { hostPort } from "../../../cluster/host";
import { roleOf } from "../../../cluster/roles";
import { MILVUS_SESSIONS, activeCoordinators } from "../../../milvus/sessions";
import { channelsOnWoodpecker } from "../../../milvus/wal-checkpoints";
import { fewOf } from "../../../plan/text";
import { waitFor } from "../steps";
import { beginChange, type ChangeContext, type ChangeExecutor } from "./context";

/** Source: milvus-io/milvus, adminGuide/switch_milvus_cluster_mq_type-operator.md and internal/coordinator/wal_callbacks.go. */
const ROUTE = "/management/wal/alter";
const TARGET = "woodpecker";
/** Prefix of settings that Milvus has recorded in etcd. */
const MILVUS_CONFIG = "by-dev/config/";
const CALL_MS = 60_000;
/** Milvus first writes everything from the old log to the object store. */
const SWITCH_MS = 600_000;

export const switchToWoodpecker: ChangeExecutor = {
  isDone: async (ctx) => (await whyNotSwitched(ctx)) === undefined,
  run: async (ctx) => {
    await beginChange(ctx);
    ctx.safePoint();
    if ((await currentLog(ctx)) !== TARGET) await requestSwitch(ctx);
    const o = { deadlineMs: SWITCH_MS, everyMs: 1_000 };
    await waitFor(ctx, "the switch to Woodpecker", () => whyNotSwitched(ctx), o);
  },
};

async function requestSwitch(ctx: ChangeContext): Promise<void> {
  // The switch is irreversible, so it doesn't begin unless its end can be observed.
  if ((await channelsOnWoodpecker(ctx.adapters.store)).size === 0)
    throw new Error(
      "the switch to Woodpecker was not requested, because etcd has no checkpoint of any channel: check the streaming nodes' logs, and apply again",
    );
  const url = `${await coordinatorUrl(ctx)}${ROUTE}`;
  const { status, body } = await ctx.adapters.http.send({
    method: "POST",
    url,
    timeoutMs: CALL_MS,
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ target_wal_name: TARGET }),
  });
  const response = `${status} ${body.trim().slice(0, 300)}`;
  if (status !== 200)
    throw new Error(
      `Milvus has rejected the switch to Woodpecker (${url}: ${response}); fix that, and apply again`,
    );
  ctx.log(`Milvus has accepted the switch: ${response}`);
}

/** Milvus records the new log as soon as the channels have received the request, before any of them has switched. */
async function whyNotSwitched(ctx: ChangeContext): Promise<string | undefined> {
  const log = await currentLog(ctx);
  if (log !== TARGET) return `Milvus still uses ${log ?? "the old log"}`;
  const channels = await channelsOnWoodpecker(ctx.adapters.store);
  if (channels.size === 0) return "etcd has no checkpoint of any channel";
  const behind = [...channels].flatMap(([name, hasSwitched]) => (hasSwitched ? [] : [name]));
  if (behind.length === 0) return undefined;
  return `${behind.length} of ${channels.size} channels still use the old log (${fewOf(behind)}): see the logs of the streaming nodes`;
}

/** As Milvus has recorded it in etcd, which overrides its configuration file. */
async function currentLog({ adapters }: ChangeContext): Promise<string | undefined> {
  const found = Object.entries(await adapters.store.list(MILVUS_CONFIG));
  // Milvus writes and reads its keys in more than one form.
  const plain = (key: string): string => key.slice(MILVUS_CONFIG.length).replace(/[._/]/g, "").toLowerCase();
  return found.find(([key]) => plain(key) === "mqtype")?.[1];
}

async function coordinatorUrl({ adapters, params: { from } }: ChangeContext): Promise<string> {
  const sessions = await adapters.store.list(MILVUS_SESSIONS);
  const active = from.peers.find(({ address }) => activeCoordinators(sessions, address).length > 0);
  if (!active) throw new Error("no Milvus coordinator is active");
  const port = from.ports.milvusMetricsBase + roleOf(from, "coord")!.metricsIndex;
  return `http://${hostPort(active.address, port)}`;
}
