/** Backups of a real cluster: made while the leader dies, exported, and restored. */
import type { Lab } from "../../lab";
import { Daemons } from "../support/daemons";
import type { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { Films } from "../support/films";
import { onPeer, rootPassword, statusOf } from "../support/peers";
import { sharedCluster } from "../support/shared-cluster";

jest.setTimeout(15 * 60_000);

const ROWS = 20_000;
const NAMES = ["films", "books", "songs"];
let lab: Lab;
let deployment: Deployment;
let films: Films;

beforeAll(async () => {
  ({ lab, deployment } = await sharedCluster());
  films = await Films.at(`${lab.vm(1).address}:19537`, await rootPassword(deployment));
  for (const name of NAMES) await films.make(name, ROWS);
});

afterAll(async () => {
  for (const name of [...NAMES, "films_of_march"]) await films.drop(name);
  await films.close();
  await onPeer(lab, 1, "milvus-onprem backups delete nightly --force");
});

test("any peer reports what users have loaded, so that plans can protect query nodes", async () => {
  const { collections } = await new Daemons(lab, deployment).of(lab.vm(2)).loaded();
  const found = NAMES.map((collection) => ({ collection, replicas: 1 }));
  expect(collections).toEqual(expect.arrayContaining(found));
});

test("a backup is completed although its leader dies", async () => {
  const { leader } = await statusOf(lab, lab.vm(1));
  const first = lab.vms.find((vm) => leader!.peer.endsWith(String(vm.index)))!;
  const other = lab.vms.find((vm) => vm !== first)!.index;
  const job = JSON.parse(
    await onPeer(lab, other, "milvus-onprem create-backup --name nightly --detach --output json"),
  ) as { id: string };
  await eventually("collections are being read, or are already", 60_000, async () =>
    /books|films|songs|succeeded/.test(await onPeer(lab, other, `milvus-onprem jobs show ${job.id}`)),
  );
  await onPeer(lab, first.index, "docker kill milvus-onprem && docker start milvus-onprem");
  await onPeer(lab, other, `milvus-onprem jobs logs ${job.id}`);
  const log = await onPeer(lab, other, `milvus-onprem jobs logs ${job.id}`);
  // No collection is read twice. A killed leader loses the last lines of its log.
  for (const name of NAMES) expect(log.split(`default/${name}: ${ROWS} rows`).length).toBeLessThanOrEqual(2);
  expect(await onPeer(lab, other, "milvus-onprem backups verify nightly")).toContain(
    "verify-backup succeeded",
  );
  expect(await onPeer(lab, other, "milvus-onprem backups list")).toMatch(/nightly +complete .* 3 +60000 /);
  expect(await onPeer(lab, other, "milvus-onprem backups show nightly")).toMatch(
    /checked against the source.*default\/films +20000 +20000 /s,
  );
});

test("refuses to restore existing collections, and doesn't change them", async () => {
  const { code, stdout, stderr } = await lab.exec(lab.vm(1), "milvus-onprem restore-backup nightly");
  expect(code).toBe(1);
  expect(stdout + stderr).toMatch(/default\/books.* exists/);
  expect(await films.count("books")).toBe(ROWS);
});

test("can be exported to a directory, and imported from there with another name", async () => {
  expect(await onPeer(lab, 2, "milvus-onprem export-backup nightly --to /var/lib/milvus-onprem/out")).toMatch(
    /\d+ files/,
  );
  await onPeer(lab, 2, "milvus-onprem import-backup /var/lib/milvus-onprem/out/nightly --name brought");
  expect(await onPeer(lab, 2, "milvus-onprem backups verify brought")).toContain("verify-backup succeeded");
  await onPeer(lab, 2, "milvus-onprem backups delete brought --force");
  expect(await onPeer(lab, 2, "milvus-onprem backups list")).not.toContain("brought");
});

test("restores a dropped collection with all rows, under its old name and under a new one", async () => {
  const nearest = await films.nearest("films");
  await films.drop("films");
  await onPeer(lab, 2, "milvus-onprem restore-backup nightly --collections films");
  await onPeer(
    lab,
    3,
    "milvus-onprem restore-backup nightly --collections films --rename films=films_of_march",
  );
  for (const name of ["films", "films_of_march"]) {
    expect(await films.count(name)).toBe(ROWS);
    expect(await films.nearest(name)).toEqual(nearest);
  }
});

test("a job whose worker is killed three times fails with an alert, and the leader keeps its term", async () => {
  const { leader } = await statusOf(lab, lab.vm(1));
  const { index } = lab.vms.find((vm) => leader!.peer.endsWith(String(vm.index)))!;
  const submitted = await onPeer(lab, index, "milvus-onprem backups drill nightly --detach --output json");
  const { id } = JSON.parse(submitted) as { id: string };
  const killed = new Set<string>();
  await eventually("three workers were killed", 60_000, async () => {
    const pid = (await onPeer(lab, index, "pgrep -f 'daemon --[w]orker' || true")).trim();
    if (pid !== "" && !killed.has(pid))
      await onPeer(lab, index, `kill -9 ${pid}`).then(() => killed.add(pid));
    return killed.size === 3;
  });
  const { stdout, stderr } = await lab.exec(lab.vm(index), `milvus-onprem jobs logs ${id}`);
  expect(stdout + stderr).toMatch(/crashed its process 3 times.*the drill worker was killed by SIGKILL/);
  expect(await onPeer(lab, index, "docker logs milvus-onprem")).toContain(`JOB_CRASH_ALERT job=${id}`);
  expect((await statusOf(lab, lab.vm(1))).leader).toEqual(leader);
});
