/** A small HTTP server on a socket stands in for Docker. */
import { createServer, type Server } from "node:http";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { DockerAdapter } from "../../../lib/docker/adapter";
import type { Images } from "../../../lib/docker/interface";
import { temporaryDir } from "../daemon/support";

const dir = temporaryDir();
let engine: Server;
let images: Images;
/** The last line that Docker answers when it loads an image. */
let last: string;
const asked: string[] = [];

beforeEach(async () => {
  asked.length = 0;
  last = '{"stream":"Loaded image: example/x:1\\n"}\n';
  engine = createServer(async (request, response) => {
    const path = request.url!.split("?")[0]!;
    asked.push(`${request.method} ${path}`);
    if (path === "/images/example/x:1/json")
      return response.end('{"Id":"sha256:1","Size":77,"RepoTags":["example/x:1"]}');
    if (path === "/images/example/x:1/get") return response.end("an archive");
    if (path === "/info") return response.end(last);
    if (path === "/images/create") return response.end(last);
    if (path === "/images/load") {
      response.write('{"stream":"reading"}\n');
      asked.push(await text(request).catch(() => "half an archive"));
      return response.end(last);
    }
    return response.writeHead(404).end('{"message":"No such image"}');
  });
  const socket = join(dir.path(), "docker.sock");
  await new Promise<void>((resolve) => engine.listen(socket, resolve));
  images = new DockerAdapter({ socketPath: socket }).images;
});
afterEach(() => new Promise((resolve) => engine.close(resolve)));

const never = new AbortController().signal;

test("loading an image needs twice its size, or four times with containerd's image store", async () => {
  last = '{"DriverStatus":[["Backing Filesystem","extfs"]]}';
  expect(await images.bytesToLoad(10)).toBe(20);
  last = '{"DriverStatus":[["driver-type","io.containerd.snapshotter.v1"]]}';
  expect(await images.bytesToLoad(10)).toBe(40);
});

test("finds, saves and loads images", async () => {
  expect(await images.bytes("example/x:1")).toBe(77);
  expect(await images.bytes("example/y:1")).toBeUndefined();
  expect((await buffer(await images.save("example/x:1"))).toString()).toBe("an archive");
  await images.load(Readable.from(["an ", "archive"]), never);
  expect(asked.slice(-2)).toEqual(["POST /images/load", "an archive"]);
});

test("throws an error that comes in the middle of Docker's answer", async () => {
  last = '{"errorDetail":{"message":"no space left on device"},"error":"no space left on device"}\n';
  await expect(images.load(Readable.from(["x"]), never)).rejects.toThrow("no space left on device");
});

test("stops loading if the archive breaks off, or if it is cancelled", async () => {
  const broken = new Readable({ read: () => undefined });
  broken.push("half");
  setTimeout(() => broken.destroy(new Error("the peer is gone")), 50);
  await expect(images.load(broken, never)).rejects.toThrow();
  const stop = new AbortController();
  const endless = new Readable({ read: () => undefined });
  setTimeout(() => stop.abort(new Error("enough")), 50);
  await expect(images.load(endless, stop.signal)).rejects.toThrow();
});

describe("with the containerd image store", () => {
  test("an image that can't be unpacked fails the load, and is removed", async () => {
    last += '{"stream":"Error unpacking image example/x:1: no space left on device\\n"}\n';
    await expect(images.load(Readable.from(["x"]), never)).rejects.toThrow("no space left on device");
    expect(asked.at(-1)).toBe("DELETE /images/example/x:1");
  });

  test("unpacking counts as progress of a pull", async () => {
    const line = (current: number): string =>
      JSON.stringify({ id: "l1", status: "Extracting", progressDetail: { current, units: "s" } });
    last = [1, 2, 3].map(line).join("\n");
    const seen = new Set<string>();
    await images.pull("example/x:1", undefined, never, (text) => seen.add(text));
    expect(seen.size).toBe(3);
  });
});
