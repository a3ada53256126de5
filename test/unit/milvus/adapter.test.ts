import * as http2 from "node:http2";
import * as net from "node:net";
import type { AddressInfo } from "node:net";
import { MilvusAdapter } from "../../../lib/milvus/adapter";
import { onFakeClock } from "../../support/fake-time";

/** A server on this machine's loopback interface, and how many connections it has. */
class Listener {
  connections = 0;
  opened = 0;
  private readonly sockets = new Set<net.Socket>();

  constructor(private readonly server: net.Server) {
    server.on("connection", (socket: net.Socket) => {
      this.connections += 1;
      this.opened += 1;
      this.sockets.add(socket);
      socket.on("close", () => (this.connections -= 1));
    });
  }
  async address(): Promise<string> {
    await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }
  close(): void {
    for (const socket of this.sockets) socket.destroy();
    this.server.close();
  }
}

/** A gRPC server without any methods: the SDK takes it for an old Milvus. */
function emptyServer(): http2.Http2Server {
  const headers = { ":status": 200, "content-type": "application/grpc", "grpc-status": "12" };
  return http2.createServer().on("stream", (stream) => stream.respond(headers, { endStream: true }));
}

let listener: Listener;
afterEach(() => listener.close());

test("closing a session closes its connection, and opens no other", async () => {
  listener = new Listener(emptyServer());
  const session = await new MilvusAdapter().session(await listener.address(), "pw");
  expect(listener.connections).toBe(1);
  await session.close();
  await new Promise((resolve) => setTimeout(resolve, 500));
  expect([listener.connections, listener.opened]).toEqual([0, 1]);
});

test("gives up connecting at the deadline if the server never answers", async () => {
  listener = new Listener(net.createServer());
  const address = await listener.address();
  const { result: opening, ms } = await onFakeClock(() =>
    new MilvusAdapter().session(address, "pw", { callMs: 300 }),
  );
  await expect(opening).rejects.toThrow();
  expect(ms).toBeLessThan(5_000);
});
