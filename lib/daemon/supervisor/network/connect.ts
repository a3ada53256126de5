import * as net from "node:net";

/** Hosts of one site respond within milliseconds. Linux retransmits a lost SYN after a second, so packet loss shows as a timeout. */
const TIMEOUT_MS = 450;

export type Connection = "accepted" | "refused" | "failed";

/** Opens and closes a TCP connection. The response comes from the host's kernel, so a busy host doesn't look dead. */
export function tryConnect(host: string, port: number, timeoutMs = TIMEOUT_MS): Promise<Connection> {
  return new Promise((resolve) => {
    const socket = net.connect({ host, port });
    const end = (result: Connection): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(result);
    };
    // If this process is the busy one, the response may have arrived but not been read yet. It is read before `setImmediate` runs.
    const timer = setTimeout(() => setImmediate(() => end("failed")), timeoutMs);
    socket.once("connect", () => end("accepted"));
    socket.once("error", ({ code }: NodeJS.ErrnoException) =>
      end(code === "ECONNREFUSED" || code === "ECONNRESET" ? "refused" : "failed"),
    );
  });
}
