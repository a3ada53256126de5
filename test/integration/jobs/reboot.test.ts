import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { StatusReply } from "../../../lib/api/wire";
import { check } from "../../../lib/daemon/jobs/converge/check";
import { reboot } from "../../../lib/daemon/jobs/types/reboot";
import { stopCluster } from "../../../lib/daemon/jobs/types/start-stop";
import { NotLeader } from "../../../lib/daemon/store/records";
import { rebootVm } from "../../../lib/daemon/tasks/vm";
import type { ChangeStep } from "../../../lib/plan/step";
import { eventually } from "../../support/eventually";
import { type FakeHost, temporaryDir } from "../../unit/daemon/support";
import { healStatus } from "../../unit/minio/support";
import { changed, formed, jobOf as changeOf, sicken } from "./converge-support";
import { type Peers, TestJob } from "./peers-support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
beforeEach(async () => {
  peers = await formed(dir.path());
  for (const { host } of peers.all) minioAnswers(host.answers);
});
afterEach(() => peers.stop());

/** MinIO reports that all drives are online, and heals at once. */
function minioAnswers(answers: FakeHost["answers"], faulty?: string): void {
  const servers = peers.spec.peers.map(({ name }) => ({
    endpoint: `${name}:9000`,
    uptime: 100,
    drives: [1, 2, 3, 4].map((i) => ({
      endpoint: `/drives/drive${i}`,
      state: name === faulty && i === 1 ? "faulty" : "ok",
    })),
  }));
  for (const { address } of peers.spec.peers) {
    const at = `https://${address}:9000/minio/admin/v3`;
    answers.set(`${at}/info`, { status: 200, body: JSON.stringify({ servers }) });
    answers.set(`${at}/heal/?forceStart=true`, { status: 200, body: JSON.stringify({ clientToken: "t" }) });
    answers.set(`${at}/heal/?clientToken=t`, healStatus("finished"));
  }
}

const jobOf = (...names: string[]): TestJob<{ peers?: string[] }> =>
  new TestJob(peers, reboot, names.length === 0 ? {} : { peers: names });
const runs = (name: string): string[] =>
  peers.of(name).host.docker.containers.flatMap((c) => (c.health === "healthy" ? [c.service] : []));

/** Reboots a VM as soon as the job asks for it. */
async function rebootWhenAsked(job: TestJob<object>, name: string): Promise<void> {
  await eventually(`${name} is to be rebooted`, 20_000, async () =>
    job.lines.includes(`info: reboot the VM of ${name} now`),
  );
  await peers.of(name).reboot();
}

test("drains one peer at a time, and waits until it is healthy again", async () => {
  const job = jobOf("peer-2", "peer-3");
  const done = job.run(peers.elect("peer-1"));
  const seen: string[][] = [];
  for (const name of ["peer-2", "peer-3"]) {
    await eventually(`${name} is to be rebooted`, 20_000, async () =>
      job.lines.at(-1)!.includes(`of ${name} now`),
    );
    seen.push(...["peer-2", "peer-3"].map(runs));
    await peers.of(name).reboot();
  }
  await done;
  const whole = expect.arrayContaining(["proxy", "querynode", "minio"]);
  expect(seen).toEqual([["etcd"], whole, whole, ["etcd"]]);
  expect(peers.of("peer-1").host.events).toEqual([]);
});

test("stops proxies first, and what Milvus depends on last", async () => {
  await jobOf("peer-2").run(peers.elect("peer-1"), { until: "drain peer-2" });
  // Stopped, not removed, so that Docker starts them with the VM.
  expect(peers.of("peer-2").host.events).toEqual(
    ["proxy", "querynode", "datanode", "indexnode", "minio", "pulsar", "nginx"].map((s) => `stop ${s}`),
  );
  expect(peers.of("peer-2").holds.why("proxy")).toBe("its VM is about to be rebooted");
});

test("reboots the VM automatically if the peer allows it", async () => {
  const { config } = peers.of("peer-3");
  await writeFile(join(config.configDir, "may-reboot"), "");
  const job = jobOf("peer-3");
  const done = job.run(peers.elect("peer-1"));
  const requested = (): boolean => existsSync(join(config.runDir, "reboot"));
  await eventually("the reboot is requested", 20_000, async () => requested());
  expect(runs("peer-3")).toEqual(["etcd"]);
  await peers.of("peer-3").reboot();
  await done;
  expect([requested(), job.lines.filter((line) => line.endsWith(" now"))]).toEqual([false, []]);
});

