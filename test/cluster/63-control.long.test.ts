/**
 * A formed cluster works without help: leaders die, hang or lose their connection, peers are lost, components fail, and the token is
 * replaced. In order, in one lab. `npm run test:long` kills the leader twenty times. The times are printed, and written to
 * .cache/leader.json.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab, Vm } from "../../lab";
import type { Job } from "../../lib/api/wire";
import { ROOT } from "../../tools/exec";
import { Daemons } from "../support/daemons";
import type { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { alertsOn, onPeer, untilHealthy } from "../support/peers";
import { sharedCluster } from "../support/shared-cluster";

jest.setTimeout(20 * 60_000);

const KILLS = 20;

let lab: Lab;
let deployment: Deployment;
let daemons: Daemons;

beforeAll(async () => {
  ({ lab, deployment } = await sharedCluster());
  daemons = new Daemons(lab, deployment);
});

const others = (vm: Vm): Vm[] => lab.vms.filter((v) => v.index !== vm.index);
const healthy = (): Promise<void> => untilHealthy(lab, lab.vm(1));

const alerts = (vm: Vm, word: string): Promise<string[]> => alertsOn(lab, vm.index, word);

describe("the command line on a peer", () => {
  test.each([
    "status",
    "ps",
    "urls",
    "version",
    "jobs list",
    "jobs types",
    "wait --for healthy --timeout 60",
    "maintenance",
    "smoke",
  ])("%s answers people and machines", async (command) => {
    expect(await onPeer(lab, 1, `milvus-onprem ${command}`)).not.toBe("");
    JSON.parse(await onPeer(lab, 2, `milvus-onprem ${command} --output json`));
  });

  test("prints a component's log from any peer", async () => {
    const own = await onPeer(lab, 3, "milvus-onprem logs pulsar --peer peer-2 --tail 3");
    expect(own.split("\n")).toHaveLength(3);
  });

  test("a snapshot of etcd is on each peer, and only root can read it", async () => {
    const reply = JSON.parse(await onPeer(lab, 1, "milvus-onprem backup-etcd --output json")) as Job;
    const { file, sha256 } = reply.result as { file: string; sha256: string };
    const look = `cd /var/lib/milvus-onprem/backups/etcd && stat -c %a ${file} && sha256sum < ${file}`;
    for (const n of [1, 2, 3]) expect(await onPeer(lab, n, look)).toBe(`600\n${sha256}  -`);
  });

  test("metrics need the token, and include all peers", async () => {
    const metrics = await daemons.of(lab.vm(1)).metrics();
    expect(metrics.match(/^milvus_onprem_peer_up\{peer="peer-\d"\} 1$/gm)).toHaveLength(3);
    await expect(daemons.of(lab.vm(1), { token: "wrong" }).metrics()).rejects.toThrow(/401/);
  });
});

describe("leadership", () => {
  test("a leader that steps down is replaced at once", async () => {
    const leader = await daemons.leader();
    const before = (await daemons.of(leader).leader()).leader!;
    const asked = Date.now();
    await daemons.of(others(leader)[0]!).stepDown();
    await eventually("a later term", 8_000, async () => (await termOf(leader)) > BigInt(before.term), 50);
    console.log(`a successor led ${Date.now() - asked} ms after the leader was asked to step down`);
  });

  test(`after each of ${KILLS} kills of the leader during a job, its successor completes the job once`, async () => {
    const took: number[] = [];
    for (let round = 0; round < KILLS; round += 1) took.push(await killLeader(round));
    const sorted = [...took].sort((a, b) => a - b);
    const p95 = sorted[Math.ceil(sorted.length * 0.95) - 1]!;
    console.log(`a new leader acted after ${sorted.join(", ")} ms (p95 ${p95} ms, TTL 10000 ms)`);
    mkdirSync(join(ROOT, ".cache"), { recursive: true });
    writeFileSync(join(ROOT, ".cache/leader.json"), JSON.stringify({ took, p95 }));
    await healthy();
  });

  test("a leader that hangs for longer than its lease is replaced, and becomes a follower", async () => {
    const old = await daemons.leader();
    const term = await termOf(old);
    await lab.pause(old);
    const next = await daemons.leader(others(old), old);
    await lab.unpause(old);
    await eventually("the old leader follows", 60_000, async () => (await termOf(old)) > term);
    expect((await daemons.leader()).index).toBe(next.index);
    await healthy();
  });

  test("a leader without a connection reports that, is replaced, and recovers automatically", async () => {
    const old = await daemons.leader();
    await lab.partition(old, others(old));
    await daemons.leader(others(old), old);
    await eventually("the cut-off peer says why it is degraded", 60_000, async () => {
      const { status, reason } = await daemons.of(old).health();
      return status === "degraded" && /etcd/.test(reason ?? "");
    });
    const refused = daemons.of(old).jobs.submit({ type: "smoke" });
    await expect(refused).rejects.toThrow(/quorum|is (the|no|no longer the) leader/);
    await lab.heal(old);
    await eventually(
      "it is well again",
      60_000,
      async () => (await daemons.of(old).health()).status === "ok",
    );
    await healthy();
  });
});

describe("quorum", () => {
  test("without two of three peers, requests fail quickly for lack of a quorum, and everything recovers", async () => {
    const [down1, down2, left] = [lab.vm(1), lab.vm(3), lab.vm(2)];
    await Promise.all([lab.kill(down1), lab.kill(down2)]);
    const client = daemons.of(left, { timeoutMs: 10_000 });
    await eventually(
      "the last peer notices",
      60_000,
      async () => (await client.health()).status === "degraded",
    );
    await expect(client.spec({ linearizable: true })).rejects.toThrow(/quorum/);
    await expect(client.jobs.submit({ type: "smoke" })).rejects.toThrow(/quorum/);
    const isDown = async (): Promise<boolean> => (await client.status()).health === "down";
    await eventually("status says that clients can't be served", 60_000, isDown);
    await Promise.all([lab.start(down1), lab.start(down2)]);
    await daemons.leader();
    await healthy();
  });
});

describe("self-healing", () => {
  test("a component that hangs is restarted and reported", async () => {
    const vm = lab.vm(1);
    const restarts = async (): Promise<number> =>
      (await alerts(vm, "COMPONENT_RESTART")).filter((line) => line.includes("component=proxy")).length;
    const before = await restarts();
    await onPeer(lab, 1, "kill -STOP $(docker top milvus-proxy -eo pid | tail -n +2)");
    await eventually("the restart is told", 240_000, async () => (await restarts()) > before);
    await healthy();
  });

  test("a lost peer causes an alert; it gets a new token when it returns, and the old one is refused everywhere", async () => {
    const old = deployment.attributes("milvus_credentials").token as string;
    const lost = others(await daemons.leader()).at(-1)!;
    // The leader may change meanwhile, so any daemon may report it.
    const told = async (word: string): Promise<boolean> =>
      (await Promise.all(others(lost).map((vm) => alerts(vm, word))))
        .flat()
        .some((line) => line.includes(`ip=${lost.address}`));
    await lab.kill(lost);
    await deployment.synth({ cluster: { tokenGeneration: 2 } });
    const { code, output } = await deployment.apply();
    if (code !== 0) throw new Error(output);
    expect(output).toMatch(/Warning: .*could not be inspected/);
    expect(output).not.toContain(deployment.attributes("milvus_credentials").token);
    for (const vm of others(lost)) {
      await daemons.of(vm).leader();
      await expect(daemons.of(vm, { token: old }).leader()).rejects.toThrow(/401/);
    }
    await eventually("PEER_DOWN_ALERT", 120_000, () => told("PEER_DOWN_ALERT"));
    await lab.start(lost);
    await eventually("the peer that was away knows it", 60_000, () =>
      daemons.of(lost).leader().then(Boolean),
    );
    await expect(daemons.of(lost, { token: old }).leader()).rejects.toThrow(/401/);
    await eventually("PEER_UP_ALERT", 120_000, () => told("PEER_UP_ALERT"));
    await healthy();
    expect((await deployment.plan("-detailed-exitcode")).code).toBe(0);
  });
});

const termOf = async (vm: Vm): Promise<bigint> => BigInt((await daemons.of(vm).leader()).leader?.term ?? "0");

/** Submits a job, kills the leader's daemon in the middle of it, and returns when the successor has taken over. */
async function killLeader(round: number): Promise<number> {
  const leader = await daemons.leader();
  const term = await termOf(leader);
  const witnesses = others(leader);
  const idempotencyKey = `kill-${round}-${term}`;
  const job = await daemons
    .of(leader)
    .jobs.submit({ type: "backup-etcd", params: { keep: 2 }, idempotencyKey });
  await reached(leader, job.id, round % job.steps.length);
  await daemons.crash(leader);
  const killedAt = Date.now();
  const later = async (): Promise<boolean> =>
    (await Promise.all(witnesses.map(termOf))).every((t) => t > term);
  await eventually("a new leader", 60_000, later, 100);
  const took = Date.now() - killedAt;
  const ended = await daemons.ended(job.id, witnesses);
  expect({ round, state: ended.state, error: ended.error }).toEqual({
    round,
    state: "succeeded",
    error: undefined,
  });
  const again = await daemons
    .of(witnesses[0]!)
    .jobs.submit({ type: "backup-etcd", params: { keep: 2 }, idempotencyKey });
  expect(again.id).toBe(job.id);
  expect(ended.steps.every((step) => step.state === "done")).toBe(true);
  return took;
}

/** Waits until a step of the job has started, or the job has ended. Each round kills the leader in another step. */
async function reached(vm: Vm, id: string, step: number): Promise<void> {
  const begun = (job: Job): boolean => job.endedAt !== undefined || job.steps[step]!.state !== "pending";
  await eventually(`step ${step}`, 30_000, async () => begun(await daemons.of(vm).jobs.get(id)), 10);
}
