/* oxlint-disable typescript/no-require-imports -- only the module itself can be changed, not a copy of its exports */
import { Channel, type ChannelCredentials, type ChannelOptions, type connectivityState } from "@grpc/grpc-js";
import protoLoader = require("@grpc/proto-loader");
import { type ClientConfig, ErrorCode, MilvusClient, type ResStatus } from "@zilliz/milvus2-sdk-node";
import protobuf = require("protobufjs");
import { CA_CERT, MILVUS_INTERNAL_NAME, PEER_CERT, PEER_KEY } from "../cluster/paths";
import { messageOf } from "../util/wait";
import { withoutStackTraces } from "./errors";

/** A proxy may accept connections before it is ready. */
const CONNECT_MS = 5_000;
/** gRPC status. */
const UNAUTHENTICATED = 16;

export interface ClientLimits {
  /** A larger response fails with RESOURCE_EXHAUSTED before it is buffered. @default - unlimited */
  readonly maxResponseBytes?: number;
}

/** A client of this cluster's Milvus that is connected, by default as root. The caller closes it. */
export function openMilvus(
  address: string,
  password: string,
  {
    connectMs = CONNECT_MS,
    username = "root",
    ...limits
  }: ClientLimits & { readonly connectMs?: number; readonly username?: string } = {},
): Promise<MilvusClient> {
  const tls = address.startsWith("https://") ? TLS : undefined;
  return connectMilvus({ address, username, password, timeout: connectMs, tls }, limits);
}

/** A connected client of any Milvus. The caller closes it. */
export async function connectMilvus(
  config: ClientConfig,
  { maxResponseBytes = -1 }: ClientLimits = {},
): Promise<MilvusClient> {
  const client = new MilvusClient({
    timeout: CONNECT_MS,
    logLevel: "error",
    channelOptions: { ...CHANNEL_OPTIONS, "grpc.max_receive_message_length": maxResponseBytes },
    ...config,
  });
  try {
    await client.connectPromise;
    return client;
  } catch (error) {
    await closeMilvus(client);
    throw error;
  }
}

export async function closeMilvus(client: MilvusClient): Promise<void> {
  await client.closeConnection().catch(() => undefined);
}

/** With the peer's certificate, which the proxy asks for in mutual mode. The proxies of all peers have the same name. */
const TLS = {
  rootCertPath: CA_CERT,
  certChainPath: PEER_CERT,
  privateKeyPath: PEER_KEY,
  serverName: MILVUS_INTERNAL_NAME,
};

/** Throws if Milvus reports an error. commonpb.Status has two codes, and `error_code` is deprecated (2.3 to 3.0): both must be zero. */
export function check(status: ResStatus): void {
  if (status.error_code === ErrorCode.SUCCESS && !status.code) return;
  throw new Error(withoutStackTraces(status.reason ?? "") || `error ${status.code || status.error_code}`);
}

/** Whether Milvus has refused a password. */
export function isRefusal(error: unknown): boolean {
  return (
    (error as { code?: number } | undefined)?.code === UNAUTHENTICATED ||
    /auth check failure|unauthenticated/i.test(messageOf(error))
  );
}

/**
 * A connection that stays closed. The SDK closes one and then asks for its state in a way that connects it again, so each session would
 * leave a connection open for as long as the daemon runs (@zilliz/milvus2-sdk-node 2.6.17, GrpcClient.ts, createChannelPool).
 */
class ClosableChannel extends Channel {
  private closed = false;

  override close(): void {
    this.closed = true;
    super.close();
  }

  override getConnectivityState(tryToConnect: boolean): connectivityState {
    return super.getConnectivityState(tryToConnect && !this.closed);
  }
}

/** For the SDK's clients. */
export const CHANNEL_OPTIONS: ChannelOptions = {
  // By default, clients share a connection. If its server vanishes during the handshake, which has no timeout, new clients hang too.
  "grpc.use_local_subchannel_pool": 1,
  channelFactoryOverride: (address: string, credentials: ChannelCredentials, options: ChannelOptions) =>
    new ClosableChannel(address, credentials, options),
};

/**
 * The SDK reads the definition of Milvus' API again for every client (@zilliz/milvus2-sdk-node 2.6.17, BaseClient.ts and Grpc.ts). That
 * blocks the daemon for 0.1 to 0.4 s after each failed probe, when it creates a new client: just when Milvus needs its help.
 */
export function readDefinitionsOnce(): void {
  Object.assign(protoLoader, { fromJSON: once(protoLoader.fromJSON) });
  Object.assign(protobuf.Root, { fromJSON: once(protobuf.Root.fromJSON) });
}

/** Remembers the result for each definition; the SDK always gives the same options with it. */
function once<Definition extends object, Options, Result>(
  read: (definition: Definition, options?: Options) => Result,
): typeof read {
  const results = new WeakMap<Definition, Result>();
  return (definition, options) => {
    const result = results.get(definition) ?? read(definition, options);
    results.set(definition, result);
    return result;
  };
}

readDefinitionsOnce();
