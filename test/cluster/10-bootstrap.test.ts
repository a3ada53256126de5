/** `terraform apply` bootstraps the cluster that the files of this folder share. The tests build on each other. */
import { Lab } from "../../lab";
import type { Deployment, Outcome } from "../support/deployment";
import { onPeer, rootPassword, statusFromCli, statusOf, untilHealthy } from "../support/peers";
import { eventually } from "../support/eventually";
import { mc } from "../support/mc";
import { Probe } from "../support/probe";
import { pymilvus, pythonWithPymilvus } from "../support/pymilvus";
import { SECRET_SETTING, sharedVms } from "../support/shared-cluster";
import { SHARED } from "../support/shared-lab";

jest.setTimeout(15 * 60_000);

let lab: Lab;
let deployment: Deployment;
let formed: Outcome;

beforeAll(async () => {
  await Lab.remove(SHARED); // from an earlier run
  ({ lab, deployment } = await sharedVms());
  await deployment.synth({ virtualIp: undefined });
  formed = await deployment.apply();
});

const COMPOSE = "/etc/milvus-onprem/rendered/docker-compose.yml";
const lastLine = (text: string): string => text.split("\n").at(-1)!;
const endpoints = (): string[] => lab.vms.map((vm) => `${vm.address}:19537`);

describe("forming", () => {
  test("terraform apply forms the cluster", () => {
    expect(formed.output).toContain("Apply complete!");
    expect(formed.code).toBe(0);
  });

  test("the outputs have the load balancers of all peers", async () => {
    expect(await deployment.output<string[]>("endpoints")).toEqual(endpoints());
    expect(endpoints()).toContain(await deployment.output("endpoint"));
  });

  test("a second plan shows no changes", async () => {
    const { code, output } = await deployment.plan("-detailed-exitcode");
    expect(output).toContain("No changes.");
    expect(code).toBe(0);
  });

  test("status is the same on all peers: all components are healthy, and there is one leader", async () => {
    const replies = await Promise.all(lab.vms.map((vm) => statusFromCli(lab, vm)));
    for (const reply of replies) {
      expect(reply.health).toBe("ok");
      expect(reply.leader).toEqual(replies[0]!.leader);
      expect(reply.peers.flatMap((p) => p.components.filter((c) => c.health !== "healthy"))).toEqual([]);
    }
    expect(deployment.attributes("milvus_cluster")).toMatchObject({
      generation: replies[0]!.cluster!.generation,
      id: replies[0]!.cluster!.id,
      endpoints: replies[0]!.endpoints,
    });
  });
});

describe("the components' own tools", () => {
  test("etcdctl: three members, and one of them is the leader", async () => {
    const out = await onPeer(lab, 1, "docker exec milvus-etcd etcdctl endpoint status --cluster -w json");
    const members = JSON.parse(out) as { Status: { leader: string; header: { member_id: string } } }[];
    expect(members).toHaveLength(3);
    expect(new Set(members.map((m) => m.Status.leader)).size).toBe(1);
  });

  test("mc admin info: twelve drives online", async () => {
    const info = await minioInfo();
    expect(info.info.servers.flatMap((s) => s.drives.map((d) => d.state))).toEqual(Array(12).fill("ok"));
  });

  test("a pymilvus program inserts and finds vectors through all load balancers", async () => {
    const password = await rootPassword(deployment);
    await pythonWithPymilvus();
    const outputs = await Promise.all(endpoints().map((endpoint) => pymilvus(endpoint, password)));
    for (const output of outputs) expect(output).toContain("found 5 of 5");
  });

  test("the daemons ignore and report what somebody else writes into their records in etcd", async () => {
    const key = `/milvus-onprem/${deployment.attributes("milvus_cluster").id}/token`;
    const logs = (n: number): Promise<string> => onPeer(lab, n, "docker logs milvus-onprem 2>&1");
    const etcdctl = (command: string): Promise<string> =>
      onPeer(lab, 1, `docker exec milvus-etcd etcdctl ${command}`);
    await eventually("they all go by signed records alone", 60_000, async () => {
      const all = await Promise.all([1, 2, 3].map(logs));
      return all.every((log) => log.includes("are ignored unless a daemon has signed them"));
    });
    const forged = JSON.stringify({ generation: 9, sha256: "a".repeat(64) });
    await etcdctl(`put ${key} '${forged}'`);
    await eventually("each peer reports it", 30_000, async () => {
      const all = await Promise.all([1, 2, 3].map(logs));
      return all.every((log, i) => log.includes(`RECORD_FORGED_ALERT node=peer-${i + 1} key=${key}`));
    });
    await etcdctl(`del ${key}`);
    expect((await deployment.plan("-detailed-exitcode")).code).toBe(0);
  });

  test("the smoke command succeeds on a peer", async () => {
    expect(await onPeer(lab, 3, "milvus-onprem smoke")).toMatch(/198\.18\.\d+\.13:19537/);
  });
});

test("a virtual IP is added to the running cluster", async () => {
  await deployment.synth();
  expect((await deployment.apply()).output).toContain("Apply complete!");
  expect((await statusOf(lab, lab.vm(1))).virtualIp).toMatchObject({
    peer: expect.any(String),
    reachable: true,
  });
});

