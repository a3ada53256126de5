/** Daemons copy images from each other over real TLS. Docker and the registries are fakes in memory. */
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { fetchImage } from "../../../lib/daemon/forming/images";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { imagePeers, type ImagePeer } from "../../unit/daemon/images-support";
import { temporaryDir } from "../../unit/daemon/support";

// TLS handshakes of three daemons take long on a busy machine.
jest.setTimeout(120_000);

const dir = temporaryDir();
let spec: ClusterSpec;
let peers: ImagePeer[];
let image: string;
beforeEach(async () => {
  ({ spec, peers } = await imagePeers(dir.path()));
  image = spec.images.milvus;
});
afterEach(() => Promise.all(peers.map((peer) => peer.close())));

const get = (peer: ImagePeer, reference = image): Promise<void> =>
  fetchImage(peer.context(), reference, (at) => void peer.told.push(at));
const pulls = (): string[] => peers.flatMap((peer) => peer.pulls);
const have = (peer: ImagePeer, text: string): void => void peer.images.here.set(image, Buffer.from(text));

test("copies an image from a peer that has it, without asking a registry", async () => {
  have(peers[1]!, "x".repeat(1_000_000));
  await get(peers[0]!);
  expect(peers[0]!.images.here.get(image)?.length).toBe(1_000_000);
  expect(pulls()).toEqual([]);
  expect(peers[0]!.told.at(-1)).toBe("copied");
});

test("one peer pulls an image that none of them has, and the others copy it", async () => {
  for (const peer of peers)
    peer.pull = async (onProgress) => {
      for (const part of [1, 2, 3]) {
        onProgress(`${part} of 3 MiB`);
        await sleep(500);
      }
    };
  await Promise.all(peers.map((peer) => get(peer)));
  expect(pulls()).toEqual([image]);
  expect(peers.map((peer) => peer.images.here.get(image)?.toString())).toEqual(
    Array(3).fill(`${image} of the registry`),
  );
  const waited = peers.flatMap(({ told }) => told).find((at) => /peer-\d: [123] of 3 MiB/.test(at));
  expect(waited).toBeDefined();
});

test("different peers pull different images", async () => {
  const { milvus, etcd, minio, nginx } = spec.images;
  const all = [milvus, etcd, minio, nginx];
  await Promise.all(peers.flatMap((peer) => all.map((reference) => get(peer, reference))));
  expect(pulls().sort()).toEqual([...all].sort());
  expect(peers.filter((peer) => peer.pulls.length === all.length)).toEqual([]);
});

describe("a registry in the peers' own network", () => {
  const near = "localhost:1/milvusdb/milvus:v2.3.5";

  test("is used by all peers at once", async () => {
    for (const peer of peers) peer.pull = () => sleep(300);
    await Promise.all(peers.map((peer) => get(peer, near)));
    expect(pulls()).toEqual([near, near, near]);
  });

  test("is asked first, and other peers only if it no longer has the image", async () => {
    peers[1]!.images.here.set(near, Buffer.from("x"));
    await get(peers[0]!, near);
    expect(pulls()).toEqual([near]);
    peers[2]!.pull = () => Promise.reject(new Error("manifest unknown"));
    await get(peers[2]!, near);
    expect(peers[2]!.told.slice(-1)).toEqual(["copied"]);
  });
});

test("another peer pulls the image if the first one fails", async () => {
  for (const { limits } of peers) limits.beginMs = 5_000;
  for (const peer of peers)
    peer.pull = async () => {
      if (pulls().length === 1) throw new Error("unauthorized: not from here");
    };
  const ended = await Promise.allSettled(peers.map((peer) => get(peer)));
  expect(ended.filter(({ status }) => status === "rejected")).toHaveLength(1);
  expect(pulls()).toHaveLength(2);
});

test("copies the image from the next peer if the first one fails halfway", async () => {
  have(peers[1]!, "x".repeat(100_000));
  have(peers[2]!, "y".repeat(100_000));
  peers[1]!.images.sent = (content) =>
    Readable.from(
      (async function* () {
        yield content.subarray(0, 50_000);
        await sleep(100);
        throw new Error("the disk is gone");
      })(),
    );
  await get(peers[0]!);
  expect(peers[0]!.images.here.get(image)?.subarray(0, 3).toString()).toBe("yyy");
  expect(pulls()).toEqual([]);
});

test("doesn't wait for peers that are down", async () => {
  await Promise.all([peers[1]!.close(), peers[2]!.close()]);
  await get(peers[0]!);
  expect(pulls()).toEqual([image]);
});

test("pulls the image itself if the peer that it waits for hangs", async () => {
  const first = peers.find((peer) => peer.name === turnOf())!;
  first.offer.coming(image, "12 of 40 MiB");
  const other = peers.find((peer) => peer !== first)!;
  other.limits.stallTimeoutMs = 3_000;
  await get(other);
  expect(other.pulls).toEqual([image]);
});

/** The peer whose turn it is to pull the image. The others wait for it. */
function turnOf(): string {
  const start = [...image].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % spec.peers.length;
  return spec.peers[start]!.name;
}

test("pulls the image if there's no room to copy it, and says why", async () => {
  have(peers[1]!, "x".repeat(1_000));
  peers[0]!.images.free = 1_500;
  peers[0]!.limits.beginMs = 100;
  await get(peers[0]!);
  expect(peers[0]!.pulls).toEqual([image]);
  expect(peers[0]!.told.join("\n")).toMatch(
    /not enough disk space to copy .* from peer-2: 2\.0 KiB are needed/,
  );
});

test("pulls an image with a digest only from its registry", async () => {
  const pinned = `milvusdb/milvus@sha256:${"0".repeat(64)}`;
  peers[1]!.images.here.set(pinned, Buffer.from("x"));
  await get(peers[0]!, pinned);
  expect(peers[0]!.pulls).toEqual([pinned]);
});

test("sends images to two peers at a time, and the next one waits", async () => {
  const { images, offer } = peers[0]!;
  have(peers[0]!, "x");
  images.sent = () => new Readable({ read: () => undefined });
  const { signal } = new AbortController();
  const open = [await offer.open(image, signal), await offer.open(image, signal)];
  expect(await offer.look(image)).toMatchObject({ state: "busy" });
  const gone = offer.open(image, AbortSignal.abort(new Error("the client has gone")));
  const third = offer.open(image, signal);
  open[0]!.on("error", () => undefined).destroy();
  await expect(gone).rejects.toThrow("the client has gone");
  open.push(await third);
  for (const stream of open) stream.on("error", () => undefined).destroy();
  await sleep(50);
  expect(await offer.look(image)).toEqual({ state: "here", bytes: 1 });
});
