/**
 * What somebody removes on a VM is restored, and changes of a peer's resource don't change the VM. The tests build on each other in order,
 * and leave the shared cluster healthy.
 */
import { startedAt } from "../support/changes";
import type { Outcome, Variation } from "../support/deployment";
import { eventually } from "../support/eventually";
import { etcdMembers, onPeer, rootPassword, untilHealthy } from "../support/peers";
import { pymilvus } from "../support/pymilvus";
import { sharedCluster, type SharedCluster } from "../support/shared-cluster";

jest.setTimeout(30 * 60_000);

let shared: SharedCluster;
beforeAll(async () => {
  shared = await sharedCluster();
});

const DATA = "/var/lib/milvus-onprem";
const CONFIG = "/etc/milvus-onprem";
const DAEMON = "docker rm -f milvus-onprem";

const unboxed = (output: string): string => output.replace(/[│╷╵]/g, " ").replace(/\s+/g, " ");

async function expectHealthy(): Promise<void> {
  const { lab, deployment } = shared;
  await untilHealthy(lab, lab.vm(1));
  expect((await etcdMembers(lab)).map((name) => name.split(".")[0])).toEqual(["peer-1", "peer-2", "peer-3"]);
  const { code, output } = await deployment.plan("-detailed-exitcode");
  expect(code === 0 ? "" : output).toBe(""); // prints what the plan would change
  const password = await rootPassword(deployment);
  for (const { address } of lab.vms)
    expect(await pymilvus(`${address}:19537`, password)).toContain("found 5 of 5");
}

async function applied(...args: string[]): Promise<Outcome> {
  const { code, output } = await shared.deployment.apply(...args);
  expect(code === 0 ? "" : output).toBe(""); // prints why it failed
  return { code, output };
}

/** Runs a command on VMs, by their numbers. The next plan must name what is missing, and its apply must restore it. */
async function expectRestored(commands: Record<number, string>, named: readonly string[]): Promise<void> {
  for (const [vm, command] of Object.entries(commands)) await onPeer(shared.lab, Number(vm), command);
  const planned = unboxed((await shared.deployment.plan()).output);
  for (const words of named) expect(planned).toContain(words);
  await applied();
  await expectHealthy();
}

test("a killed daemon restarts without an apply, but a stopped one doesn't", async () => {
  const runs = "docker inspect -f '{{.State.Running}}' milvus-onprem";
  const { lab } = shared;
  await onPeer(lab, 3, "docker kill milvus-onprem");
  await eventually("it runs", 30_000, async () => (await onPeer(lab, 3, runs)) === "true");
  await onPeer(lab, 3, "docker stop milvus-onprem; sleep 10");
  expect(await onPeer(lab, 3, runs)).toBe("false");
  await onPeer(lab, 3, "docker start milvus-onprem");
  await expectHealthy();
});

test("restores the daemon and its configuration", () =>
  expectRestored({ 3: `${DAEMON}; rm -r ${CONFIG}` }, [
    "container milvus-onprem",
    `${CONFIG}/secrets.json: nothing`,
  ]));

test.each<[string, Record<number, string>, string[]]>([
  [
    "a daemon, another one's image, and an identity",
    {
      1: DAEMON,
      2: "docker rmi -f $(docker inspect -f '{{.Config.Image}}' milvus-onprem)",
      3: `rm ${CONFIG}/identity.json`,
    },
    ["container milvus-onprem", "image ", `${CONFIG}/identity.json`],
  ],
  [
    "rendered files, and another peer's secrets and certificates",
    { 1: `rm -r ${CONFIG}/rendered`, 3: `rm -r ${CONFIG}/secrets.json ${CONFIG}/tls ${CONFIG}/milvus-tls` },
    ["nginx.conf: nothing", `${CONFIG}/secrets.json: nothing`, `${CONFIG}/tls/peer.key`],
  ],
  [
    "containers",
    {
      1: "docker rm -f milvus-nginx milvus-querynode",
      2: "docker rm -f milvus-pulsar",
      3: "docker rm -f $(docker ps -aq --filter label=com.docker.compose.project=milvus)",
    },
    ["the container of nginx: nothing", "the container of pulsar: nothing", "the container of etcd: nothing"],
  ],
  [
    "data that other peers have, and the daemon's state",
    { 1: `rm -r ${DATA}/minio/drive2`, 3: `${DAEMON}; rm -r ${DATA}/etcd ${DATA}/milvus ${DATA}/daemon` },
    [
      "drive2: nothing instead of data of minio",
      "give peer-3 a new etcd member",
      `${DATA}/daemon/state.json: nothing`,
    ],
  ],
  [
    "the data of Pulsar, after a warning",
    { 2: `rm -r ${DATA}/pulsar` },
    ["start Pulsar empty on peer-2", "not yet flushed to the object store are lost"],
  ],
])("restores %s", (_, commands, named) => expectRestored(commands, named));

describe("a VM that stays the same is neither prepared again nor cleaned", () => {
  let before: Record<string, string>;
  const containers = (): Promise<Record<string, string>> => startedAt(shared.lab, [1, 2, 3]);
  beforeAll(async () => {
    before = await containers();
  });
  afterEach(async () => {
    expect(await containers()).toEqual(before);
    await expectHealthy();
  });

  const RENAMED: Variation = { peers: { 3: { id: "db-3" } } };
  const addressOf = async (peer: string): Promise<string> => {
    const { output } = await shared.deployment.terraform("state", "list");
    return output.split("\n").find((line) => line.startsWith("milvus_peer") && line.includes(peer))!;
  };

  test("when its Peer gets another id", async () => {
    await shared.deployment.synth(RENAMED);
    expect((await applied()).output).toContain("0 added, 0 changed, 0 destroyed");
  });

  test("when its milvus_peer is replaced, and then lost from the state", async () => {
    await applied(`-replace=${await addressOf("db-3")}`);
    await shared.deployment.must("state", "rm", await addressOf("db-3"));
    await applied();
  });

  test("when somebody tries to swap the VMs of two peers, which is refused, also with -target", async () => {
    const { lab, deployment } = shared;
    const of = (n: number): { address: string; ssh: Record<string, unknown> } => {
      const { address, hostKey, privateKeyFile } = lab.vm(n);
      return { address, ssh: { hostKey, privateKeyFile } };
    };
    await deployment.synth({ peers: { 1: of(3), 3: { id: "db-3", ...of(1) } } });
    for (const target of [[], [`-target=${await addressOf("peer-1")}`]]) {
      const { code, output } = await deployment.apply(...target);
      expect(code).toBe(1);
      expect(unboxed(output)).toContain("Cannot change address of peer-1");
    }
    await deployment.synth(RENAMED);
  });

  test("when its Peer gets its first id back, which is another resource for Terraform", async () => {
    await shared.deployment.synth();
    expect((await applied()).output).toContain("1 added");
  });
});
