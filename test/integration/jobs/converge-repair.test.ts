import { rmSync } from "node:fs";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { dataDir } from "../../../lib/cluster/disks";
import { peerOf } from "../../../lib/cluster/host";
import { SECRETS_FILE } from "../../../lib/cluster/paths";
import { MILVUS_CHECKPOINTS, atBeginning } from "../../../lib/milvus/checkpoints";
import { type Drift, NOTHING } from "../../../lib/plan/drift";
import { etcdPeerUrl } from "../../../lib/render";
import { temporaryDir } from "../../unit/daemon/support";
import { events, formed, jobOf, running, sicken, wanted } from "./converge-support";
import type { Peers, TestJob } from "./peers-support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
beforeEach(async () => {
  peers = await formed(dir.path());
});
afterEach(() => peers.stop());

const lost = (peer: string, d: Pick<Drift, "kind" | "name" | "expected">): Drift => ({
  peer,
  found: NOTHING,
  ...d,
});
const container = (name: string): Drift => lost("peer-3", { kind: "container", name, expected: "an image" });

function fix(drift: Drift[], until?: string): Promise<TestJob<unknown>> {
  const job = jobOf(peers, { from: peers.spec, to: peers.spec, drift });
  return job.run(peers.elect("peer-1"), { until }).then(() => job as TestJob<unknown>);
}

test("recreates missing containers all at once, and touches no others", async () => {
  const { host } = peers.of("peer-3");
  const services = ["etcd", "nginx", "querynode"];
  host.docker.containers = host.docker.containers.filter(({ service }) => !services.includes(service));
  await fix(services.map(container));
  expect(events(peers).map((all) => all.filter((e) => e.startsWith("recreate")))).toEqual([
    [],
    [],
    [expect.stringMatching(/^recreate \w+ \w+ \w+$/)],
  ]);
  for (const service of services) expect(running(peers, service)).toEqual(wanted(peers.spec, service));
});

test("waits for roles on other peers that suffered from what was missing", async () => {
  const { docker } = peers.of("peer-3").host;
  docker.containers = docker.containers.filter(({ service }) => service !== "nginx");
  const other = peers.of("peer-1").host.docker;
  const healthy = other.containers;
  sicken(peers, "peer-1", "datanode");
  setTimeout(() => (other.containers = healthy), 1_500);
  await fix([container("nginx")]);
  expect(running(peers, "nginx")).toEqual(wanted(peers.spec, "nginx"));
});

test("restores missing files, and recreates the containers that had them mounted", async () => {
  const { host } = peers.of("peer-3");
  rmSync(join(host.dir, "rendered"), { recursive: true });
  await fix([lost("peer-3", { kind: "file", name: "nginx.conf", expected: "a file" })]);
  expect(await readdir(join(host.dir, "rendered"))).toContain("nginx.conf");
  expect(host.events.join()).toMatch(/recreate .*nginx/);
});

test("leaves alone what is no longer missing", async () => {
  await fix([container("nginx"), lost("peer-3", { kind: "file", name: SECRETS_FILE, expected: "a file" })]);
  expect(
    events(peers)
      .flat()
      .filter((e) => e.startsWith("recreate")),
  ).toEqual([]);
});

describe("a peer that has lost etcd's data", () => {
  const gone = (): Drift =>
    lost("peer-3", { kind: "data", name: dataDir(peers.spec, "etcd"), expected: "data of etcd" });
  const url = (): string => etcdPeerUrl(peers.spec, peerOf(peers.spec, "peer-3"));
  const members = (): string[] => peers.membership.known.map(({ id, name }) => `${id} ${name}`);
  const begins = (): void => {
    peers.of("peer-3").host.docker.onRecreate = (service) =>
      service === "etcd" && peers.membership.begun(url(), "peer-3");
  };

  test("gets a new etcd member, and moves the remains of a failed start aside", async () => {
    begins();
    await mkdir(join(dataDir(peers.spec, "etcd"), "member/snap"), { recursive: true });
    await fix([gone()]);
    expect(members()).toEqual(["1 peer-1", "2 peer-2", "9 peer-3"]);
    expect(await readdir(dataDir(peers.spec, "etcd"))).toEqual([expect.stringMatching(/^member\.old-/)]);
  });

  test("keeps the new member if the step runs again", async () => {
    begins();
    await fix([gone()], "rejoinEtcd peer-3");
    await mkdir(join(dataDir(peers.spec, "etcd"), "member/wal"), { recursive: true });
    await writeFile(join(dataDir(peers.spec, "etcd"), "member/wal/0.wal"), "log");
    await fix([gone()]);
    expect(members()).toEqual(["1 peer-1", "2 peer-2", "9 peer-3"]);
  });
});

test("if Pulsar's data is lost, resets Milvus' checkpoints while all roles are stopped", async () => {
  const checkpoint = Buffer.from("0a027630120908800210301800200020818080b0dd9cc406", "hex");
  peers.store.put(`${MILVUS_CHECKPOINTS}v0`, checkpoint.toString("latin1"));
  const stopped: boolean[] = [];
  peers.of("peer-2").host.docker.onRecreate = (service) => {
    if (service === "pulsar")
      stopped.push(
        peers.all.every(({ host }) => host.docker.containers.every((c) => c.service !== "datanode")),
      );
  };
  const name = dataDir(peers.spec, "pulsar");
  await fix([lost("peer-2", { kind: "data", name, expected: "data of pulsar" })], "empty pulsar");
  expect(stopped).toEqual([true]);
  const [found] = await peers.store.bytes(MILVUS_CHECKPOINTS);
  expect(found!.value).toEqual(atBeginning(checkpoint));
  expect(running(peers, "datanode")).toEqual(wanted(peers.spec, "datanode"));
});