test("can't reboot the VM of a peer that doesn't allow it", async () => {
  const { tasks } = peers.elect("peer-1");
  await expect(tasks.run("peer-3", rebootVm, {})).rejects.toThrow(
    "the daemon of peer-3 may not reboot its VM",
  );
});

test("a leader hands over before its own VM is rebooted", async () => {
  const job = jobOf("peer-1");
  job.onHandOver = () => void peers.elect("peer-2");
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(NotLeader);
  expect(peers.of("peer-1").host.events).toEqual([]);
  await Promise.all([job.run(peers.of("peer-2")), rebootWhenAsked(job, "peer-1")]);
  expect(runs("peer-1")).toContain("proxy");
});

test("doesn't drain a VM again that was rebooted while the leader changed", async () => {
  const job = jobOf("peer-3");
  await job.run(peers.elect("peer-1"), { until: "drain peer-3" });
  await peers.of("peer-3").reboot();
  peers.of("peer-3").host.events.length = 0;
  job.done.clear();
  await job.run(peers.elect("peer-2"));
  expect(peers.of("peer-3").host.events).toEqual([]);
});

describe("stops nothing", () => {
  afterEach(() => {
    expect(peers.all.map(({ host }) => host.events)).toEqual([[], [], []]);
  });

  test("while a component is unhealthy", async () => {
    sicken(peers, "peer-3", "datanode");
    await expect(jobOf("peer-2").run(peers.elect("peer-1"))).rejects.toThrow(
      /^the cluster is not healthy: datanode on peer-3 is unhealthy/,
    );
  });

  test("if the cluster has no such peer", async () => {
    await expect(jobOf("peer-9").run(peers.elect("peer-1"))).rejects.toThrow(
      "/params/peers: the cluster has no peer-9; its peers are peer-1, peer-2, peer-3",
    );
  });
});

test("is refused while the cluster is stopped", async () => {
  await new TestJob(peers, stopCluster, {}).run(peers.elect("peer-1"));
  await expect(jobOf().run(peers.elect("peer-1"))).rejects.toThrow(/^the cluster is stopped/);
});

describe.each(["a reboot", "a change"])("%s", (kind) => {
  /** Runs the first step with this status, which lasts until the job reports it. Returns what the job has waited for. */
  async function waits(status: Partial<StatusReply>): Promise<string[]> {
    const leader = peers.elect("peer-1");
    const details: string[] = [];
    const detail = (text: string): void => {
      if (!text.includes("safe to disrupt")) return;
      expect(peers.all.flatMap(({ host }) => host.events)).toEqual([]);
      details.push(text.split(": ")[1]!);
      leader.host.status = {};
    };
    leader.host.status = status;
    const { signal } = new AbortController();
    if (kind === "a reboot") {
      const ctx = jobOf("peer-3").context(leader, signal);
      await reboot.steps(ctx.params, peers.spec)[0]!.run({ ...ctx, detail });
    } else {
      const job = changeOf(peers, { from: peers.spec, to: changed(peers, { loadBalancing: "spread" }) });
      await check.run({ ...job.context(leader, signal), detail }, {} as ChangeStep);
    }
    return details;
  }

  test("waits until MinIO has healed a peer that an earlier fault took offline", async () => {
    expect(await waits({ unhealed: ["peer-2"] })).toEqual(["MinIO hasn't healed peer-2 yet"]);
  });

  test("waits while a peer is out of service", async () => {
    expect(await waits({ outOfService: { peer: "peer-2", reason: "" } })).toEqual([
      "peer-2 is out of service",
    ]);
  });

  test("heals MinIO itself while automatic actions are paused", async () => {
    expect(await waits({ unhealed: ["peer-2"], paused: { since: "2026-03-01T12:00:00Z" } })).toEqual([]);
    expect(peers.of("peer-1").host.sentTo).toContain("POST /minio/admin/v3/heal/?forceStart=true");
  });

  test("doesn't wait for a heal that a failed drive prevents", async () => {
    minioAnswers(peers.of("peer-1").host.answers, "peer-3");
    expect(await waits({ unhealed: ["peer-3"] })).toEqual([]);
  });
});
