import { once } from "node:events";
import type { AddressInfo, Socket } from "node:net";
import { Duplex } from "node:stream";
import { createServer } from "node:tls";
import { connectTcp } from "../../../lib/api/peers";
import { Transport } from "../../../lib/api/transport";
import { createCa, issuePeerCert } from "../../../lib/pki";

/** Like an SSH channel, it has no file descriptor. */
function channel(socket: Socket): Duplex {
  const stream: Duplex = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, done) => void socket.write(chunk, done),
    destroy: (error, done) => void socket.end(() => done(error)),
  });
  socket.on("data", (chunk) => stream.push(chunk)).on("close", () => stream.destroy());
  return stream;
}

describe.each(["TLSv1.2", "TLSv1.3"] as const)("with %s", (maxVersion) => {
  test.each([
    ["a socket", (socket: Socket): Duplex => socket],
    ["a channel", channel],
  ])("only a verified server gets the token over %s", async (_, wrap) => {
    const [ca, other] = await Promise.all([createCa("vectors"), createCa("other")]);
    const { certPem: cert, keyPem: key } = await issuePeerCert(ca, { name: "peer-1", address: "127.0.0.1" });
    let received = "";
    const server = createServer({ cert, key, maxVersion }, (socket) => {
      socket
        .on("error", () => undefined)
        .on("data", (data) => {
          received += String(data);
          socket.end("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok");
        });
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const connect = () => connectTcp("127.0.0.1", (server.address() as AddressInfo).port).then(wrap);
    const get = (caPem: string, servername: string, token: string) =>
      new Transport({ caPem, servername, token, connect }).text({ method: "GET", path: "/" }, 20_000);
    await expect(get(other.certPem, "peer-1", "other-ca")).rejects.toThrow(/certificate/);
    await expect(get(ca.certPem, "peer-2", "other-name")).rejects.toThrow(/certificate/);
    expect(await get(ca.certPem, "peer-1", "verified")).toBe("ok");
    await once(server.close(), "close");
    expect(received.match(/Bearer \S+/g)).toEqual(["Bearer verified"]);
  });
});
