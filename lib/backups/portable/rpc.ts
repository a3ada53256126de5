import { InterceptingCall, type Interceptor } from "@grpc/grpc-js";
import { getRetryInterceptor, type MilvusClient } from "@zilliz/milvus2-sdk-node";
import { methodOf } from "./protocol";

/**
 * These skip the SDK's retry interceptor. It would repeat an insert that may have succeeded, and it converts every message to JSON for its
 * debug log, which takes more time and memory than the rest of a backup (@zilliz/milvus2-sdk-node 2.6.17, utils/Grpc.ts).
 */
const ROW_METHODS = ["Query", "Insert", "Upsert"];

/** One gRPC call over the SDK's connections. */
export async function rpc(
  client: MilvusClient,
  method: string,
  request: object,
  timeoutMs: number,
): Promise<object> {
  // Calls about a database itself must also work if it doesn't exist.
  const database = /Database|Privilege/.test(method) ? undefined : (request as { db_name?: string }).db_name;
  const interceptors = [headers(client, database)];
  if (!ROW_METHODS.includes(method))
    interceptors.push(getRetryInterceptor({ maxRetries: 3, retryDelay: 30, clientId: "" }));
  const stub = await client.channelPool.acquire();
  try {
    return await new Promise((resolve, reject) => {
      const options = { deadline: new Date(Date.now() + timeoutMs), interceptors };
      stub.makeUnaryRequest(...methodOf(method), request, options, (error, reply) =>
        error ? reject(error) : resolve(reply!),
      );
    });
  } finally {
    void client.channelPool.release(stub);
  }
}

/** Milvus checks a user's privileges in the database of the header, not in that of the request. */
function headers(client: MilvusClient, database: string | undefined): Interceptor {
  return (options, nextCall) =>
    new InterceptingCall(nextCall(options), {
      start(metadata, listener, next) {
        for (const [key, value] of client["metadata"]) metadata.set(key, value);
        if (database) metadata.set("dbname", database);
        next(metadata, listener);
      },
    });
}
