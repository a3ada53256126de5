/** Behaviour of Milvus 2.6 that was observed with the real one, and that the lab's stand-in imitates. */
import { MilvusVersion } from "../../constructs";
import { Lab } from "../../lab";
import { MILVUS_SESSIONS } from "../../lib/milvus/sessions";
import { dataCentre } from "../../tools/data-centre";
import { lastChange } from "../support/changes";
import { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { onPeer, rootPassword, statusOf, untilHealthy } from "../support/peers";
import { Probe } from "../support/probe";

jest.setTimeout(15 * 60_000);

const NAME = "streaming";
/** So long that no test passes because a session has expired. */
const cluster = { version: MilvusVersion.V2_6, sessionTtlSeconds: 120 };

describe("Milvus 2.6", () => {
  let lab: Lab;
  let deployment: Deployment;
  let clients: Probe;

  beforeAll(async () => {
    await Lab.remove(NAME); // from an interrupted run
    const centre = await dataCentre({ name: NAME, milvus: ["2.6.27"] });
    ({ lab } = centre);
    deployment = Deployment.create(NAME, centre);
    await deployment.synth({ cluster });
    await deployment.must("apply", "-input=false", "-no-color", "-auto-approve");
    clients = await Probe.start({
      endpoints: lab.vms.map(({ address }) => `${address}:19537`),
      username: "root",
      password: await rootPassword(deployment),
      collection: "streaming",
      replicas: 2,
      pauseMs: 1_000,
    });
  });
  beforeEach(() => untilHealthy(lab, lab.vm(1)));
  afterAll(() => lab?.down());

  test.each([1, 2, 3])("status notices that the streaming node of VM %i is stuck", async (n) => {
    // Its health check and its session keep working.
    const rule = "INPUT -p tcp --dport 22222 -j DROP";
    await onPeer(lab, n, `iptables -I ${rule}`);
    try {
      await eventually("reads are reported as down", 40_000, async () => {
        const { health, service } = await statusOf(lab, lab.vm(1));
        return health !== "ok" && service?.reads.ok === false;
      });
    } finally {
      await onPeer(lab, n, `iptables -D ${rule}`);
    }
  });

  // Of three nodes and two replicas, the stand-in leaves the one with the second id alone.
  test("a streaming node stops gracefully, although it is its replica's only one", async () => {
    const listed = await onPeer(lab, 1, etcdGet(`--prefix ${MILVUS_SESSIONS}streamingnode-`));
    const sessions = listed
      .split("\n")
      .map((line) => JSON.parse(line) as { ServerID: number; Address: string });
    const { Address } = sessions.sort((a, b) => a.ServerID - b.ServerID)[1]!;
    const { index } = lab.vms.find(({ address }) => Address.startsWith(`${address}:`))!;
    await onPeer(lab, index, "docker stop milvus-streamingnode");
    expect(await onPeer(lab, index, "docker inspect -f '{{.State.ExitCode}}' milvus-streamingnode")).toBe(
      "0",
    );
    await onPeer(lab, index, "docker start milvus-streamingnode");
  });

  test("a standby takes over from a killed coordinator, long before its session expires", async () => {
    const active = (): Promise<string> => onPeer(lab, 1, etcdGet(`${MILVUS_SESSIONS}mixcoord`));
    const before = await active();
    const { index } = lab.vms.find(({ address }) => before.includes(`"${address}:`))!;
    await onPeer(lab, index, "kill -KILL $(docker inspect -f '{{.State.Pid}}' milvus-coord)");
    await eventually("another one is active", 30_000, async () => ![before, ""].includes(await active()));
    await clients.settled(3, 30_000);
    expect(await onPeer(lab, index, "milvus-onprem events")).toMatch(/end-sessions +coord +it has exited/);
  });

  test("switches to Woodpecker, after which a collection with two replicas can be read", async () => {
    await deployment.synth({ cluster, pulsarVm: null });
    const plan = (await deployment.plan()).output.replace(/\s+/g, " ");
    expect(plan).toMatch(/Woodpecker, instead of Pulsar.*restart streamingnode .*all at once.*restart coord/);
    expect((await deployment.apply()).output).toContain("Apply complete!");
    await clients.settled(5, 30_000);
    console.log(clients.noticed());
  });

  test("drains query nodes with a longer timeout", async () => {
    const change = { cluster: { ...cluster, drainTimeoutSeconds: 600 }, pulsarVm: null };
    await deployment.synth(change);
    const { output } = await deployment.apply();
    expect(output).toContain("Apply complete!");
    const log = await onPeer(lab, 1, `milvus-onprem jobs logs ${(await lastChange(lab)).id}`);
    expect(log.match(/querynode: other query nodes took over first/g)).toHaveLength(3);
    const names = "milvus-querynode milvus-streamingnode";
    expect(await onPeer(lab, 1, `docker inspect -f '{{.Config.StopTimeout}}' ${names}`)).toBe("605\n605");
  });

  test("has not lost any rows", async () => expect(await clients.stop(30_000)).toEqual([]));
});

function etcdGet(what: string): string {
  return `docker exec milvus-etcd etcdctl get --print-value-only ${what}`;
}
