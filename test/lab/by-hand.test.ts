/**
 * A cluster that is made by hand on VMs that only have Docker, with the commands from docs/getting-started/without-terraform.md. The tests build on each other in
 * order. The fourth VM is for refused joins, and joins later.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { Lab, type Vm } from "../../lab";
import type { RunResult } from "../../lab/run";
import { newToken } from "../../lib/api/token";
import type { StatusReply } from "../../lib/api/wire";
import { createCa, requestCert } from "../../lib/pki";
import { importIdText } from "../../lib/cluster/import-id";
import { dataCentre } from "../../tools/data-centre";
import { adjusted } from "../provider/support/adjusted";
import { milvusWorkspace } from "../provider/support/milvus";
import { unboxed } from "../provider/support/workspace";
import { eventually } from "../support/eventually";
import { long } from "../support/long";
import { etcdMembers, onPeer } from "../support/peers";
import { Probe } from "../support/probe";

jest.setTimeout(9 * 60_000);

let lab: Lab;
let image: string;
let images: { daemon: string; etcd: string; nginx: string };
let joinLine: string;
let joinToken: string;
/** The cluster's own token. */
let token: string;
let password: string;

beforeAll(async () => {
  await Lab.remove("by-hand"); // from an interrupted run
  const centre = await dataCentre({
    name: "by-hand",
    vms: 4,
    milvus: long ? ["2.3.5", "2.3.4"] : ["2.3.5"],
  });
  lab = centre.lab;
  ({ images } = JSON.parse(readFileSync(centre.inventory, "utf8")) as { images: typeof images });
  image = images.daemon;
});
afterAll(async () => {
  await (await Lab.attach("by-hand")).down();
});

/** The command that `init` prints for the other VMs, and its token. */
const joinCommand = (printed: string): [line: string, token: string] =>
  /echo (mopj1\.\S+) \| .*milvus-onprem join \S+:19500 -/.exec(printed) as unknown as [string, string];

/** Limit for a change in this test. */
const LONG_MS = 480_000;

/** Runs a command on a VM. */
const type = (n: number, command: string, input?: string): Promise<RunResult> =>
  lab.exec(lab.vm(n), command, { timeoutMs: LONG_MS, input });
const refused = async (n: number, command: string, why: RegExp): Promise<void> => {
  const { code, stderr, stdout } = await type(n, command);
  expect({ command, code, said: stdout + stderr }).toMatchObject({
    code: 1,
    said: expect.stringMatching(why),
  });
};
const status = async (vm: Vm): Promise<StatusReply> =>
  JSON.parse((await lab.exec(vm, "milvus-onprem status --output json")).stdout) as StatusReply;
const files = (n: number): Promise<string> =>
  onPeer(lab, n, "ls /etc/milvus-onprem 2>/dev/null | wc -l; docker ps -aq | wc -l");
const COMMAND = "/usr/local/bin/milvus-onprem";
/** Installs the command on a VM, because a teardown removes it. */
const equip = (n: number): Promise<string> =>
  onPeer(
    lab,
    n,
    `docker run --rm ${image} wrapper ${image} | sh -c 'cat > ${COMMAND} && chmod 755 ${COMMAND}'`,
  );
const started = (n: number): Promise<string> =>
  onPeer(lab, n, "docker ps -q | xargs docker inspect -f '{{.Name}} {{.Id}} {{.State.StartedAt}}' | sort");
const init = (more = ""): string =>
  `milvus-onprem init --milvus-version=v2.3.5 --ha-cluster-size=3 --cluster-name=vectors --registry=${lab.registry} ` +
  `--image etcd=${images.etcd} --image nginx=${images.nginx} ${more}`;

describe("before there is a cluster", () => {
  test("one line installs the command on a VM", async () => {
    await Promise.all([1, 2, 3, 4].map(equip));
    expect(await onPeer(lab, 1, "milvus-onprem version")).toMatch(/\d+\.\d+\.\d+/);
  });

  test("preflight reports problems, and changes nothing", async () => {
    const fit = await type(1, "milvus-onprem preflight --output json");
    expect({ ...fit, code: [0, 3].includes(fit.code) }).toMatchObject({ code: true });
    const wrong = await type(
      1,
      "milvus-onprem preflight --advertise-address 198.18.99.99 --data-root /etc/data",
    );
    expect(wrong.code).toBe(1);
    expect(wrong.stdout).toContain("the VM doesn't have the peer's address");
    expect(await files(1)).toBe("0\n0");
  });

  test("init reports all problems at once, before anything is changed", async () => {
    const wrong = await type(1, init("--milvus-version=v2.3.5 --config nonsense.key=1 --data-root /"));
    expect(wrong.code).toBe(2);
    for (const part of ["nonsense.key", "dataRoot"]) expect(wrong.stderr).toContain(part);
    await refused(
      1,
      init("--advertise-address 198.18.99.99"),
      /this VM cannot be used as it is[\s\S]*address/,
    );
    expect(await files(1)).toBe("0\n0");
  });
});

