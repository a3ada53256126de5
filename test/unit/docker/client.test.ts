import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type RequestListener, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { dockerClient, isLost, socketLost } from "../../../lib/docker/client";
import { containerLogs } from "../../../lib/docker/logs";
import { Redactor } from "../../../lib/util/redact";

let dir: string;
let socket: string;
const servers: Server[] = [];

beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), "docker-"));
  socket = join(dir, "docker.sock");
});

afterEach(async () => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    server.close();
  }
  await rm(dir, { recursive: true, force: true });
});

async function engine(answer: RequestListener): Promise<void> {
  const server = createServer(answer);
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(socket, resolve));
}

test("gives up a call at its deadline, and names the call in the error", async () => {
  await engine(() => undefined);
  const docker = dockerClient(socket, 200);
  await expect(docker.listContainers()).rejects.toThrow(
    "Docker's response to GET /containers/json: timed out after 0 s",
  );
  await expect(docker.getContainer("c1").start()).rejects.toThrow(
    "Docker's response to POST /containers/c1/start",
  );
  await expect(docker.getContainer("c1").logs({ follow: true, stdout: true })).rejects.toThrow(
    "/containers/c1/logs",
  );
});

test("repeats read requests until Docker is back, but not commands", async () => {
  const docker = dockerClient(socket, 5_000);
  const list = docker.listContainers();
  await expect(docker.getContainer("c1").restart()).rejects.toThrow("ENOENT");
  await engine((_, response) => response.end("[]"));
  await expect(list).resolves.toEqual([]);
});

test("a stream that has begun has no deadline", async () => {
  await engine((_, response) => {
    response.write("{}\n");
    setTimeout(() => response.end("{}\n"), 400);
  });
  const stream = await dockerClient(socket, 200).getEvents();
  const chunks: string[] = [];
  for await (const chunk of stream) chunks.push(String(chunk));
  expect(chunks.join("")).toBe("{}\n{}\n");
});

const mounted = (root: string): string =>
  `1052 1040 0:23 /etc /etc/milvus-onprem rw - ext4 /dev/sda1 rw\n1056 1040 0:25 ${root} /run/docker.sock rw,nosuid - tmpfs tmpfs rw`;

test("a socket is lost once its file is deleted", () => {
  expect(isLost(mounted("/docker.sock"))).toBe(false);
  expect(isLost(mounted("/docker.sock//deleted"))).toBe(true);
  expect(isLost("")).toBe(false);
});

test("the daemon exits only if the socket stays lost", async () => {
  const checks = ["//deleted", "//deleted", "", "//deleted", "//deleted", "//deleted"];
  await expect(socketLost(async () => mounted(`/docker.sock${checks.shift()!}`), 1)).resolves.toMatch(
    /new socket/,
  );
  expect(checks).toEqual([]);
});

describe("a container's log", () => {
  const frame = (text: Buffer): Buffer => Buffer.concat([Buffer.of(1, 0, 0, 0, 0, 0, 0, text.length), text]);
  const read = async (): Promise<string> => {
    const o = { tail: "all", follow: false, signal: new AbortController().signal } as const;
    return text(new Redactor().stream(await containerLogs(dockerClient(socket, 5_000), "c1", o)));
  };

  test("keeps a character that is split between two frames", async () => {
    const line = Buffer.from("é\n");
    await engine((_, response) => {
      response.write(frame(line.subarray(0, 1)));
      setTimeout(() => response.end(frame(line.subarray(1))), 50);
    });
    expect(await read()).toBe("é\n");
  });

  test("fails if Docker cuts it off", async () => {
    await engine((_, response) => {
      response.write(frame(Buffer.from("first\n")));
      setTimeout(() => response.destroy(), 50);
    });
    await expect(read()).rejects.toThrow("Docker closed the log stream of c1");
  });
});
