import { join } from "node:path";
import { existsSync, readFileSync, statSync } from "node:fs";
import { createPrivateKey, X509Certificate } from "node:crypto";
import type { FormProgress, FormRequest, HealthReply, JoinRequest } from "../../../../lib/api/wire";
import type { PeerSpec } from "../../../../lib/cluster/spec";
import { Bootstrap } from "../../../../lib/daemon/joining/bootstrap";
import { type PendingCluster, PendingClusterFile } from "../../../../lib/daemon/joining/pending-cluster";
import { type CertifiedKey, createCa, requestCert } from "../../../../lib/pki";
import { Redactor } from "../../../../lib/util/redact";
import { version } from "../../../../package.json";
import { eventually } from "../../../support/eventually";
import { identityOf, MemoryLog, SECRETS, temporaryDir } from "../support";

const dir = temporaryDir();
const DATA_ROOT = "/var/lib/milvus-onprem";

/** A peer's daemon that does what a test says. */
class FakeDaemon {
  up = true;
  progress: FormProgress["state"] = "idle";
  error: string | undefined;
  readonly requests: FormRequest[] = [];
  /** Results of the attempts to form the cluster. The last one is repeated. */
  outcomes: FormProgress["state"][] = ["done"];

  constructor(readonly peer: string) {}

  async health(): Promise<HealthReply> {
    if (!this.up) throw new Error("connection refused");
    return { status: "ok", state: "unjoined" };
  }
  async form(request: FormRequest): Promise<FormProgress> {
    this.requests.push(request);
    this.progress = this.outcomes.length > 1 ? this.outcomes.shift()! : this.outcomes[0]!;
    return this.formProgress();
  }
  async formProgress(): Promise<FormProgress> {
    return { peer: this.peer, state: this.progress, steps: [], error: this.error };
  }
}

let ca: CertifiedKey;
let daemons: Map<string, FakeDaemon>;
let log: MemoryLog;
let formed: number;
const open: Bootstrap[] = [];

beforeAll(async () => {
  ca = await createCa("vectors CA");
});
beforeEach(() => {
  daemons = new Map();
  log = new MemoryLog();
  formed = 0;
});
afterEach(async () => {
  await Promise.all(open.splice(0).map((g) => g.stop()));
});

const daemon = ({ name }: Pick<PeerSpec, "name">): FakeDaemon => {
  const found = daemons.get(name) ?? new FakeDaemon(name);
  daemons.set(name, found);
  return found;
};
const file = (): PendingClusterFile => new PendingClusterFile(dir.path());

function pending(change: Partial<PendingCluster> = {}): PendingCluster {
  return {
    template: {
      name: "vectors",
      version: "v2.3.5",
      storage: { drivesPerPeer: 4 },
      queue: { pulsarSingleton: { host: "peer-1" } },
      dataRoot: DATA_ROOT,
    },
    expected: 3,
    secrets: SECRETS,
    caKeyPem: ca.keyPem,
    peers: [
      { name: "peer-1", address: "198.18.0.11", keySha256: "first", hostname: "vm1", clockOffsetMs: 0 },
    ],
    ...change,
  };
}

/** Starts the first peer's daemon. */
async function start(): Promise<Bootstrap> {
  const bootstrap = await Bootstrap.open({
    identity: identityOf(DATA_ROOT),
    caPem: ca.certPem,
    file: file(),
    daemon,
    redactor: new Redactor(),
    log: log.log,
    onFormed: () => void formed++,
    retryMs: 10,
    lookMs: 10,
  });
  open.push(bootstrap!);
  bootstrap!.start();
  return bootstrap!;
}

async function begun(change: Partial<PendingCluster> = {}): Promise<Bootstrap> {
  await file().save(pending(change));
  return start();
}

async function request(n: number, change: Partial<JoinRequest> = {}): Promise<JoinRequest> {
  const [{ csrPem }, { csrPem: milvusCsrPem }] = [await requestCert(), await requestCert()];
  return {
    name: `peer-${n}`,
    address: `198.18.0.1${n}`,
    hostname: `vm${n}`,
    clockMs: Date.now(),
    csrPem,
    milvusCsrPem,
    daemonVersion: version,
    dataRoot: DATA_ROOT,
    daemonPort: 19500,
    ...change,
  };
}

