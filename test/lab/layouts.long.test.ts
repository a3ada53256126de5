/**
 * Deploys all examples except three-peers (see cluster.test.ts) with `cdktf deploy`, like a user: each is formed, smoke-tested, planned
 * again without changes, and destroyed. Some are also changed by an edit. Milvus 2.4 and newer are the lab's stand-ins.
 */
import { Lab } from "../../lab";
import { dataCentre, type DataCentre } from "../../tools/data-centre";
import { lastChange, restarted, startedAt } from "../support/changes";
import { eventually } from "../support/eventually";
import { addToInventory, ENDING, Example } from "../support/example";
import { outsideMinio, ownerOf, type OutsideMinio } from "../support/outside-minio";
import { onPeer, statusOf } from "../support/peers";

jest.setTimeout(15 * 60_000);

let centre: DataCentre;
let outside: OutsideMinio;
let ageIdentity: string;

interface Layout {
  readonly example: string;
  /** Lines of `resilience` that are typical for this layout. */
  readonly survives: RegExp;
  /** Containers on the first peer. */
  readonly services: string[];
  /** A text in the program, its replacement, and the containers that restart for it. */
  readonly edit?: {
    readonly from: string;
    readonly to: string;
    readonly restarts: string[];
    /** Lines in the job's log. */
    readonly told?: string[];
  };
}

const BASE = ["etcd", "nginx"];
const ROLES = ["coord", "proxy", "querynode", "datanode"];
/** On the first peer, which is Pulsar's host. */
const WITH_PULSAR = [...BASE, "proxy", "querynode", "datanode", "indexnode", "pulsar"];

const UPGRADE: Layout["edit"] = {
  from: "MilvusVersion.V2_6",
  to: 'MilvusVersion.of("v2.6.28")',
  restarts: [...ROLES, "streamingnode"].sort(),
  told: ["peer-1", "peer-2", "peer-3"].map((peer) => `${peer}: querynode: other query nodes took over first`),
};

const SPREAD: Layout["edit"] = {
  from: "...settings,",
  to: '...settings, loadBalancing: "spread", config: { "queryNode.stats.publishInterval": 2000 },',
  restarts: ["querynode"],
};

const layouts: Layout[] = [
  {
    example: "host-pools",
    survives: /a pool without its quorum stops them all; together they survive the loss of 0 peers/,
    services: [...WITH_PULSAR, "minio"],
  },
  {
    example: "external-s3",
    survives: /bucket vectors at [\d.]+, outside the cluster/,
    services: WITH_PULSAR,
    edit: SPREAD,
  },
  {
    example: "standalone",
    survives: /rocksmq: Milvus' log is on the one peer's disk/,
    services: [...BASE, "standalone", "minio"],
  },
  {
    example: "woodpecker",
    survives: /Woodpecker: Milvus' log is in the object store/,
    services: [...BASE, ...ROLES, "streamingnode", "minio"],
    edit: UPGRADE,
  },
  {
    example: "virtual-ip",
    survives: /Woodpecker: Milvus' log is in the object store/,
    services: [...BASE, ...ROLES, "streamingnode", "minio"],
  },
  {
    example: "tls",
    survives: /Pulsar: one, on peer-2/,
    services: [...BASE, ...ROLES, "indexnode", "minio"],
  },
  {
    example: "backups",
    survives: /Pulsar: one, on peer-2/,
    services: [...BASE, ...ROLES, "indexnode", "minio"],
  },
];

describe("the example", () => {
  beforeAll(async () => {
    await Lab.remove("layouts"); // from an interrupted run
    centre = await dataCentre({
      name: "layouts",
      vms: 4,
      milvus: ["2.3.5", "2.4.24", "2.5.27", "2.6.27", "2.6.28", "3.0.5"],
    });
    outside = await outsideMinio(centre.lab, centre.lab.vm(4));
    await ownerOf(outside).makeBucket("vectors");
    const { generateX25519Identity } = await import("age-encryption");
    ageIdentity = await generateX25519Identity();
    const { endpoint, caPem } = outside;
    const virtualIp = `${centre.lab.host.address.replace(/\d+$/, "10")}/24`;
    addToInventory(centre, { ...ENDING, s3: { endpoint, bucket: "vectors", caPem }, virtualIp });
  });

  afterAll(() => centre.lab.down());

  describe.each(layouts)("$example", isDeployed);
});

function isDeployed({ example: name, survives, services, edit }: Layout): void {
  let example: Example;

  beforeAll(() => {
    example = Example.copy(name, "layouts", {
      ...centre.env,
      TF_VAR_s3AccessKey: outside.accessKey,
      TF_VAR_s3SecretKey: outside.secretKey,
      TF_VAR_ageIdentity: ageIdentity,
    });
  });

  test("is formed and smoke-tested by cdktf deploy", async () => {
    const { code, output } = await example.deploy();
    expect(output).toMatch(/smoke test passed/);
    expect(code).toBe(0);
  });

  test("plans no change after that", async () => {
    const { code, output } = await example.plan();
    expect(output).toContain("No changes.");
    expect(code).toBe(0);
  });

  test("reports what it survives, and runs the right containers", async () => {
    await eventually("all is well", 90_000, async () => (await status()).health === "ok");
    const { resilience, peers } = await status();
    expect(resilience.join("\n")).toMatch(survives);
    expect(peers[0]!.components.map((c) => c.name).sort()).toEqual([...services].sort());
  });

  if (edit) describe("its program", () => isChanged(() => example, edit));

  test("leaves nothing behind when it is destroyed with its data", async () => {
    const { code, output } = await example.destroy();
    expect(output).toContain("Destroy complete!");
    expect(code).toBe(0);
    const data = "cd /var/lib/milvus-onprem && ls -d etcd minio milvus pulsar 2>/dev/null | wc -l";
    expect(await onPeer(centre.lab, 1, `docker ps -aq | wc -l; ${data}`)).toBe("0\n0");
  });
}

/** `cdktf diff`, the review and the leader all have the same steps. */
function isChanged(
  example: () => Example,
  { from, to, restarts, told = [] }: NonNullable<Layout["edit"]>,
): void {
  let reviewed: string[];

  test("is edited, and the review has the steps of cdktf diff", async () => {
    example().edit(from, to);
    reviewed = await example().shownSteps();
    expect(reviewed.length).toBeGreaterThan(3);
  });

  test("is deployed in these steps, and the next plan is empty", async () => {
    const before = await startedAt(centre.lab, [1, 2, 3]);
    const { code, output } = await example().deploy();
    expect(output).toMatch(/smoke test passed/);
    expect(code).toBe(0);
    const { id, state, steps } = await lastChange(centre.lab);
    expect([state, steps.map(({ title }) => title)]).toEqual(["succeeded", reviewed]);
    expect(restarted(before, await startedAt(centre.lab, [1, 2, 3]))).toEqual(restarts);
    const log = await onPeer(centre.lab, 1, `milvus-onprem jobs logs ${id}`);
    for (const line of told) expect(log).toContain(line);
    expect((await example().plan()).output).toContain("No changes.");
  });
}

const status = (): ReturnType<typeof statusOf> => statusOf(centre.lab, centre.lab.vm(1));
