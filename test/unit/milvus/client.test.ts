import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { MilvusClient } from "@zilliz/milvus2-sdk-node";
import { CHANNEL_OPTIONS } from "../../../lib/milvus/client";
import { eventually } from "../../support/eventually";

test("a new client doesn't inherit a connection that hangs in its handshake", async () => {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket.on("error", () => undefined)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const options = { address, maxRetries: 0, logLevel: "error", channelOptions: CHANNEL_OPTIONS };
  const clients = [new MilvusClient(options), new MilvusClient(options)];
  const attempts = Promise.allSettled(clients.map(({ connectPromise }) => connectPromise));
  try {
    await eventually("each has its own connection", 10_000, async () => sockets.length === 2, 20);
  } finally {
    server.close();
    for (const socket of sockets) socket.destroy();
    await attempts;
    await Promise.allSettled(clients.map((client) => client.closeConnection()));
  }
});
