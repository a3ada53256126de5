import { z } from "zod";
import { drainTimeouts } from "../../cluster/drain";
import { slice } from "../../cluster/go-json";
import { hostPort, ownFirst, peerOf } from "../../cluster/host";
import { peersWith, roleOf } from "../../cluster/roles";
import type { ClusterSpec } from "../../cluster/spec";
import { familyOf } from "../../cluster/version";
import { messageOf, until } from "../../util/wait";
import type { TaskContext } from "./task";

/**
 * The proxies' API to move what a query node serves. It is on the port of their health check, without authentication. Source:
 * internal/http/router.go and internal/proxy/management.go (milvus-io/milvus, lines 2.5 and 2.6).
 */
const API = "/management/querycoord";
const QUERY_NODE = "querynode";
const CALL_MS = 10_000;

const nodeList = z.object({
  nodeInfos: slice(z.object({ ID: z.number(), address: z.string(), state: z.string() })),
});
const distribution = z.object({ channel_names: slice(z.unknown()), sealed_segmentIDs: slice(z.unknown()) });

type Context = Pick<TaskContext, "config" | "signal"> & {
  readonly adapters: Pick<TaskContext["adapters"], "http">;
};
type Call = (path: string, form?: Record<string, string>) => Promise<string>;

interface QueryNode {
  readonly id: string;
  readonly call: Call;
}

interface Handover {
  /** How it went, for the job's log. */
  readonly text: string;
  /** Puts the node back into service, if it doesn't stop after all. */
  readonly resume?: () => Promise<unknown>;
}

/**
 * Stops services of this peer. If its query node is one of them, other nodes first take over what it serves, where Milvus has an API for
 * that. Returns how that went. A failed handover doesn't prevent the stop: the node then hands over while it stops.
 */
export async function stopAfterHandover(
  ctx: Context,
  spec: ClusterSpec,
  services: readonly string[],
  stop: () => Promise<unknown>,
): Promise<string | undefined> {
  const canMove = familyOf(spec.version).managesQueryNodes && peersWith(spec, "query").length > 1;
  const handover = services.includes(QUERY_NODE) && canMove ? await handOver(ctx, spec) : undefined;
  try {
    await stop();
  } catch (error) {
    await handover?.resume?.().catch(() => undefined);
    throw error;
  }
  return handover?.text;
}

async function handOver(ctx: Context, spec: ClusterSpec): Promise<Handover> {
  let resume: Handover["resume"];
  try {
    const node = await ownNode(ctx, spec);
    resume = () => node.call("/node/resume", { node_id: node.id });
    await node.call("/node/suspend", { node_id: node.id });
    const everything = { source_node_id: node.id, copy_mode: "false" };
    await node.call("/transfer/segment", everything);
    await node.call("/transfer/channel", everything);
    const what = `the handover of ${QUERY_NODE} ${node.id}`;
    const deadlineMs = drainTimeouts(spec).drainSeconds * 1_000;
    await until(() => remaining(node), { what, deadlineMs, everyMs: 1_000, signal: ctx.signal });
    return { text: "other query nodes took over first", resume };
  } catch (error) {
    ctx.signal.throwIfAborted();
    return { text: `the handover failed, so it hands over while it stops: ${messageOf(error)}`, resume };
  }
}

async function remaining({ id, call }: QueryNode): Promise<string | undefined> {
  const found = distribution.parse(JSON.parse(await call(`/distribution/get?node_id=${id}`)));
  const [channels, segments] = [found.channel_names.length, found.sealed_segmentIDs.length];
  return channels + segments === 0 ? undefined : `${channels} channels and ${segments} segments are left`;
}

/** This peer's query node, which proxies know by the address that it registered. */
async function ownNode(ctx: Context, spec: ClusterSpec): Promise<QueryNode> {
  const { listens } = roleOf(spec, QUERY_NODE)!;
  const own = hostPort(peerOf(spec, ctx.config.identity.name).address, Number(listens[0]!.port));
  const { call, nodes } = await firstProxy(ctx, spec);
  const found = nodeList.parse(JSON.parse(nodes)).nodeInfos.find(({ address }) => address === own);
  if (!found) throw new Error(`Milvus knows no ${QUERY_NODE} at ${own}`);
  return { id: String(found.ID), call };
}

/** This peer's own proxy, or another one if that doesn't answer. */
async function firstProxy(ctx: Context, spec: ClusterSpec): Promise<{ call: Call; nodes: string }> {
  const proxies = ownFirst(peersWith(spec, "proxy"), ctx.config.identity.name);
  const port = spec.ports.milvusMetricsBase + roleOf(spec, "proxy")!.metricsIndex;
  let problem: unknown = new Error("no peer has a proxy");
  for (const { address } of proxies) {
    const call = callsTo(ctx, `http://${hostPort(address, port)}${API}`);
    try {
      return { call, nodes: await call("/node/list") };
    } catch (error) {
      problem = error;
    }
  }
  throw problem;
}

function callsTo({ adapters }: Context, api: string): Call {
  return async (path, form) => {
    const { status, body } = await adapters.http.send({
      method: form ? "POST" : "GET",
      url: api + path,
      timeoutMs: CALL_MS,
      headers: form && { "content-type": "application/x-www-form-urlencoded" },
      body: form && new URLSearchParams(form).toString(),
    });
    if (status === 200) return body;
    throw new Error(`${new URL(api).host} returned ${status} to ${API}${path}: ${body.slice(0, 200)}`);
  };
}
