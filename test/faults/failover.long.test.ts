/**
 * VMs without Pulsar are killed, one after the other, and then all VMs are rebooted, under load. The times that clients notice are printed,
 * and written to .cache/failover.json. The test fails only if something doesn't recover, or acknowledged rows are lost.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab, type Vm } from "../../lab";
import type { Job } from "../../lib/api/wire";
import { dataCentre, type DataCentre } from "../../tools/data-centre";
import { ROOT } from "../../tools/exec";
import { Daemons } from "../support/daemons";
import { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { onPeer, rootPassword, statusOf, untilHealthy } from "../support/peers";
import { Probe } from "../support/probe";

jest.setTimeout(30 * 60_000);

/** Numbers of the VMs to kill. Pulsar is on the second one. */
const VICTIMS = [1, 3, 1, 3, 1, 3];

describe("six kills, and a reboot", () => {
  let centre: DataCentre;
  let password: string;
  let daemons: Daemons;
  const measured: { victim: number; held: string; readMs: number; writeMs: number; leaderMs?: number }[] = [];

  beforeAll(async () => {
    await Lab.remove("failover"); // from an interrupted run
    centre = await dataCentre({ name: "failover" });
    const deployment = Deployment.create("failover", centre);
    await deployment.synth();
    const { code, output } = await deployment.apply();
    if (code !== 0) throw new Error(output);
    password = await rootPassword(deployment);
    daemons = new Daemons(centre.lab, deployment);
  });

  afterAll(async () => {
    mkdirSync(join(ROOT, ".cache"), { recursive: true });
    writeFileSync(join(ROOT, ".cache/failover.json"), JSON.stringify(measured, null, 2));
    await centre.lab.down();
  });

  test.each(VICTIMS.map((victim, i) => [i + 1, victim]))("kill %d: vm%d", async (round, victim) => {
    const { lab } = centre;
    const survivors = lab.vms.filter((vm) => vm.index !== victim);
    const endpoints = survivors.map((vm) => `${vm.address}:19537`);
    const probe = await Probe.start({
      endpoints,
      username: "root",
      password,
      collection: `kill_${round}`,
      replicas: 2,
    });
    await probe.settled(20, 120_000);
    const held = await coordinatorsOn(victim);
    const led = (await daemons.leader()).index === victim;
    const killedAt = Date.now();
    await lab.kill(lab.vm(victim!));
    if (led) await daemons.leader(survivors, lab.vm(victim!));
    const leaderMs = led ? Date.now() - killedAt : undefined;
    await probe.settled(50, 120_000);
    const readMs = probe.outageMs("read", killedAt);
    const writeMs = probe.outageMs("write", killedAt);
    measured.push({ victim: victim!, held, readMs, writeMs, leaderMs });
    const leader = led ? `, next leader of the daemons after ${leaderMs} ms` : "";
    console.log(`kill ${round}: vm${victim} (${held}): reads ${readMs} ms, writes ${writeMs} ms${leader}`);
    await lab.start(lab.vm(victim!));
    expect(await probe.stop()).toEqual([]);
    await untilHealthy(lab, survivors[0]!);
  });

  test("a rolling reboot of all VMs, each when the job asks for it, loses nothing", async () => {
    const { lab } = centre;
    const endpoints = lab.vms.map((vm) => `${vm.address}:19537`);
    const probe = await Probe.start({
      endpoints,
      username: "root",
      password,
      collection: "reboots",
      replicas: 2,
    });
    await probe.settled(20, 120_000);
    await onPeer(lab, 1, "milvus-onprem reboot --rolling --detach");
    for (const vm of lab.vms) await rebootWhenAsked(vm);
    const ended = async (): Promise<boolean> => !["queued", "running"].includes((await lastReboot(1)).state);
    await eventually("the job's end", 600_000, ended);
    expect(await lastReboot(1)).toMatchObject({ state: "succeeded", steps: { length: 9 } });
    await probe.settled(20, 120_000);
    expect(await probe.stop()).toEqual([]);
  });

  /** Reboots a VM from outside, because these are containers, which can't reboot themselves. */
  async function rebootWhenAsked(vm: Vm): Promise<void> {
    const other = vm.index === 1 ? 2 : 1;
    await eventually(`peer-${vm.index} is to be rebooted`, 600_000, async () => {
      const { detail = "" } = await lastReboot(other);
      return detail === `the reboot of peer-${vm.index}: reboot it now`;
    });
    await centre.lab.kill(vm);
    await centre.lab.start(vm);
  }

  async function lastReboot(peer: number): Promise<Job> {
    const list = await onPeer(centre.lab, peer, "milvus-onprem jobs list --type reboot --output json");
    return (JSON.parse(list) as { jobs: Job[] }).jobs[0]!;
  }

  /** What the killed VM leads, because clients notice its loss for longer then. */
  async function coordinatorsOn(victim: number | undefined): Promise<string> {
    const { peers } = await statusOf(centre.lab, centre.lab.vm(2));
    const components = peers.find((p) => p.name === `peer-${victim}`)!.components;
    return components.find((c) => c.name === "coord")?.detail ?? "unknown";
  }
});
