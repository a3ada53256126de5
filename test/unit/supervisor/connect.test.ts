import * as net from "node:net";
import { tryConnect } from "../../../lib/daemon/supervisor/network/connect";

let server: net.Server;
let port: number;

beforeEach(async () => {
  server = net.createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ({ port } = server.address() as net.AddressInfo);
});
afterEach(() => void server.close());

test("open ports and closed ports both respond", async () => {
  expect(await tryConnect("127.0.0.1", port)).toBe("accepted");
  await new Promise((resolve) => server.close(resolve));
  expect(await tryConnect("127.0.0.1", port)).toBe("refused");
});

test("an answer that came in time counts, even if this process was busy", async () => {
  const asked = tryConnect("127.0.0.1", port, 50);
  const until = Date.now() + 200;
  while (Date.now() < until);
  expect(await asked).toBe("accepted");
});
