/**
 * Upgrades one cluster from Milvus 2.3 to 3.0 while clients read and write, and kills the leader's daemon in each upgrade. All versions are the lab's
 * stand-ins, which refuse the same as the real ones.
 */
import { MilvusVersion } from "../../constructs";
import { Lab, type Vm } from "../../lab";
import { dataCentre } from "../../tools/data-centre";
import { changes } from "../support/changes";
import { Deployment, type Outcome } from "../support/deployment";
import { eventually } from "../support/eventually";
import { onPeer, rootPassword, statusOf, untilHealthy } from "../support/peers";
import { Probe } from "../support/probe";

jest.setTimeout(30 * 60_000);

const NAME = "lines";
const BACKUP = "of-2-3";
/** Time until all clients are served again, after the last proxy was upgraded. */
const SETTLED_MS = 60_000;

describe("Milvus", () => {
  let lab: Lab;
  let deployment: Deployment;
  let clients: Probe;

  beforeAll(async () => {
    await Lab.remove(NAME); // from an interrupted run
    const centre = await dataCentre({
      name: NAME,
      milvus: ["2.3.22", "2.4.24", "2.5.27", "2.6.27", "3.0.5"],
    });
    ({ lab } = centre);
    deployment = Deployment.create(NAME, centre);
    await deployment.synth({ cluster: { version: MilvusVersion.V2_3 } });
    await deployment.must("apply", "-input=false", "-no-color", "-auto-approve");
    clients = await Probe.start({
      endpoints: lab.vms.map(({ address }) => `${address}:19537`),
      username: "root",
      password: await rootPassword(deployment),
      collection: "lines",
      replicas: 1,
      deletes: true,
      // When a coordinator of the stand-in takes over, it repeats all changes.
      pauseMs: 1_000,
    });
  });
  afterAll(() => lab?.down());

  test("backs up 2.3", async () => {
    await onPeer(lab, 1, `milvus-onprem create-backup --name ${BACKUP}`, 300_000);
  });

  test("goes back to 2.3 if an upgrade to 2.4 has stopped and is rolled back", async () => {
    await deployment.synth({ cluster: { version: MilvusVersion.V2_4 } });
    const { outcome } = deployment.start("apply", "-input=false", "-no-color", "-auto-approve");
    const leader = await leaderHalfWay(0, outcome);
    // Not Pulsar's VM, because Milvus can't write without that.
    const lost = lab.vms.find(({ index }) => index !== 2 && index !== leader.index)!;
    await lab.kill(lost);
    expect((await outcome).code).toBe(1);
    await lab.start(lost);
    await untilHealthy(lab, leader);
    await onPeer(lab, leader.index, "milvus-onprem rollback", 600_000);
    expect((await statusOf(lab, leader)).cluster?.version).toBe(MilvusVersion.V2_3.name);
    await clients.settled(10, SETTLED_MS);
    clients.forget();
  });

  test.each([
    ["2.3", "2.4", MilvusVersion.V2_4, ["v2.4.24"]],
    ["2.4", "2.6, by 2.5", MilvusVersion.V2_6, ["v2.5.27", "v2.6.27"]],
    ["2.6", "3.0", MilvusVersion.V3_0, ["v3.0.5"]],
  ])("is upgraded from %s to %s", async (_from, _to, version, by) => {
    await deployment.synth({ cluster: { version } });
    const before = (await changes(lab)).length;
    const { outcome } = deployment.start("apply", "-input=false", "-no-color", "-auto-approve");
    for (const [i] of by.entries()) await killLeader(before + i, outcome);
    expect((await outcome).output).toContain("Apply complete!");
    const made = (await changes(lab)).slice(0, by.length).reverse();
    expect(made.map(({ params, state }) => [(params.to as { version: string }).version, state])).toEqual(
      by.map((each) => [each, "succeeded"]),
    );
    expect((await statusOf(lab, lab.vm(1))).cluster?.version).toBe(version.name);
    expect((await deployment.plan("-detailed-exitcode")).output).toContain("No changes.");
    await clients.settled(10, SETTLED_MS);
    console.log(clients.noticed());
    clients.forget();
  });

  test("switches to Milvus' own log, and removes Pulsar", async () => {
    await deployment.synth({ cluster: { version: MilvusVersion.V3_0 }, pulsarVm: null });
    expect((await deployment.apply()).output).toContain("Apply complete!");
    expect(await onPeer(lab, 2, "docker ps --all --format '{{.Names}}'")).not.toContain("pulsar");
    expect((await deployment.plan("-detailed-exitcode")).output).toContain("No changes.");
    await clients.settled(10, SETTLED_MS);
    console.log(clients.noticed());
  });

  test("can't be downgraded to an older line, and an older coordinator doesn't start", async () => {
    await deployment.synth({ cluster: { version: MilvusVersion.V2_6 } });
    const { output } = await deployment.plan();
    expect(output.replace(/\s+/g, " ")).toContain(
      "an older release series can't read what a newer one has written",
    );
    const roles = "-rootcoord -querycoord -datacoord -indexcoord";
    const old = `docker run --rm --network host --volumes-from milvus-coord --env METRICS_PORT=9999 --env ROOTCOORD_PORT=22199 --env MQ_TYPE=pulsar`;
    const image = `${lab.registry}/milvusdb/milvus:v2.5.27`;
    const said = await onPeer(lab, 1, `${old} ${image} milvus run mixture ${roles} 2>&1 || true`);
    expect(said).toContain("has changed the metadata");
  });

  test("restores a backup of 2.3 into 3.0", async () => {
    await onPeer(lab, 1, `milvus-onprem backups drill ${BACKUP}`, 300_000);
  });

  test("has not lost any rows", async () => {
    expect({ lost: await clients.stop(30_000), back: clients.returned }).toEqual({ lost: [], back: [] });
  });

  /** Kills the leader's daemon in the middle of the job with that number. */
  async function killLeader(number: number, outcome: Promise<Outcome>): Promise<void> {
    const { index } = await leaderHalfWay(number, outcome);
    await onPeer(lab, index, "docker kill milvus-onprem && docker start milvus-onprem");
  }

  /** Waits until half of the job is done, and returns the leader. */
  async function leaderHalfWay(number: number, outcome: Promise<Outcome>): Promise<Vm> {
    let ended = false;
    void outcome.finally(() => (ended = true));
    let leader: Vm | undefined;
    await eventually("half of the change is done", 20 * 60_000, async () => {
      if (ended) return true;
      const all = await changes(lab);
      const job = all.at(-1 - number);
      leader = lab.vms.find((vm) => job?.owner?.peer === `peer-${vm.index}`);
      return leader !== undefined && job?.state === "running" && job.progress >= 50;
    });
    if (ended) throw new Error(`the apply ended too early:\n${(await outcome).output}`);
    return leader!;
  }
});