test("admits peers one after the other, and forms the cluster once all their daemons are up", async () => {
  daemon({ name: "peer-3" }).up = false;
  const bootstrap = await begun();
  expect(bootstrap.waitingFor()).toBe(
    "1 of 3 peers have joined (peer-1): run `milvus-onprem join 198.18.0.11:19500` on 2 more VMs, " +
      "with a token from `milvus-onprem join-token`",
  );
  expect(await bootstrap.join(await request(3))).toMatchObject({
    clusterId: "c1",
    expected: 3,
    joined: 2,
    warnings: [],
  });
  expect(bootstrap.waitingFor()).toMatch(/^2 of 3 peers .* on 1 more VM, /);
  await bootstrap.join(await request(2));
  await eventually("it says which peer it waits for", 5_000, async () =>
    /waiting for the daemon of peer-3 \(198\.18\.0\.13\): connection refused/.test(bootstrap.waitingFor()!),
  );
  expect(daemon({ name: "peer-1" }).requests).toEqual([]);
  daemon({ name: "peer-3" }).up = true;
  await eventually("formed", 5_000, async () => formed === 1);
  const [sent] = daemon({ name: "peer-2" }).requests;
  expect(sent!.spec.peers.map((p) => p.name)).toEqual(["peer-1", "peer-2", "peer-3"]);
  expect(sent).toMatchObject({ secrets: SECRETS, caKeyPem: ca.keyPem, spec: { queue: { host: "peer-1" } } });
  expect(existsSync(join(dir.path(), "gathering.json"))).toBe(false);
});

test("a peer's certificate has the name and the address that were admitted", async () => {
  const bootstrap = await begun();
  const { certPem } = await bootstrap.join(await request(2));
  const cert = new X509Certificate(certPem);
  expect(cert.subject).toBe("CN=peer-2");
  expect(cert.checkIP("198.18.0.12")).toBe("198.18.0.12");
  expect(cert.verify(new X509Certificate(ca.certPem).publicKey)).toBe(true);
});

test("Milvus gets a certificate with its own name and the peer's address, for its own key", async () => {
  const bootstrap = await begun();
  const milvus = await requestCert();
  const { milvusCertPem } = await bootstrap.join(await request(2, { milvusCsrPem: milvus.csrPem }));
  const cert = new X509Certificate(milvusCertPem);
  expect(cert.subject).toBe("CN=milvus_client");
  expect(cert.checkIP("198.18.0.12")).toBe("198.18.0.12");
  expect(cert.checkHost("milvus.internal")).toBe("milvus.internal");
  expect(cert.checkPrivateKey(createPrivateKey(milvus.keyPem))).toBe(true);
});

test("refuses the peer's own key for Milvus", async () => {
  const bootstrap = await begun();
  const { csrPem } = await requestCert();
  const why = /^milvusCsrPem: it is for the peer's own key; Milvus must have another$/;
  await expect(bootstrap.join(await request(2, { csrPem, milvusCsrPem: csrPem }))).rejects.toThrow(why);
  expect(bootstrap.terms().peers).toHaveLength(1);
});

test("a repeated request changes nothing, even if all peers have joined", async () => {
  daemon({ name: "peer-2" }).up = false;
  const bootstrap = await begun({ expected: 2 });
  const again = await request(2);
  const replies = [await bootstrap.join(again), await bootstrap.join(again), await bootstrap.join(again)];
  expect(replies.map((r) => r.joined)).toEqual([2, 2, 2]);
});

test("gives each place only once if many VMs join at the same time", async () => {
  daemon({ name: "peer-2" }).up = false;
  const bootstrap = await begun();
  const all = await Promise.all([2, 3, 4, 5].map((n) => request(n)));
  const outcomes = await Promise.allSettled(all.map((r) => bootstrap.join(r)));
  expect(outcomes.map((o) => o.status)).toEqual(["fulfilled", "fulfilled", "rejected", "rejected"]);
});

