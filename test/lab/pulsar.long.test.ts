/** An edit of the program moves Pulsar to another VM, with its data. The tests build on each other in order. */
import { Lab } from "../../lab";
import { dataCentre, type DataCentre } from "../../tools/data-centre";
import { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { onPeer, rootPassword, statusOf } from "../support/peers";
import { Probe } from "../support/probe";
import { expectDoneAsShown, restarted, startedAt } from "../support/changes";

jest.setTimeout(20 * 60_000);

let centre: DataCentre;
let deployment: Deployment;

beforeAll(async () => {
  await Lab.remove("pulsar"); // from an interrupted run
  centre = await dataCentre({ name: "pulsar", vms: 3 });
  deployment = Deployment.create("pulsar", centre);
  await deployment.synth();
  expect((await deployment.apply()).output).toContain("Apply complete!");
});

afterAll(async () => {
  await (await Lab.attach("pulsar")).down();
});

const started = (): Promise<Record<string, string>> => startedAt(centre.lab, [1, 2, 3]);
/** VMs that have a container of Pulsar, even a stopped one. */
const hosts = (after: Record<string, string>): string[] =>
  Object.keys(after).filter((name) => name.startsWith("pulsar "));

/** Moves Pulsar while clients insert and search through all load balancers. No acknowledged row may be lost. */
async function movedUnderLoad(pulsarVm: number, collection: string): Promise<void> {
  const endpoints = centre.lab.vms.map(({ address }) => `${address}:19537`);
  const password = await rootPassword(deployment);
  const clients = await Probe.start({ endpoints, username: "root", password, collection, replicas: 1 });
  await clients.settled(20, 120_000);
  const before = await started();
  const from = Date.now();
  await deployment.synth({ pulsarVm });
  const { code, output } = await deployment.apply();
  expect(output).toContain("Apply complete!");
  expect(code).toBe(0);
  const seconds = Math.round((Date.now() - from) / 1000);
  await clients.settled(20, 180_000);
  const after = await started();
  console.log(
    `to vm${pulsarVm}: ${seconds} s, ${clients.noticed()}; restarted: ${restarted(before, after).join()}`,
  );
  expect(await clients.stop()).toEqual([]);
  expect(hosts(after)).toEqual([`pulsar on peer-${pulsarVm}`]);
  await expectDoneAsShown(centre.lab, deployment);
}

describe("another host of Pulsar", () => {
  test("is planned as one step, with the interruption and what happens to the data", async () => {
    await deployment.synth({ pulsarVm: 3 });
    const { output } = await deployment.plan();
    expect(output).toContain('+ "move Pulsar from peer-2 to peer-3: stop it, copy its data,');
    expect(output.replace(/\s*[│|]\s*/g, " ")).toMatch(/no\s+acknowledged\s+write\s+is\s+lost/);
  });

  test("keeps all data of Pulsar, while clients read and write", async () => {
    await movedUnderLoad(3, "moves");
  });

  test("leaves only one Pulsar, even after the old host has restarted", async () => {
    const { lab } = centre;
    await lab.kill(lab.vm(2));
    await lab.start(lab.vm(2));
    await eventually(
      "all is well",
      240_000,
      async () => (await statusOf(lab, lab.vm(1))).health === "ok",
      3_000,
    );
    expect(hosts(await started())).toEqual(["pulsar on peer-3"]);
    expect(await onPeer(lab, 2, "ls /var/lib/milvus-onprem | grep pulsar")).toBe("pulsar.moved");
    await onPeer(lab, 2, "milvus-onprem smoke");
  });

  test("can go back, and replaces the older copy there", async () => {
    await movedUnderLoad(2, "returns");
    expect(await onPeer(centre.lab, 2, "ls /var/lib/milvus-onprem | grep pulsar")).toBe("pulsar");
    expect((await statusOf(centre.lab, centre.lab.vm(1))).health).toBe("ok");
  });
});
