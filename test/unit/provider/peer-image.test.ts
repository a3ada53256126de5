/** Images of new peers: VMs over real SSH with a stand-in for Docker, and daemons that speak TLS. */
import { once } from "node:events";
import { renameSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { log } from "../../../lib/provider/log";
import { bringImage } from "../../../lib/provider/resources/peer/image";
import type { PeerModel } from "../../../lib/provider/resources/peer/schema";
import { TOKEN } from "../daemon/api-support";
import { imagePeers } from "../daemon/images-support";
import { fakeDocker, type FakeDocker } from "../host/fake-docker";
import { localHost, type LocalHost } from "../host/support";

const IMAGE = "example/daemon:1";
const NEAR = "localhost:1/example/daemon:1";
let vms: { local: LocalHost; docker: FakeDocker }[];
let daemons: Awaited<ReturnType<typeof imagePeers>>;
let cluster = 0;
beforeEach(async () => {
  jest.spyOn(log, "info").mockReturnValue();
  cluster++;
  vms = await Promise.all(
    [1, 2].map(async () => {
      const local = await localHost();
      return { local, docker: fakeDocker(local) };
    }),
  );
  daemons = await imagePeers(vms[0]!.local.dir);
});
afterEach(async () => {
  await Promise.all(daemons.peers.map((peer) => peer.close()));
  await Promise.all(vms.map(({ local }) => local.stop()));
});

const bring = (vm: number, change: Partial<PeerModel> = {}): ReturnType<typeof bringImage> => {
  const { spec, caPem } = daemons;
  const peer = {
    name: `peer-${vm + 1}`,
    cluster_id: `c${cluster}`,
    daemon_image: IMAGE,
    image_archive: null,
    registry_auth: null,
    proxy: null,
    ca_cert_pem: caPem,
    token: TOKEN,
    daemon_port: spec.ports.daemon,
    reachability: [`${spec.peers[0]!.address}:${spec.ports.daemon}`, `${spec.peers[0]!.address}:2380`],
    ...change,
  } as unknown as PeerModel;
  return bringImage(peer, vms[vm]!.local.host);
};
const changes = (): string[][] => vms.map(({ docker }) => docker.changes());

/** Starts both peers at once, and waits until one has succeeded or failed. Either of them can be the first. */
async function race() {
  const both = [bring(0), bring(1)];
  const first = await Promise.race(both.map((peer, vm) => Promise.allSettled([peer]).then(() => vm)));
  return { first, second: 1 - first, both };
}

test("one of two new peers pulls the image, and the other one copies it from there", async () => {
  const { first, second, both } = await race();
  const { image, release } = await both[first]!;
  expect(image.how).toBe("pulled");
  expect(changes()).toEqual(Object.assign([[], []], { [first]: ["pull"] }));
  daemons.peers[0]!.images.here.set(IMAGE, Buffer.from("x"));
  release();
  expect((await both[second]!).image.how).toBe("copied");
  expect(changes()).toEqual(Object.assign([[], []], { [second]: ["load"] }));
  expect((await bring(second)).image.how).toBe("present");
});

test("a peer copies from the first one, even if that is no neighbour", async () => {
  const { peers, ports } = daemons.spec;
  const reachability = [`${peers[1]!.address}:2380,${ports.daemon}`];
  const { release } = await bring(0, { address: peers[0]!.address, reachability });
  daemons.peers[0]!.images.here.set(IMAGE, Buffer.from("x"));
  release();
  expect((await bring(1, { reachability })).image.how).toBe("copied");
});

test("if the first peer fails, the other one pulls the image itself", async () => {
  // Only the first pull on either VM fails.
  const marker = join(vms[0]!.local.dir, "has-failed");
  for (const { local } of vms) {
    renameSync(join(local.dir, "bin/docker"), join(local.dir, "bin/working-docker"));
    local.program(
      "docker",
      `case " $* " in *" pull "*) ! mkdir ${marker} || exit 1 ;; esac; exec working-docker "$@"`,
    );
  }
  const results = await Promise.allSettled([bring(0), bring(1)]);
  const outcomes = results.map((r) => (r.status === "fulfilled" ? r.value.image.how : String(r.reason)));
  expect(outcomes.sort()).toEqual([expect.stringContaining(`cannot pull image ${IMAGE}`), "pulled"]);
});

test("no peer waits if the registry is in its own network, or if no daemon can be reached", async () => {
  for (const change of [{ daemon_image: NEAR }, { reachability: null }, { reachability: ["127.0.0.1:1"] }]) {
    const both = await Promise.all([bring(0, change), bring(1, change)]);
    expect(both.map(({ image }) => image.how)).not.toContain("copied");
  }
});

test("pulls from a nearby registry first, and copies from a peer if that registry is down", async () => {
  const registry = createServer().listen(0, "127.0.0.1");
  await once(registry, "listening");
  const near = `localhost:${(registry.address() as AddressInfo).port}/example/daemon:1`;
  for (const image of [near, NEAR]) daemons.peers[0]!.images.here.set(image, Buffer.from("x"));
  await bring(0, { daemon_image: near });
  await bring(1, { daemon_image: NEAR });
  expect(changes()).toEqual([["pull"], expect.arrayContaining(["load"])]);
  registry.close();
});
