import { access } from "node:fs/promises";
import { DaemonClient } from "../api/client";
import { connectTcp } from "../api/peers";
import { ownMember } from "../cluster/own-member";
import { IDENTITY_FILE } from "../cluster/paths";
import { readConfig } from "../daemon/config";
import { parseEndpoint } from "./arguments";
import { Cluster, type Daemon } from "./cluster";
import { type Context, type Contexts, contextsFile, readContexts, saveContext } from "./contexts/store";
import { UsageError } from "./exit";

/** Milliseconds to wait for one peer: the next one may be up. */
const CONNECT_MS = 2_000;

/** Environment variable that names the context if no option does. */
export const CONTEXT_VARIABLE = "MILVUS_ONPREM_CONTEXT";

/**
 * The cluster that a command is about: the context that an option or the environment names; on a peer, the peer's own cluster;
 * else the current context.
 */
export async function connectCluster(o: { context?: string }): Promise<Cluster> {
  const named = o.context ?? (process.env[CONTEXT_VARIABLE] || undefined);
  if (named === undefined && (await isPeer())) return localCluster();
  const known = await readContexts();
  const name = named ?? known.current;
  if (name === undefined) throw noCluster(known);
  const context = ownMember(known.contexts, name);
  if (!context) throw new UsageError(`there is no context ${name}: ${listOf(known)}`);
  return contextCluster(name, context);
}

/** If the context's token is refused and was being rotated, the new token is used. */
export function contextCluster(name: string, context: Context): Cluster {
  return new Cluster({
    name: `context ${name}`,
    context: name,
    caPem: context.caCertPem,
    daemons: daemonsOf(context),
    otherwise: () => withNextToken(name),
  });
}

async function withNextToken(name: string): Promise<readonly Daemon[] | undefined> {
  const known = ownMember((await readContexts()).contexts, name);
  if (known?.nextToken === undefined) return undefined;
  const { nextToken: token, ...rest } = known;
  const context = { ...rest, token };
  const daemons = daemonsOf(context);
  const accepted = await Promise.any(daemons.map(({ client }) => client.leader())).catch(() => undefined);
  if (!accepted) return undefined;
  await saveContext(name, context);
  return daemons;
}

export function daemonsOf({
  endpoints,
  caCertPem,
  token,
}: Pick<Context, "endpoints" | "caCertPem" | "token">): Daemon[] {
  return endpoints.map((endpoint) => {
    const parsed = parseEndpoint(endpoint);
    if (!parsed) throw new Error(`${contextsFile()}: ${endpoint} is not host:port; add the context again`);
    const { host, port } = parsed;
    const connect = () => connectTcp(host, port, CONNECT_MS);
    const client = new DaemonClient({
      caPem: caCertPem,
      servername: host,
      token,
      connect,
      connectTo: (leader, its) => connectTcp(leader, its, CONNECT_MS),
    });
    return { client, connect };
  });
}

/** True even if the file can't be read: reading it later gives the error. */
async function isPeer(): Promise<boolean> {
  return access(IDENTITY_FILE).then(
    () => true,
    (error: NodeJS.ErrnoException) => error.code !== "ENOENT",
  );
}

/** It is unclear which cluster the user means. */
export class NoCluster extends UsageError {}

function noCluster(known: Contexts): NoCluster {
  return new NoCluster(
    `there is no cluster to query: this host is not a peer (there is no ${IDENTITY_FILE}), and ${listOf(known)}. ` +
      "Name one with --context, go through a peer with --ssh user@host, or add one: milvus-onprem context add --help",
  );
}

function listOf({ contexts }: Contexts): string {
  const names = Object.keys(contexts);
  return names.length === 0 ? "no context is known here" : `the contexts here are ${names.join(", ")}`;
}

/** The cluster of this peer. Uses the peer's certificate, whose key only root can read. */
export async function localCluster(configDir?: string): Promise<Cluster> {
  const { identity, tls } = await readConfig(configDir);
  const connect = () => connectTcp("127.0.0.1", identity.daemonPort);
  const client = new DaemonClient({
    caPem: tls.ca,
    cert: tls.cert,
    key: tls.key,
    servername: identity.name,
    connect,
    connectTo: connectTcp,
  });
  const { name: peer, dataRoot } = identity;
  return new Cluster({ name: "this peer", peer, caPem: tls.ca, dataRoot, daemons: [{ client, connect }] });
}
