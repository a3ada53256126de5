/* oxlint-disable typescript/no-require-imports -- a spy needs the module itself */
import protoLoader = require("@grpc/proto-loader");
import { MilvusClient } from "@zilliz/milvus2-sdk-node";
import { readDefinitionsOnce } from "../../../lib/milvus/client";

test("reads the definition of Milvus' API only once for all clients", async () => {
  const read = jest.spyOn(protoLoader, "fromJSON");
  readDefinitionsOnce();
  await clientOf();
  await clientOf();
  expect(read).toHaveBeenCalledTimes(1);
});

/** Makes a client for an address where nobody listens. */
async function clientOf(): Promise<void> {
  const client = new MilvusClient({ address: "127.0.0.1:1", timeout: 1, maxRetries: 1, logLevel: "error" });
  await client.connectPromise.catch(() => undefined);
  await client.closeConnection();
}
