/** Commands whose result is needed on this machine, although only SSH reaches the cluster. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { DaemonClient } from "../api/client";
import type { ReadTokenReply } from "../api/observability";
import { type Host, quote } from "../host";
import { messageOf } from "../util/wait";
import { parseEndpoint } from "./arguments";
import { Cluster } from "./cluster";
import { note } from "./output";

const COMMAND_MS = 60_000;

/** The result of a command of milvus-onprem on a peer. */
export async function runOnPeer<T>(host: Host, ...args: string[]): Promise<T> {
  const command = ["milvus-onprem", ...args, "--output", "json"].map(quote).join(" ");
  const { code, stdout, stderr } = await host.run(command, { deadlineMs: COMMAND_MS, what: args.join(" ") });
  if (code !== 0) throw new Error(`${host.target}: ${stderr.trim() || `exit code ${code}`}`);
  return JSON.parse(stdout) as T;
}

/** The peer's daemon, through SSH and with a read-only token for an hour. */
export async function readOnlyCluster(host: Host): Promise<Cluster> {
  const {
    endpoints,
    caCertPem: caPem,
    token,
  } = await runOnPeer<ReadTokenReply>(host, "read-token", "--valid", "1h");
  const connect = () => host.forward("127.0.0.1", parseEndpoint(endpoints[0]!)!.port);
  const client = new DaemonClient({ caPem, servername: "127.0.0.1", token, connect });
  return new Cluster({ name: host.target, caPem, daemons: [{ client, connect }] });
}

/** Forwards a loopback port of this machine to one of the peer, like `ssh -L`. With 0, it chooses a free port. */
export async function openTunnel(
  host: Pick<Host, "forward">,
  { localPort, remotePort }: { readonly localPort: number; readonly remotePort: number },
): Promise<{ port: number; close(): void }> {
  const forward = () => host.forward("127.0.0.1", remotePort);
  (await forward()).destroy(); // fails now if sshd doesn't allow it
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => socket.destroy()).once("close", () => sockets.delete(socket));
    forward().then(
      (channel) => pipeline(socket, channel, socket, () => channel.destroy()),
      (error: unknown) => {
        note(messageOf(error));
        socket.destroy();
      },
    );
  });
  await once(server.listen(localPort, "127.0.0.1"), "listening");
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return { port: (server.address() as AddressInfo).port, close };
}