describe("secrets", () => {
  test("are in no plan, process list, container configuration, log or world-readable file", async () => {
    const secrets = secretsOf(deployment);
    const plan =
      (await deployment.plan("-out=secrets.plan")).output +
      (await deployment.must("show", "-no-color", "secrets.plan"));
    const seen = await Promise.all(
      [1, 2, 3].flatMap((n) =>
        [
          "ps -eo args",
          "docker ps -aq | xargs docker inspect",
          "for c in $(docker ps -aq); do docker logs $c 2>&1; done",
          "find /etc/milvus-onprem /var/lib/milvus-onprem -type f -perm /044 -size -1M -exec cat {} + | tr -d '\\000'",
        ].map((command) => onPeer(lab, n, command)),
      ),
    );
    for (const [name, value] of Object.entries(secrets)) {
      const where = [plan, formed.output, ...seen].findIndex((text) => text.includes(value));
      expect({ secret: name, where }).toEqual({ secret: name, where: -1 });
    }
  });

  test("may be settings of Milvus, which only its own file has", async () => {
    const file = await onPeer(lab, 1, "cat /etc/milvus-onprem/rendered/milvus.yaml");
    expect(file).toContain(`format: ${Object.values(SECRET_SETTING)[0]}`);
  });

  test("Milvus refuses its well-known password, and etcd and MinIO refuse clients without credentials", async () => {
    await expect(pymilvus(endpoints()[0]!, "Milvus")).rejects.toThrow(/auth check failure|incorrect/i);
    const vm = lab.vm(1);
    const etcd = `curl -sk --max-time 5 https://${vm.address}:2379/health; echo "exit $?"`;
    expect(await onPeer(lab, 2, etcd)).not.toContain('"health":"true"');
    const minio = `curl -sk -o /dev/null -w '%{http_code}' https://${vm.address}:9000/milvus-bucket/`;
    expect(await onPeer(lab, 2, minio)).toBe("403");
  });
});

describe("[long] stops of the whole cluster", () => {
  const COMPONENTS = "docker ps -a --filter label=com.docker.compose.project=milvus --format '{{.Names}}'";
  let clients: Probe;

  test("after a power cut of all VMs, the cluster serves again without a command", async () => {
    const password = await rootPassword(deployment);
    const o = { endpoints: endpoints(), username: "root", password, collection: "power", replicas: 1 };
    clients = await Probe.start(o);
    await clients.settled(20, 60_000);
    await Promise.all(lab.vms.map((vm) => lab.kill(vm)));
    const back = Date.now();
    await Promise.all(lab.vms.map((vm) => lab.start(vm)));
    await clients.settled(20, 240_000);
    console.log(
      `clients are served again ${Math.round((Date.now() - back) / 1000)} s after the power is back`,
    );
    await untilHealthy(lab, lab.vm(1), 120_000);
  });

  test("a stopped cluster only runs etcd, reports that everywhere, and stays stopped", async () => {
    const told = await alerts();
    console.log(lastLine(await onPeer(lab, 1, "milvus-onprem stop --yes")));
    for (const vm of lab.vms) {
      expect(await onPeer(lab, vm.index, COMPONENTS)).toBe("milvus-etcd");
      // A daemon learns it from etcd.
      await eventually(
        `${vm.name} says so`,
        10_000,
        async () => (await statusOf(lab, vm)).health === "stopped",
      );
    }
    await onPeer(lab, 3, "docker restart milvus-onprem");
    await onPeer(lab, 3, `docker exec milvus-onprem docker compose -p milvus -f ${COMPOSE} up -d nginx`);
    await eventually(
      "what does not belong there is removed",
      60_000,
      async () => (await onPeer(lab, 3, COMPONENTS)) === "milvus-etcd",
    );
    expect(await alerts()).toEqual(told);
    const { code, output } = await deployment.plan();
    expect([code, output]).toEqual([0, expect.stringContaining("is stopped")]);
  });

  test("serves again after a start, with all acknowledged rows", async () => {
    console.log(lastLine(await onPeer(lab, 2, "milvus-onprem start")));
    await clients.settled(20, 120_000);
    expect(await clients.stop()).toEqual([]);
    await untilHealthy(lab, lab.vm(3), 60_000);
    expect((await deployment.plan("-detailed-exitcode")).code).toBe(0);
  });

  /** Lines from the logs of all daemons, except for those about the peers that were disconnected before. */
  async function alerts(): Promise<string[]> {
    const look = "docker logs milvus-onprem 2>&1 | grep -E '^(PEER_DOWN|COMPONENT)' || true";
    return Promise.all(lab.vms.map((vm) => onPeer(lab, vm.index, look)));
  }
});

interface MinioInfo {
  info: { servers: { drives: { state: string }[] }[] };
}

async function minioInfo(): Promise<MinioInfo> {
  return JSON.parse(await mc(lab, "mc admin info --json lab")) as MinioInfo;
}

/** All sensitive values in Terraform's state. */
function secretsOf(d: Deployment): Record<string, string> {
  const attributes = d.attributes("milvus_credentials") as Record<string, string>;
  const names = [
    "token",
    "minio_root_password",
    "milvus_root_password",
    "minio_password",
    "pulsar_token_key",
    "pulsar_token",
  ];
  const key = attributes.ca_key_pem!.split("\n")[1]!;
  return {
    ...Object.fromEntries(names.map((name) => [name, attributes[name]!])),
    ca_key_pem: key,
    ...SECRET_SETTING,
  };
}
