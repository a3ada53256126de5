import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RescueMember, type RescueTurn } from "../../../../lib/daemon/rescue/member";
import { Holds } from "../../../../lib/daemon/supervisor/containers/holds";
import type { TaskContext } from "../../../../lib/daemon/tasks/task";
import type { Docker } from "../../../../lib/docker/interface";
import type { EtcdAdmin } from "../../../../lib/etcd/admin";
import { identityOf, MemoryLog, specOf } from "../support";

const [run, newer] = ["20260102T030405Z-rescue-00000000", "20260102T030406Z-rescue-00000001"];

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), "milvus-onprem-member-"));
});
afterEach(() => rm(dir, { recursive: true, force: true }));

/** peer-1 has replaced an earlier VM, and etcd has a disk of its own. */
function peer(serves: () => Promise<boolean> = async () => true, version = "v2.3.5", milvus = ["proxy"]) {
  const base = { ...specOf(dir), version };
  const peers = base.peers.map((p, i) => (i === 0 ? { ...p, instance: "7f" } : p));
  const spec = { ...base, peers, dataDirs: { etcd: join(dir, "disk") } };
  const programs: Parameters<Docker["run"]>[0][] = [];
  const started: string[] = [];
  const stopped: string[] = [];
  const docker = {
    run: async (program: (typeof programs)[number]) => (programs.push(program), { exitCode: 0 }),
    components: {
      list: async () => ["etcd", "minio", "nginx", "pulsar", ...milvus].map((service) => ({ service })),
      stop: async (service: string) => stopped.push(service),
      start: async (service: string) => started.push(service),
    },
  };
  const ctx = { spec, config: { identity: identityOf(dir) }, adapters: { docker }, holds: new Holds() };
  const turn: RescueTurn = {};
  const admin = { serves } as unknown as EtcdAdmin;
  const { steps } = new RescueMember(
    { log: new MemoryLog().log, turn },
    ctx as unknown as TaskContext,
    admin,
  );
  return { steps, turn, programs, started, stopped };
}

test("restores a replaced member under its own name, and to etcd's own disk", async () => {
  const { steps, programs } = peer();
  await steps.freeze({ run, rejoin: true });
  await steps.prepare({ run, file: `${run}.db`, members: ["peer-1", "peer-2"] });
  expect(programs[0]!.command.join(" ")).toMatch(
    /--name peer-1\.7f --initial-cluster peer-1\.7f=\S+,peer-2=/,
  );
  expect(programs[0]!.binds![0]).toContain(join(dir, "disk"));
});

test("a run that a newer one has replaced stops moving segments, and doesn't start Milvus", async () => {
  const { steps, turn, started } = peer(async () => {
    await steps.freeze({ run: newer, rejoin: true });
    return true;
  });
  await steps.freeze({ run, rejoin: true });
  const { signal } = turn.cancel!;
  await expect(steps.start({ run })).rejects.toThrow(`${newer} is newer`);
  expect([signal.aborted, started]).toEqual([true, ["etcd"]]);
});

test.each([
  ["v2.3.5", ["coord", "proxy", "querynode", "datanode", "indexnode"]],
  ["v2.6.27", ["coord", "proxy", "querynode", "datanode", "streamingnode"]],
  ["v2.6.27", ["standalone"]],
  // An unfinished upgrade has started a role that the current version lacks.
  ["v2.5.27", ["indexnode", "streamingnode"]],
])(
  "stops every container of Milvus %s before etcd, and starts it afterwards: %j",
  async (version, milvus) => {
    const { steps, started, stopped } = peer(undefined, version, milvus);
    await steps.freeze({ run, rejoin: true });
    expect(stopped).toEqual([...milvus, "etcd"]);
    await steps.start({ run });
    expect(started).toEqual(["etcd", ...milvus]);
  },
);
