/**
 * Backups and restorations with faults: the leader's daemon is killed at each step, a VM is lost, or the object store is down for a while.
 * Each job must succeed, or be continued. In order, in one lab.
 */
import { Lab, type Vm } from "../../lab";
import type { Job } from "../../lib/api/wire";
import { dataCentre } from "../../tools/data-centre";
import { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { Films } from "../support/films";
import { onPeer, rootPassword, untilHealthy } from "../support/peers";

jest.setTimeout(20 * 60_000);

const ROWS = { books: 20_000, films: 60_000 };
const NAMES = ["books", "films"] as const;
const DIM = 128;
/** How long the object store is down. */
const AWAY_SECONDS = 60;

let lab: Lab;
let films: Films;

beforeAll(async () => {
  await Lab.remove("backup-faults"); // from an interrupted run
  const centre = await dataCentre({ name: "backup-faults" });
  ({ lab } = centre);
  const deployment = Deployment.create("backup-faults", centre);
  await deployment.synth();
  expect((await deployment.apply()).output).toContain("Apply complete!");
  expect((await deployment.plan("-detailed-exitcode")).code).toBe(0);
  films = await Films.at(`${lab.vm(1).address}:19537`, await rootPassword(deployment), DIM);
  for (const name of NAMES) await films.make(name, ROWS[name]);
});

afterAll(async () => {
  await films?.close();
  await lab?.down();
});

const vmOf = (peer: string): Vm => lab.vms.find(({ index }) => peer === `peer-${index}`)!;
/** Asks any peer, because one may have been killed. */
async function ask(command: string): Promise<string> {
  let found = "";
  await eventually(`a peer answers ${command}`, 60_000, async () => {
    for (const { index } of lab.vms) {
      const answer = await onPeer(lab, index, command).catch(() => undefined);
      if (answer !== undefined) return (found = answer) !== "";
    }
    return false;
  });
  return found;
}
const jobOf = async (id: string): Promise<Job> =>
  JSON.parse(await ask(`milvus-onprem jobs show ${id} --output json`)) as Job;
const isOver = ({ state }: Job): boolean => ["succeeded", "failed", "cancelled"].includes(state);

/** Starts a job, calls a function when one of its steps has started, and waits for the end. */
async function interrupted(
  command: string,
  step: string,
  fault: (job: Job) => Promise<unknown>,
): Promise<Job> {
  const { id } = JSON.parse(await ask(`milvus-onprem ${command} --detach --output json`)) as Job;
  let job!: Job;
  await eventually(`${step} has begun`, 120_000, async () => {
    job = await jobOf(id);
    return isOver(job) || job.steps.some(({ name, state }) => name === step && state !== "pending");
  });
  await fault(job);
  await eventually(`job ${id} has ended`, 600_000, async () => isOver((job = await jobOf(id))));
  return job;
}

const killDaemon = async ({ owner }: Job): Promise<unknown> =>
  onPeer(lab, vmOf(owner!.peer).index, "docker kill milvus-onprem && docker start milvus-onprem");

async function whole(name: string): Promise<void> {
  expect(await ask(`milvus-onprem backups verify ${name}`)).toContain("verify-backup succeeded");
}

async function drop(...names: string[]): Promise<void> {
  for (const name of names) await films.drop(name);
}

describe("a backup", () => {
  test.each(["begin", "data", "control", "seal"])(
    "succeeds if the leader's daemon is killed after %s has started",
    async (step) => {
      const job = await interrupted(`create-backup --name ${step}`, step, killDaemon);
      expect(job).toMatchObject({ state: "succeeded" });
      await whole(step);
    },
  );

  test("fails with an alert after three daemons have died while they ran it", async () => {
    const job = await interrupted("backups drill data", "drill", async ({ id }) => {
      for (let attempt = 1; attempt <= 3; attempt++) {
        let running!: Job;
        await eventually(
          `attempt ${attempt}`,
          120_000,
          async () => (running = await jobOf(id)).attempts >= attempt,
        );
        await killDaemon(running);
      }
    });
    expect(job.error).toMatch(/crashed its process 3 times.*the daemon on peer-\d exited unexpectedly/);
    const log = await onPeer(lab, vmOf(job.owner!.peer).index, "docker logs milvus-onprem");
    expect(log).toContain(`JOB_CRASH_ALERT job=${job.id}`);
  });

  test("waits for an object store that is down for a minute", async () => {
    const stores = (verb: string) =>
      Promise.all([2, 3].map((n) => onPeer(lab, n, `docker ${verb} milvus-minio`)));
    const job = await interrupted("create-backup --name waited", "data", async () => {
      await stores("pause");
      await onPeer(lab, 1, `sleep ${AWAY_SECONDS}`);
      await stores("unpause");
    });
    expect(job).toMatchObject({ state: "succeeded" });
    await whole("waited");
  });
});

describe("a restoration", () => {
  const RENAMED = "--rename books=books_2 --rename films=films_2";
  const bothBack = async (): Promise<void> => {
    for (const name of NAMES) {
      expect(await films.count(`${name}_2`)).toBe(ROWS[name]);
      expect(await films.nearest(`${name}_2`)).toEqual(await films.nearest(name));
    }
  };
  afterEach(() => drop("books_2", "films_2"));

  /** Restored collections stay, and the others are restored. */
  async function goneOnWith({ state }: Job): Promise<void> {
    if (state !== "succeeded") await ask(`milvus-onprem restore-backup data ${RENAMED} --keep-existing`);
  }

  test("continues after the leader's daemon was killed", async () => {
    await goneOnWith(await interrupted(`restore-backup data ${RENAMED}`, "restore", killDaemon));
    await bothBack();
  });

  test("continues after the leader's daemon was killed in the middle of a collection", async () => {
    const job = await interrupted(`restore-backup data ${RENAMED}`, "restore", async (begun) => {
      await eventually("the second collection is being written", 120_000, async () =>
        /films_2: \d+ %/.test((await jobOf(begun.id)).detail ?? ""),
      );
      await killDaemon(begun);
    });
    await goneOnWith(job);
    await bothBack();
  });

  test("continues after the loss of a VM", async () => {
    const lost = lab.vm(3);
    const job = await interrupted(`restore-backup data ${RENAMED}`, "restore", () => lab.kill(lost));
    await goneOnWith(job);
    await bothBack();
    await lab.start(lost);
    await untilHealthy(lab, lab.vm(1));
  });
});
