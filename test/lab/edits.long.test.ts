/**
 * All kinds of changes as a user makes them: edits of the example three-peers, `cdktf diff`, a review, and `cdktf deploy`. The leader makes
 * the planned steps, and the next plan is empty. In order, in one lab.
 */
import { Lab } from "../../lab";
import { dataCentre, type DataCentre } from "../../tools/data-centre";
import { anotherImage } from "../support/another-image";
import { changes, lastChange, restarted, startedAt } from "../support/changes";
import { addToInventory, ENDING, Example } from "../support/example";
import { onPeer, untilHealthy } from "../support/peers";

jest.setTimeout(20 * 60_000);

const MILVUS = ["coord", "datanode", "indexnode", "proxy", "querynode"];
const SETTINGS = "...settings }";

interface Edit {
  readonly what: string;
  /** Texts in the program and their replacements. */
  readonly edits: readonly (readonly [from: string, to: string])[];
  /** One of the planned steps. */
  readonly step: RegExp;
  /** Services whose containers restart on the other peers. */
  readonly restarts: readonly string[];
  /** What happens to VMs before the edit. */
  readonly before?: () => Promise<unknown>;
}

/** Adds a property to the cluster. */
const property = (text: string): Edit["edits"] => [[SETTINGS, `${text}, ${SETTINGS}`]];

const EDITS: readonly Edit[] = [
  {
    what: "a rolling upgrade of Milvus",
    edits: [["v2.3.4", "v2.3.5"]],
    step: /^restart coord on peer-1, peer-3, one at a time, standbys first/,
    restarts: MILVUS,
  },
  {
    what: "a setting of Milvus",
    edits: property('config: { "queryNode.stats.publishInterval": 2000 }'),
    step: /^restart querynode on .*queryNode\.stats\.publishInterval/,
    restarts: ["querynode"],
  },
  {
    what: "a limit of a component",
    edits: property("resources: { index: { cpus: 1.5 } }"),
    step: /^restart indexnode on /,
    restarts: ["indexnode"],
  },
  {
    what: "how load balancers choose a proxy",
    edits: property('loadBalancing: "spread"'),
    step: /^write nginx\.conf on .*reload nginx/,
    restarts: [],
  },
  {
    what: "backups by a schedule",
    edits: property('backups: { schedule: "30 2 * * *", keep: { last: 3 } }'),
    step: /^record the new spec/,
    restarts: [],
  },
  {
    what: "new passwords",
    edits: property("secretsGeneration: 2"),
    step: /^rotate Milvus' root password/,
    restarts: [...MILVUS, "minio"],
  },
  {
    what: "another image of etcd",
    edits: [[SETTINGS, '...settings, images: { ...settings.images, etcd: "ANOTHER" } }']],
    step: /^restart etcd on .*its leader last/,
    restarts: ["etcd"],
    before: async () => example.edit('"ANOTHER"', JSON.stringify(await anotherImage(lab, "milvus-etcd"))),
  },
  {
    what: "other ports",
    edits: [["{ version", "{ ports: { milvus: 19540, minio: 9005 }, version"]],
    step: /^move ports \(.*milvus: 19530 → 19540/,
    restarts: ["coord", "minio", "proxy"],
  },
  {
    what: "another host for Pulsar",
    edits: [["{ host: second }", "{ host: first }"]],
    step: /^move Pulsar from peer-2 to peer-1/,
    restarts: ["coord", "pulsar"],
  },
  {
    what: "a fourth peer",
    edits: [
      ["[vm1, vm2, vm3] = vms(3)", "[vm1, vm2, vm3, vm4] = vms(4)"],
      ["new MinioWidePool", 'const fourth = new Peer(cluster, "peer-4", vm4);\nnew MinioWidePool'],
    ],
    step: /^add peer-4 to etcd/,
    restarts: [],
  },
  {
    what: "a second pool on this peer and a fifth one",
    edits: [
      ["vm4] = vms(4)", "vm4, vm5] = vms(5)"],
      [
        "new PulsarSingleton",
        'const fifth = new Peer(cluster, "peer-5", { ...vm5, roles: [] });\n' +
          'new MinioWidePool(cluster, "more", { peers: [fourth, fifth], drivesPerPeer: 4 });\nnew PulsarSingleton',
      ],
    ],
    step: /^restart minio on .*all at once/,
    restarts: ["minio"],
  },
  {
    what: "the removal of that pool",
    edits: [['new MinioWidePool(cluster, "more", { peers: [fourth, fifth], drivesPerPeer: 4 });\n', ""]],
    step: /^empty MinIO pool 2/,
    restarts: ["minio"],
  },
  {
    what: "the removal of two peers",
    edits: [
      ["vm4, vm5] = vms(5)", "vm4] = vms(4)"],
      ['const fifth = new Peer(cluster, "peer-5", { ...vm5, roles: [] });\n', ""],
      ['const fourth = new Peer(cluster, "peer-4", vm4);\n', ""],
    ],
    step: /^remove peer-4 from etcd/,
    restarts: [],
  },
  {
    what: "a new VM for a dead one",
    edits: [['"peer-3", vm3', '"peer-3", vm4']],
    step: /^remove peer-3 at [\d.]+ from etcd/,
    restarts: ["minio"],
    before: async () => {
      await onPeer(lab, 4, "find /var/lib/milvus-onprem -mindepth 1 -delete");
      await lab.kill(lab.vm(3));
    },
  },
];

let centre: DataCentre;
let lab: Lab;
let example: Example;

const started = (): Promise<Record<string, string>> => startedAt(lab, [1, 2]);

describe("the example three-peers", () => {
  beforeAll(async () => {
    await Lab.remove("edits"); // from an interrupted run
    centre = await dataCentre({ name: "edits", vms: 5, milvus: ["2.3.5", "2.3.4"] });
    ({ lab } = centre);
    addToInventory(centre, ENDING);
    example = Example.copy("three-peers", "edits", centre.env);
    example.edit("v2.3.5", "v2.3.4");
    expect((await example.deploy()).output).toMatch(/smoke test passed/);
  });

  afterAll(() => lab.down());

  test.each(EDITS)("$what: planned, reviewed, made", async ({ edits, step, restarts, before }) => {
    for (const [from, to] of edits) example.edit(from, to);
    await before?.();
    const reviewed = await example.shownSteps();
    expect(reviewed).toContainEqual(expect.stringMatching(step));
    const count = (await changes(lab)).length;
    const running = await started();
    const from = Date.now();
    const { code, output } = await example.deploy();
    expect(output).toMatch(/smoke test passed/);
    expect(code).toBe(0);
    const { state, steps } = await lastChange(lab);
    console.log(`${Math.round((Date.now() - from) / 1000)} s:\n${reviewed.join("\n")}`);
    expect([state, steps.map(({ title }) => title)]).toEqual(["succeeded", reviewed]);
    expect(await changes(lab)).toHaveLength(count + 1);
    expect(restarted(running, await started())).toEqual([...restarts].sort());
    await untilHealthy(lab, lab.vm(1));
    expect((await example.plan()).output).toContain("No changes.");
  });

  test("is destroyed, and nothing of it is left", async () => {
    const { code, output } = await example.destroy();
    expect(output).toContain("Destroy complete!");
    expect(code).toBe(0);
    for (const n of [1, 2, 4, 5]) expect(await onPeer(lab, n, "docker ps -aq | wc -l")).toBe("0");
  });
});