describe("gathering", () => {
  test("init prints the command with which the others join", async () => {
    const { code, stdout, stderr } = await type(1, init());
    expect({ code, stderr }).toMatchObject({ code: 0 });
    [joinLine, joinToken] = joinCommand(stdout);
    expect(joinLine).toContain(`join ${lab.vm(1).address}:19500 `);
    token = /token +(mop1\.\S+)/.exec(stdout)![1]!;
    password = /user root, password (\S+)/.exec(stdout)![1]!;
  });

  test("status says what the cluster is waiting for, without the token", async () => {
    const { health, waitingFor } = await status(lab.vm(1));
    expect({ health, waitingFor }).toMatchObject({
      health: "unformed",
      waitingFor: expect.stringMatching(/^1 of 3 peers/),
    });
    expect(waitingFor).not.toMatch(/mopj?1/);
  });

  test("init is refused if there is a cluster", () =>
    refused(1, init(), /is already peer "vm1" of cluster vectors-\w+/));

  test("a wrong token is refused: one of another cluster before it is sent, any other by the cluster", async () => {
    const stranger = newToken((await createCa("x")).certPem);
    await refused(2, joinLine.replace(joinToken, stranger), /not the one that the token was issued for/);
    const mistyped = token.replace(/^mop1\..{43}/, `mop1.${"A".repeat(43)}`);
    await refused(2, joinLine.replace(joinToken, mistyped), /rejects this token/);
    await refused(2, joinLine.replace(/(mopj1\.\d+\.).{22}/, `$1${"A".repeat(22)}`), /rejects this token/);
    expect(await files(2)).toBe("0\n0");
  });

  test("a name that exists, and a wrong clock, are refused", async () => {
    await refused(2, `${joinLine} --name vm1`, /name "vm1" belongs to the peer at/);
    await lab.skew(lab.vm(2), 300);
    await refused(2, joinLine, /clock is wrong[\s\S]*5 min/);
    await lab.skew(lab.vm(2), 0);
    expect(await files(2)).toBe("0\n0");
  });

  test("of two joins at the same time on one VM, one succeeds", async () => {
    const [a, b] = await Promise.all([type(2, joinLine), type(2, joinLine)]);
    expect([a.code, b.code].sort()).toEqual([0, 1]);
    expect((a.code === 1 ? a : b).stderr).toMatch(/is under way on this VM|already/);
    expect(a.stdout + b.stdout).toContain("2 of 3 peers");
  });

  test("a completed join can be repeated, and changes nothing", async () => {
    const again = await type(2, `${joinLine} --resume`);
    expect({ code: again.code, said: again.stdout + again.stderr }).toMatchObject({
      code: 0,
      said: expect.stringContaining("2 of 3 peers"),
    });
  });

  test("a peer of another cluster is refused, and can leave that cluster", async () => {
    expect((await type(4, init("--cluster-name=other"))).code).toBe(0);
    await refused(4, joinLine, /is already peer "vm4" of cluster other-\w+/);
    await refused(4, `${joinLine} --resume`, /peer "vm4" of another cluster/);
    expect((await type(4, "milvus-onprem teardown --data --force")).code).toBe(0);
    expect(await files(4)).toBe("0\n0");
    await equip(4);
  });

  test("after a restart, the first peer still knows who has joined", async () => {
    await onPeer(lab, 1, "docker restart milvus-onprem");
    await onPeer(
      lab,
      1,
      "until milvus-onprem status >/dev/null 2>&1 || [ $? -ne 1 ] || milvus-onprem status 2>&1 | grep -q unformed; do sleep 1; done",
    );
    expect((await status(lab.vm(1))).waitingFor).toMatch(/^2 of 3 peers have joined/);
  });
});

