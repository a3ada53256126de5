import { once } from "node:events";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import { HttpClient } from "../../../lib/util/http";

/** How a server behaves that hangs, or whose VM loses power. */
const SERVERS: [string, http.RequestListener][] = [
  ["says nothing", () => undefined],
  ["stops in the middle of its answer", (_, response) => void response.write("begun")],
];

test.each(SERVERS)("gives up at the deadline if the server %s", async (_what, listener) => {
  const server = http.createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  await expect(new HttpClient().get(url, 300)).rejects.toThrow("timed out after 300 ms");
  server.closeAllConnections();
  server.close();
});
