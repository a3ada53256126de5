/** The commands of docs/guides/restore-etcd.md on a cluster with Woodpecker and its own MinIO. Milvus is the stand-in. In order, in one lab. */
import { MilvusVersion } from "../../constructs";
import { Lab } from "../../lab";
import { dataCentre } from "../../tools/data-centre";
import { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { Films } from "../support/films";
import { Page } from "../support/page";
import { etcdMembers, onPeer, rootPassword, untilHealthy } from "../support/peers";

jest.setTimeout(15 * 60_000);

const ROWS = 1_000;
const PEERS = [1, 2, 3];
const DATA = "/var/lib/milvus-onprem";
const SEGMENTS = "by-dev/woodpecker/logs/by-dev-rootcoord-dml_0/segments/";

let lab: Lab;
let deployment: Deployment;
let films: Films;
let page: Page;
/** The segment that is open in the snapshot. */
let open: number;

const etcdctl = (args: string): Promise<string> => onPeer(lab, 1, `docker exec milvus-etcd etcdctl ${args}`);

async function lastSegment(): Promise<number> {
  const keys = (await etcdctl(`get --prefix --keys-only ${SEGMENTS}`)).split("\n").filter(Boolean);
  return Math.max(...keys.map((key) => Number(key.slice(SEGMENTS.length))));
}

/** The stand-in finishes a log segment, and begins the next, when another coordinator takes over. */
async function rollSegment(): Promise<void> {
  const before = await lastSegment();
  const active = await etcdctl("get --print-value-only by-dev/meta/session/mixcoord");
  await onPeer(
    lab,
    PEERS.find((n) => active.includes(`${lab.vm(n).address}:`))!,
    "docker restart milvus-coord",
  );
  await eventually("the next log segment", 60_000, async () => (await lastSegment()) > before);
}

async function restoreAndCheck(via: number): Promise<void> {
  const [restore, check] = page.block("rescue restore-etcd").split("\n");
  const output = await onPeer(lab, via, `${restore} --yes 2>&1`);
  console.log(output);
  expect(output).toMatch(
    /note: inserts and deletes in log segments .* are lost[\s\S]*Milvus and etcd are stopped/,
  );
  expect(output).not.toContain("the cluster was changed");
  await untilHealthy(lab, lab.vm(1), 120_000);
  await onPeer(lab, via, check!);
  expect(await films.count("films")).toBe(ROWS);
  expect(await etcdctl("get --print-value-only /test")).toBe("right");
  expect(await etcdMembers(lab)).toEqual(["peer-1", "peer-2", "peer-3"]);
  // MinIO has a directory for each object on its drives.
  const folder = /log segments +\d+ .* moved to (\S+)/.exec(output)![1]!;
  expect(await onPeer(lab, 1, `find ${DATA} -path '*/${folder}/1/${open + 1}/footer.blk'`)).not.toBe("");
}

describe("restoring a snapshot of etcd", () => {
  beforeAll(async () => {
    await Lab.remove("restore"); // from an interrupted run
    const centre = await dataCentre({ name: "restore", milvus: ["2.6.27"] });
    ({ lab } = centre);
    deployment = Deployment.create("restore", centre);
    await deployment.synth({ cluster: { version: MilvusVersion.of("v2.6.27") }, pulsarVm: null });
    expect((await deployment.apply()).output).toContain("Apply complete!");
    films = await Films.at(`${lab.vm(1).address}:19537`, await rootPassword(deployment));
    await films.make("films", ROWS);
    await etcdctl("put /test right");
    open = await lastSegment();
    await onPeer(lab, 1, "milvus-onprem backup-etcd");
    const snapshot = await onPeer(lab, 1, `ls ${DATA}/backups/etcd`);
    page = new Page("docs/guides/restore-etcd.md", { "20261123T235301Z-0mijk2x9a-4f8q1z.db": snapshot });
  });

  afterAll(async () => {
    await films?.close();
    await lab?.down();
  });

  test("is needed if etcd forgets finished log segments: reads hang, while all containers are healthy", async () => {
    await etcdctl("put /test wrong");
    await rollSegment();
    await rollSegment();
    for (let n = await lastSegment(); n > open; n--) await etcdctl(`del ${SEGMENTS}${n}`);
    await rollSegment();
    await eventually("reads time out", 60_000, () =>
      films.count("films").then(
        () => false,
        (error: Error) => /deadline/i.test(error.message),
      ),
    );
    for (const n of PEERS)
      expect(await onPeer(lab, n, "docker ps --quiet --filter health=unhealthy")).toBe("");
  });

  test("brings back the data, reads and writes while etcd is healthy", () => restoreAndCheck(2));

  test("does so again after two members have lost their data", async () => {
    await etcdctl("put /test wrong");
    await rollSegment();
    await Promise.all(
      [2, 3].map((n) => onPeer(lab, n, `docker stop milvus-etcd && rm -rf ${DATA}/etcd/member`)),
    );
    await restoreAndCheck(3);
    expect((await deployment.plan("-detailed-exitcode")).output).toContain("No changes.");
  });
});
