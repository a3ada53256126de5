/** A cluster of release 0.2.0 with a virtual IP is upgraded to today's package while clients read and write. The tests build on each other. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { buildDaemonImage, Lab, publish } from "../../lab";
import { tryConnect } from "../../lib/daemon/supervisor/network/connect";
import { dataCentre } from "../../tools/data-centre";
import { ROOT } from "../../tools/exec";
import { DELETE_TABLES } from "../support/accidents";
import { AddressWatch } from "../support/address-watch";
import { restarted, startedAt } from "../support/changes";
import { eventually } from "../support/eventually";
import { addToInventory, Example } from "../support/example";
import { onPeer, statusOf } from "../support/peers";
import { Probe } from "../support/probe";
import { hasCommit, release, SECOND_RELEASE } from "../support/release";
import { virtualIpOf } from "../support/shared-cluster";

jest.setTimeout(30 * 60_000); // the first time, the release is installed and built

const NAME = "upgrade";
/** A daemon of 0.2.0 releases the virtual IP when it stops, so clients wait until the first new one has started. */
const LONGEST_GAP_MS = 20_000;

const isThere = hasCommit(SECOND_RELEASE);
if (!isThere)
  process.stdout.write(
    'skipped: release 0.2.0 is not in the history of this checkout; "git fetch --unshallow" gets it\n',
  );

(isThere ? describe : describe.skip)("release 0.2.0", () => {
  let lab: Lab;
  let example: Example;
  let clients: Probe;
  let upgrade: () => void;
  const forwards = async (): Promise<boolean> => {
    const tables = await Promise.all([1, 2, 3].map((n) => onPeer(lab, n, "nft list tables")));
    return tables.join().includes("milvus_onprem_virtual_ip");
  };

  beforeAll(async () => {
    await Lab.remove(NAME); // from an interrupted run
    const released = await release(SECOND_RELEASE);
    const centre = await dataCentre({ name: NAME, milvus: ["2.3.5"] });
    ({ lab } = centre);
    const { images } = JSON.parse(readFileSync(centre.inventory, "utf8")) as { images: object };
    const daemon = await buildDaemonImage(join(released, "dist/milvus-onprem"), "milvus-onprem:0.2.0");
    await publish(daemon, daemon);
    addToInventory(centre, { images: { ...images, daemon: `${lab.registry}/${daemon}` } });
    example = Example.copy("three-peers", NAME, centre.env, released);
    example.edit("SmokeTest,", "VirtualIp,");
    example.edit(
      'new SmokeTest(cluster, "smoke")',
      `new VirtualIp(cluster, "vip", { address: "${virtualIpOf(lab)}/24" })`,
    );
    example.install(released);
    expect((await example.deploy()).output).toContain("Apply complete!");
    const endpoints = [...lab.vms.map(({ address }) => address), virtualIpOf(lab)].map(
      (host) => `${host}:19537`,
    );
    const login = { username: "root", password: await example.output("rootPassword") };
    clients = await Probe.start({ endpoints, ...login, collection: "kept", replicas: 1, pauseMs: 250 });
    await clients.settled(20, 120_000);
    upgrade = () => {
      example.install(ROOT);
      addToInventory(centre, { images });
    };
  });

  afterAll(() => Lab.remove(NAME));

  test("gets new daemons, and nothing else restarts", async () => {
    const before = await startedAt(lab, [1, 2, 3]);
    upgrade();
    await applied();
    expect(restarted(before, await startedAt(lab, [1, 2, 3]))).toEqual([]);
    const { health, virtualIp } = await statusOf(lab, lab.vm(1));
    expect([health, virtualIp?.reachable, (await example.plan()).code]).toEqual(["ok", true, 0]);
  });

  test("still forwards its virtual IP, also after a reload of the hosts' firewalls", async () => {
    await Promise.all([1, 2, 3].map((n) => onPeer(lab, n, DELETE_TABLES)));
    const accepts = async (): Promise<boolean> => (await tryConnect(virtualIpOf(lab), 19537)) === "accepted";
    await eventually("it accepts connections", 10_000, accepts, 200);
    expect(await forwards()).toBe(true);
  });

  test("listens on it once the program closes the internal ports, and has lost nothing", async () => {
    const before = await startedAt(lab, [1, 2, 3]);
    example.edit("...settings", '...settings, security: { internalPorts: "closed" }');
    await applied();
    expect([restarted(before, await startedAt(lab, [1, 2, 3])), await forwards()]).toEqual([
      ["nginx"],
      false,
    ]);
    expect(await clients.stop()).toEqual([]);
  });

  async function applied(): Promise<void> {
    await clients.settled(10, 120_000);
    clients.forget();
    const watch = await AddressWatch.start(virtualIpOf(lab), lab.vms);
    const began = Date.now();
    expect((await example.deploy()).output).toContain("Apply complete!");
    await clients.settled(20, 120_000);
    const { longestVacancyMs, holders } = await watch.stop();
    console.log(`the virtual IP was on [${holders.join("], [")}], and unassigned for ${longestVacancyMs} ms`);
    console.log(`${clients.noticed()}\n${clients.commonErrors(began)}`);
    expect(Math.max(clients.longestGapMs("read"), clients.longestGapMs("write"))).toBeLessThan(
      LONGEST_GAP_MS,
    );
  }
});
