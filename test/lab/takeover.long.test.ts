/**
 * A user upgrades a cluster of release 0.1.0 while clients read and write. The program doesn't change: `npm install` installs today's
 * package, and then the user runs `cdktf diff` and `cdktf deploy`. The tests build on each other in order.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { buildDaemonImage, Lab, publish } from "../../lab";
import type { LabMilvus } from "../../lab/images/catalogue";
import { connectTcp } from "../../lib/api/peers";
import defaults from "../../lib/cluster/families/images.json";
import { dataCentre, type DataCentre } from "../../tools/data-centre";
import { ROOT } from "../../tools/exec";
import { restarted, startedAt } from "../support/changes";
import { addToInventory, ENDING, Example } from "../support/example";
import { eventually } from "../support/eventually";
import { onPeer, statusOf } from "../support/peers";
import { Probe } from "../support/probe";
import { FIRST_RELEASE, hasCommit, release } from "../support/release";

jest.setTimeout(40 * 60_000); // the first time, the release is installed and built

const NAME = "takeover";
const QUERY_NODE_PORT = 21123;
/** Limit for a change that restarts everything. Pulsar alone may take 90 s on a busy machine. */
const LONGEST_GAP_MS = 150_000;

const isThere = hasCommit(FIRST_RELEASE);
if (!isThere)
  process.stdout.write(
    `skipped: release 0.1.0 (commit ${FIRST_RELEASE.slice(0, 7)}) is not in the history of this checkout; "git fetch --unshallow" gets it\n`,
  );

interface Earlier {
  readonly example: string;
  readonly milvus: LabMilvus;
  /** Steps that are only there because today's release renders other files. */
  readonly steps: readonly RegExp[];
}

const EARLIER: Earlier[] = [
  {
    example: "three-peers",
    milvus: "2.3.5",
    // Pulsar's settings, and no coordinator on the same peer.
    steps: [/^restart pulsar on peer-2/, /^stop coord on peer-2/],
  },
  // The lab's stand-in.
  { example: "woodpecker", milvus: "2.6.22", steps: [/^restart streamingnode on /] },
];

(isThere ? describe : describe.skip).each(EARLIER)("release 0.1.0 with Milvus $milvus", (earlier) => {
  let centre: DataCentre;
  let example: Example;
  let clients: Probe;
  /** The inventory with today's images. */
  let images: Record<string, string>;

  beforeAll(async () => {
    await Lab.remove(NAME); // from an interrupted run
    const released = await release(FIRST_RELEASE);
    centre = await dataCentre({ name: NAME, milvus: [earlier.milvus], earlier: true });
    ({ images } = JSON.parse(readFileSync(centre.inventory, "utf8")) as { images: typeof images });
    const daemon = await buildDaemonImage(join(released, "dist/milvus-onprem"), "milvus-onprem:0.1.0");
    await publish(daemon, daemon);
    addToInventory(centre, {
      ...ENDING,
      vms: centre.lab.vms, // the examples of that release expect user and key for each VM
      images: { ...images, daemon: `${centre.lab.registry}/${daemon}` },
    });
    example = Example.copy(earlier.example, NAME, centre.env, released);
    example.edit(/"v2\.\d+\.\d+"/, `"v${earlier.milvus}"`);
    example.install(released);
    expect((await example.deploy()).output).toContain("Apply complete!");
    const endpoints = centre.lab.vms.map((vm) => `${vm.address}:19537`);
    const login = { username: "root", password: await example.output("rootPassword") };
    clients = await Probe.start({ endpoints, ...login, collection: "kept", replicas: 1 });
    await clients.settled(20, 120_000);
  });

  afterAll(async () => {
    await (await Lab.attach(NAME)).down();
  });

  test("has the images of its release", async () => {
    const running = await onPeer(centre.lab, 1, "docker ps --format '{{.Image}}'");
    for (const image of ["etcd:v3.5.21", "minio:RELEASE.2025-09-07T16-13-09Z", "milvus-onprem:0.1.0"])
      expect(running).toContain(image);
  });

  test("is taken over by today's package, under load: etcd first, then the object store", async () => {
    const before = await startedAt(centre.lab, [1, 2, 3]);
    example.install(ROOT);
    addToInventory(centre, { images });
    const steps = await example.shownSteps();
    expect(steps.filter((title) => /^restart (etcd|minio) /.test(title))).toEqual([
      expect.stringMatching(
        `^restart etcd on .*, its leader last \\(image: .*etcd:v3.5.21 → .*${defaults.etcd.tag}`,
      ),
      expect.stringMatching(`^restart minio on .*, all at once \\(image: .*minio/minio:.* → .*/silo:`),
    ]);
    for (const step of earlier.steps) expect(steps).toContainEqual(expect.stringMatching(step));
    await applied();
    const shown = steps.flatMap((title) => /^(?:re)?start (\S+) on /.exec(title)?.[1] ?? []).sort();
    expect(restarted(before, await startedAt(centre.lab, [1, 2, 3]))).toEqual([...new Set(shown)]);
    expect(await onPeer(centre.lab, 1, "docker exec milvus-minio silo --version")).toContain("RELEASE.2026-");
    expect(await onPeer(centre.lab, 1, "docker inspect -f '{{.Config.Image}}' milvus-onprem")).toBe(
      images.daemon,
    );
  });

  test("is then the same as a new cluster, and has lost nothing", async () => {
    expect(await clients.stop()).toEqual([]);
    const { code, output } = await example.plan();
    expect(output).toContain("No changes.");
    expect(output).toContain("milvus-onprem internal-ports closed");
    expect(code).toBe(0);
    const { health, peers } = await statusOf(centre.lab, centre.lab.vm(1));
    expect(health).toBe("ok");
    // Those of release 0.1.0 were valid for ten years.
    for (const { certificatesEnd } of peers)
      expect(Date.parse(certificatesEnd!) - Date.now()).toBeLessThan(91 * 86_400_000);
  });

  test("has daemons that only accept signed records, and older records are still valid", async () => {
    const state = "/var/lib/milvus-onprem/daemon/state.json";
    await eventually("every peer remembers since when", 60_000, async () => {
      const all = await Promise.all([1, 2, 3].map((n) => onPeer(centre.lab, n, `cat ${state}`)));
      return all.every((text) => text.includes("signedSince"));
    });
    const { health } = await statusOf(centre.lab, centre.lab.vm(1));
    expect(health).toBe("ok");
    const log = await onPeer(centre.lab, 1, "docker logs milvus-onprem 2>&1");
    expect(log).not.toContain("RECORD_FORGED_ALERT");
  });

  test("keeps its internal ports open, until the line from the plan's warning closes them", async () => {
    const line = 'security: { internalPorts: "closed" }';
    const connect = async (): Promise<unknown> =>
      (await connectTcp(centre.lab.vm(3).address, QUERY_NODE_PORT)).destroy();
    await connect();
    example.edit("...settings", `...settings, ${line}`);
    expect((await example.deploy()).output).toContain("Apply complete!");
    await expect(connect()).rejects.toThrow("ECONNREFUSED");
  });

  async function applied(): Promise<void> {
    clients.forget();
    expect((await example.deploy()).output).toContain("Apply complete!");
    await clients.settled(20, 240_000);
    console.log(`clients of a cluster of release 0.1.0: ${clients.noticed()}`);
    for (const kind of ["read", "write"] as const)
      expect(clients.longestGapMs(kind)).toBeLessThan(LONGEST_GAP_MS);
  }
});