describe("the cluster", () => {
  test("an interrupted join is only continued on request", async () => {
    const [{ keyPem }, { keyPem: milvusKeyPem }] = [await requestCert(), await requestCert()];
    const self = { name: "vm3", address: lab.vm(3).address };
    const draft = { endpoint: `${lab.vm(1).address}:19500`, ...self, keyPem, milvusKeyPem };
    const write = "mkdir -p /etc/milvus-onprem; umask 077; cat > /etc/milvus-onprem/joining.json";
    expect((await type(3, write, JSON.stringify(draft))).code).toBe(0);
    await refused(3, joinLine, /was interrupted: wait for it, or continue with --resume/);
  });

  test("forms automatically when the third VM joins, here with the cluster's own token as an argument", async () => {
    const line = `milvus-onprem join ${lab.vm(1).address}:19500 ${token} --resume --timeout 5m`;
    const { code, stdout, stderr } = await type(3, line);
    expect({ code, stdout, stderr }).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/warning: every user of this VM can see[\s\S]*the cluster is formed/),
    });
  });

  test("status is ok on every peer, and smoke passes", async () => {
    for (const n of [1, 2, 3]) expect((await status(lab.vm(n))).health).toBe("ok");
    const smoke = await type(2, "milvus-onprem smoke");
    expect({ said: smoke.stdout + smoke.stderr, code: smoke.code }).toMatchObject({ code: 0 });
    for (const n of [1, 2, 3]) expect(smoke.stdout).toContain(`${lab.vm(n).address}:19537`);
  });

  test("[long] Terraform imports the cluster: the generated configuration plans no change, and an edit of it is applied", async () => {
    const workspace = await milvusWorkspace("");
    try {
      writeFileSync(workspace.path("token"), token, { mode: 0o600 });
      const idOf = (n: number): string => {
        const { user, address: host, privateKeyFile, hostKey } = lab.vm(n);
        const login = { user, host, privateKeyFile, hostKey, timeoutSeconds: 20 };
        return importIdText({ peers: [login], tokenFile: workspace.path("token") });
      };
      const block = (to: string, n: number): string =>
        `import {\n  to = ${to}\n  id = ${JSON.stringify(idOf(n))}\n}\n`;
      const peers = [1, 2, 3].map((n) => block(`milvus_peer.vm${n}`, n));
      const all = [block("milvus_credentials.cluster", 2), ...peers, block("milvus_cluster.vectors", 1)];
      workspace.configure(all.join(""));
      const generated = await workspace.plan("-generate-config-out=generated.tf");
      expect(unboxed(generated.output)).toContain("Secrets of cluster vectors are missing");
      const config = adjusted(workspace.read("generated.tf"));
      workspace.write("generated.tf", config);
      const planned = await workspace.plan();
      expect(planned.output).toContain("5 to import, 0 to add, 0 to change, 0 to destroy");
      const applied = await workspace.apply({ TF_LOG: "info" });
      expect(applied.output).toContain("5 imported, 0 added, 0 changed, 0 destroyed");
      workspace.configure("");
      const again = await workspace.plan();
      expect({ code: again.code, output: again.output }).toMatchObject({ code: 0 });
      for (const text of [config, planned.output, applied.output, again.output])
        for (const secret of [token, password, "PRIVATE KEY"]) expect(text.includes(secret)).toBe(false);
      expect(await workspace.attributes("milvus_credentials.cluster")).toMatchObject({
        milvus_root_password: password,
      });

      const kept = await started(3);
      const spread = config.replace(/(load_balancing +)= null/, '$1= "spread"');
      // An import can't know install_docker. Setting it changes the milvus_peers in place.
      workspace.write("generated.tf", spread.replace(/(install_docker +)= false/g, "$1= true"));
      const edited = await workspace.plan();
      expect(edited.output).toContain("0 to add, 4 to change, 0 to destroy");
      expect(edited.output).toMatch(/\+ ".*nginx/);
      expect((await workspace.apply()).output).toContain("0 added, 4 changed, 0 destroyed");
      expect(await started(3)).toBe(kept);
      expect(await onPeer(lab, 3, "cat /etc/milvus-onprem/rendered/nginx.conf")).toContain("least_conn");
      expect((await workspace.plan()).code).toBe(0);
      expect((await status(lab.vm(1))).health).toBe("ok");
    } finally {
      workspace.remove();
    }
  });

  test("[long] certificates are renewed on all ports under load, and only Milvus' roles are recreated", async () => {
    const ports = [2379, 2380, 9000, 19500];
    const ends = async (n: number): Promise<string[]> =>
      Promise.all(
        ports.map((port) =>
          onPeer(
            lab,
            n,
            `docker exec milvus-onprem node -e 'const tls=require("tls"),fs=require("fs"),d="/etc/milvus-onprem/tls/";` +
              `const s=tls.connect({host:"${lab.vm(n).address}",port:${port},rejectUnauthorized:false,` +
              `cert:fs.readFileSync(d+"peer.crt"),key:fs.readFileSync(d+"peer.key")},()=>{` +
              `console.log(new Date(s.getPeerCertificate().valid_to).toISOString());process.exit(0)});'`,
          ),
        ),
      );
    const containers = (n: number): Promise<string> =>
      onPeer(
        lab,
        n,
        "docker inspect -f '{{.Name}} {{.Id}} {{.State.StartedAt}}' milvus-etcd milvus-minio milvus-nginx milvus-onprem",
      );
    const proxies = (): Promise<string[]> =>
      Promise.all([1, 2, 3].map((n) => onPeer(lab, n, "docker inspect -f '{{.Id}}' milvus-proxy")));
    const before = await Promise.all([1, 2, 3].map(ends));
    const [kept, roles] = [await Promise.all([1, 2, 3].map(containers)), await proxies()];
    const endpoints = [1, 2, 3].map((n) => `${lab.vm(n).address}:19537`);
    const as = { username: "root", password };
    const clients = await Probe.start({ endpoints, ...as, collection: "renewed", replicas: 1 });
    await clients.settled(20, 120_000);
    const { code, stdout, stderr } = await type(2, "milvus-onprem renew-certificates --all");
    expect({ code, said: stdout + stderr }).toMatchObject({ code: 0 });
    await clients.settled(20, 120_000);
    console.log(clients.noticed());
    expect(await clients.stop()).toEqual([]);
    for (const [i, found] of (await Promise.all([1, 2, 3].map(ends))).entries())
      for (const [j, end] of found.entries())
        expect(Date.parse(end)).toBeGreaterThan(Date.parse(before[i]![j]!));
    expect(await Promise.all([1, 2, 3].map(containers))).toEqual(kept);
    for (const [i, id] of (await proxies()).entries()) expect(id).not.toBe(roles[i]);
    expect(await onPeer(lab, 1, "milvus-onprem renew-certificates")).toContain(
      "no certificate needs to be renewed yet",
    );
    expect((await status(lab.vm(1))).health).toBe("ok");
  });

  test("[long] a fourth VM joins through any peer, with a token from there, after an interruption; nothing restarts on the other peers", async () => {
    const before = await Promise.all([1, 2, 3].map(started));
    await refused(4, `${joinLine} --name vm2`, /belongs to the peer at .*--replace vm2/);
    const made = await onPeer(lab, 2, "milvus-onprem join-token --valid 10m --output json");
    const { join: line } = JSON.parse(made) as { join: string };
    expect(line).toContain(lab.vm(2).address);
    const first = type(4, line);
    const running = "milvus-onprem jobs list --type converge --state running --output json";
    await eventually("the leader takes it in", 60_000, async () =>
      (await onPeer(lab, 1, running)).includes(lab.vm(4).address),
    );
    await onPeer(lab, 4, "pkill -INT -f '^docker run .* join '");
    expect(await first).toMatchObject({ code: 1, stderr: expect.stringContaining("continues") });
    const joined = await onPeer(lab, 4, `${line} --resume`, LONG_MS);
    expect(joined).toContain(`vm4 at ${lab.vm(4).address} is a peer of vectors`);
    const { health, peers } = await status(lab.vm(4));
    expect([health, peers.map(({ name }) => name)]).toEqual(["ok", ["vm1", "vm2", "vm3", "vm4"]]);
    expect(await Promise.all([1, 2, 3].map(started))).toEqual(before);
    expect(await etcdMembers(lab)).toEqual(["vm1", "vm2", "vm3", "vm4"]);
  });

  test("[long] one command installs another patch of Milvus on all peers", async () => {
    await onPeer(lab, 1, "milvus-onprem upgrade v2.3.4 --yes", LONG_MS);
    for (const n of [1, 2, 3, 4])
      expect(await onPeer(lab, n, "docker inspect -f '{{.Config.Image}}' milvus-proxy")).toMatch(
        /:v2\.3\.4$/,
      );
  });

  test("[long] one command moves Pulsar", async () => {
    await onPeer(lab, 1, "milvus-onprem migrate-pulsar vm2 --yes", LONG_MS);
    expect(await onPeer(lab, 2, "docker inspect -f '{{.State.Running}}' milvus-pulsar")).toBe("true");
  });

  test("[long] a command on another peer removes a peer, which can then be set up again", async () => {
    const out = "milvus-onprem remove-node vm4 --yes";
    const itself = await type(4, out);
    expect([itself.code, itself.stderr]).toEqual([
      2,
      expect.stringContaining("run the command on a peer that stays"),
    ]);
    await onPeer(lab, 1, out, LONG_MS);
    expect((await status(lab.vm(1))).peers.map(({ name }) => name)).toEqual(["vm1", "vm2", "vm3"]);
    expect(await onPeer(lab, 4, "docker ps -aq --filter label=com.docker.compose.project=milvus")).toBe("");
    await onPeer(lab, 4, "milvus-onprem teardown --data --force");
    await equip(4);
  });

  test("only root can read files with secrets, and no process list, container or log has them", async () => {
    for (const n of [1, 2, 3]) {
      expect(
        await onPeer(
          lab,
          n,
          "ls /etc/milvus-onprem/gathering.json /etc/milvus-onprem/joining.json 2>/dev/null || true",
        ),
      ).toBe("");
      expect(await onPeer(lab, n, "stat -c %a /etc/milvus-onprem/secrets.json")).toBe("600");
      const seen = await onPeer(
        lab,
        n,
        "ps -eo args; docker ps -aq | xargs docker inspect; docker logs milvus-onprem 2>&1; " +
          "find /etc/milvus-onprem -type f -perm /044 -exec cat {} +",
      );
      for (const secret of [token, joinToken, password, "PRIVATE KEY"])
        expect(seen.includes(secret)).toBe(false);
    }
  });

  test("teardown removes one VM, names the remaining ones, and keeps the data; a new cluster doesn't start with that data", async () => {
    const { code, stderr } = await type(3, "milvus-onprem teardown --force");
    expect({ code, stderr }).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("vm1, vm2 still belong"),
    });
    expect(await files(3)).toBe("0\n0");
    expect(await onPeer(lab, 3, "ls /var/lib/milvus-onprem")).toMatch(/etcd[\s\S]*minio/);
    await equip(3);
    await refused(3, init(), /holds data of an earlier cluster/);
  });

  test("[long] a new VM replaces a lost one, and MinIO rebuilds its drives", async () => {
    await onPeer(lab, 4, `${joinLine} --replace vm3`, LONG_MS);
    const { health, peers } = await status(lab.vm(1));
    expect([health, peers[2]]).toMatchObject(["ok", { name: "vm3", address: lab.vm(4).address }]);
    await onPeer(lab, 2, "milvus-onprem smoke");
    await onPeer(lab, 4, "milvus-onprem teardown --data --force");
    await equip(4);
  });

  test("one command makes a standalone cluster on one VM", async () => {
    const alone = init("--mode=standalone --cluster-name=alone").replace("--ha-cluster-size=3", "");
    const { code, stdout, stderr } = await type(4, alone);
    expect({ code, stdout, stderr }).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("its health is ok"),
    });
    expect(stderr).not.toMatch(/tini/i);
    const gone = await type(4, "milvus-onprem teardown --data --force");
    expect({ code: gone.code, stderr: gone.stderr }).toMatchObject({ code: 0 });
    expect(await onPeer(lab, 4, "find /var/lib/milvus-onprem -type f | wc -l")).toBe("0");
  });
});

describe("with a pool for each VM", () => {
  test("[long] a VM that joins later can have its own pool, too", async () => {
    const prepareAgain = async (n: number): Promise<void> => {
      await equip(n);
      await type(n, "milvus-onprem teardown --data --force");
      await equip(n);
    };
    await Promise.all([1, 2, 3].map(prepareAgain));
    const { stdout } = await type(1, init("--pool-per-host").replace("size=3", "size=2"));
    const [line] = joinCommand(stdout);
    await onPeer(lab, 2, line, LONG_MS);
    await onPeer(lab, 3, `${line} --own-pool 4`, LONG_MS);
    const { health, peers } = await status(lab.vm(3));
    const drives = peers.map(({ components }) => components.find(({ name }) => name === "minio")?.detail);
    expect([health, drives]).toEqual(["ok", ["4/4 drives", "4/4 drives", "4/4 drives"]]);
  });
});