test.each<[string, Partial<JoinRequest>, RegExp]>([
  [
    "a name that is taken",
    { name: "peer-1" },
    /name "peer-1" belongs to the peer at 198\.18\.0\.11; choose another with --name/,
  ],
  ["an address that is taken", { address: "198.18.0.11" }, /address 198\.18\.0\.11 belongs to peer "peer-1"/],
  [
    "a clock that is behind",
    { clockMs: Date.now() - 301_000 },
    /peer-1 is 5 min \d+ s ahead of peer-2.*Run a time service/,
  ],
  [
    "a clock that is ahead",
    { clockMs: Date.now() + 3_600_000 },
    /peer-2 is (59|60) min \d+ s ahead of peer-1/,
  ],
  ["another CPU architecture", { arch: "riscv64" }, /different CPU architectures.*peer-2 is riscv64/],
  ["a host name that another peer has", { hostname: "vm1" }, /peer-1, peer-2 are all called "vm1"/],
  ["an invalid name", { name: "Peer_2" }, /is not a DNS label/],
  ["the name of etcd's own user", { name: "root" }, /"root" is also etcd's own user/],
  ["a loopback address", { address: "127.0.0.1" }, /is a loopback address/],
  [
    "another version",
    { daemonVersion: "9.9.9" },
    /daemonVersion of this VM is "9\.9\.9".*same image on every VM/,
  ],
  ["another data directory", { dataRoot: "/data" }, /dataRoot of this VM is "\/data"/],
  ["an invalid certificate request", { csrPem: "hello" }, /^csrPem: this is not a certificate request/],
  [
    "an invalid certificate request for Milvus",
    { milvusCsrPem: "hello" },
    /^milvusCsrPem: this is not a certificate request/,
  ],
])("%s is refused, and nothing is recorded", async (_title, change, why) => {
  const bootstrap = await begun();
  await expect(bootstrap.join(await request(2, change))).rejects.toThrow(why);
  expect(bootstrap.terms().peers).toHaveLength(1);
});

test("warns about clocks that differ by some seconds", async () => {
  const bootstrap = await begun();
  const { warnings } = await bootstrap.join(await request(2, { clockMs: Date.now() + 10_000 }));
  expect(warnings.join()).toMatch(/peer-2 is .* ahead of peer-1/);
});

test("a VM that was set up again gets its old place, unless the old daemon still answers", async () => {
  const bootstrap = await begun();
  await bootstrap.join(await request(2));
  await expect(bootstrap.join(await request(2))).rejects.toThrow(
    /has already joined with another key, and its daemon responds/,
  );
  daemon({ name: "peer-2" }).up = false;
  expect((await bootstrap.join(await request(2))).joined).toBe(2);
});

test("refuses a VM when all places are taken", async () => {
  daemon({ name: "peer-2" }).up = false;
  const bootstrap = await begun({ expected: 2 });
  await bootstrap.join(await request(2));
  const why = /the cluster "vectors" is being formed with its 2 peers: join again when it is ready/;
  await expect(bootstrap.join(await request(4))).rejects.toThrow(why);
});

test("refuses the last peer if the cluster can't be formed with it", async () => {
  const { template } = pending();
  const bootstrap = await begun({
    expected: 2,
    template: { ...template, queue: { pulsarSingleton: { host: "queue-host" } } },
  });
  await expect(bootstrap.join(await request(2))).rejects.toThrow(
    /"queue-host" is not a peer of this cluster/,
  );
  expect((await bootstrap.join(await request(2, { name: "queue-host" }))).joined).toBe(2);
});

test("remembers after a restart who has joined, and forms the cluster", async () => {
  daemon({ name: "peer-3" }).up = false;
  const first = await begun();
  await first.join(await request(2));
  await first.join(await request(3));
  await first.stop();
  daemon({ name: "peer-3" }).up = true;
  await start();
  await eventually("formed", 5_000, async () => formed === 1);
});

test("reports a failure without secrets, and tries again", async () => {
  const peer = daemon({ name: "peer-2" });
  peer.outcomes = ["failed", "failed"];
  peer.error = `no image; ${SECRETS.minioRootPassword}`;
  const bootstrap = await begun({ expected: 2 });
  await bootstrap.join(await request(2));
  await eventually("it is reported", 5_000, async () => bootstrap.waitingFor()!.includes("no image"));
  expect(bootstrap.waitingFor()).toMatch(/peer-2 failed to form the cluster: no image.*tried again/s);
  expect(bootstrap.waitingFor() + log.lines.join()).not.toContain(SECRETS.minioRootPassword);
  peer.outcomes = ["done"];
  await eventually("formed", 5_000, async () => formed === 1);
});

test("a cluster of one forms at once", async () => {
  const { template } = pending();
  await begun({ expected: 1, template: { ...template, storage: { drivesPerPeer: 1 } } });
  await eventually("formed", 5_000, async () => formed === 1);
  expect(daemon({ name: "peer-1" }).requests[0]!.spec.peers).toHaveLength(1);
});

test("tells a VM which ports and which data directory it needs to join", async () => {
  const terms = (await begun()).terms();
  expect(terms).toMatchObject({
    clusterName: "vectors",
    expected: 3,
    dataRoot: DATA_ROOT,
    daemonPort: 19500,
    mountPoints: [],
    dataDirs: [],
  });
  // Its load balancer forwards 6650 to Pulsar.
  expect(terms.requiredPorts).toEqual(expect.arrayContaining([2379, 2380, 6650, 9000, 19500, 19530, 19537]));
});

test("keeps the pending cluster in a file that only root can read, and reports a damaged one", async () => {
  await begun();
  const path = join(dir.path(), "gathering.json");
  expect(statSync(path).mode & 0o777).toBe(0o600);
  expect(readFileSync(path, "utf8")).toContain(SECRETS.minioRootPassword);
  const { writeFileSync } = await import("node:fs");
  writeFileSync(path, "{");
  await expect(start()).rejects.toThrow(/gathering\.json is damaged: run milvus-onprem teardown/);
});
