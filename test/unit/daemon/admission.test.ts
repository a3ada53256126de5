import { access, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { FormRequest } from "../../../lib/api/wire";
import type { RouteReply } from "../../../lib/daemon/api/route";
import { Daemon } from "../../../lib/daemon/daemon";
import { specDigest } from "../../../lib/util/digest";
import { keys } from "../../../lib/daemon/store/keys";
import { Redactor } from "../../../lib/util/redact";
import type { DaemonState } from "../../../lib/daemon/state";
import { TERM_HEADER } from "../../../lib/daemon/tasks/task";
import { createCa, issuePeerCert, type CertifiedKey } from "../../../lib/pki";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { soon } from "./jobs-support";
import {
  FakeHost,
  identityOf,
  MemoryLog,
  MemoryStore,
  NO_IMAGES,
  SECRETS,
  specOf,
  temporaryDir,
} from "./support";

/** The cluster's etcd. It records which members the daemon has told its client to use. */
class MockEtcd extends MemoryStore {
  readonly memberLists: string[][] = [];
  setMembers(members: readonly { name: string }[]): void {
    this.memberLists.push(members.map(({ name }) => name));
  }
}
let mockEtcd: MockEtcd;
jest.mock("../../../lib/etcd/adapter", () => ({ EtcdAdapter: jest.fn(() => mockEtcd) }));

/** The spec that the other peers use; undefined while none of them answers. */
let mockInForce: { spec: ClusterSpec; generation: number } | undefined;
jest.mock("../../../lib/api/peers", () => {
  const health = () => Promise.reject(new Error("no answer"));
  // Only a linearizable read is answered, because a cache may be out of date.
  const spec = async (o?: { linearizable?: boolean }) => (o?.linearizable && mockInForce) || health();
  const records = async () => ({});
  const client = { spec, health, records };
  return { ...jest.requireActual<object>("../../../lib/api/peers"), peerClient: () => client };
});

const KEYS = keys("c1");
const NAME = "peer-4";
const dir = temporaryDir();
let ca: CertifiedKey;
let own: CertifiedKey;
let host: FakeHost;
let log: MemoryLog;
let redactor: Redactor;
let daemon: Daemon | undefined;
beforeAll(async () => {
  ca = await createCa("vectors");
  own = await issuePeerCert(ca, { name: NAME, address: "127.0.0.14", days: 1 });
});
beforeEach(() => {
  mockEtcd = new MockEtcd();
  mockInForce = undefined;
  host = new FakeHost(dir.path());
  log = new MemoryLog();
  redactor = new Redactor();
});
afterEach(async () => {
  await daemon?.close();
  daemon = undefined;
});

/** A spec with three or four peers, on addresses where nothing listens. */
function specWith(count: number): ClusterSpec {
  const spec = specOf(dir.path());
  const peers = [1, 2, 3, 4].slice(0, count).map((i) => {
    return { ...spec.peers[0]!, name: `peer-${i}`, address: `127.0.0.1${i}` };
  });
  return { ...spec, peers, ports: { ...spec.ports, daemon: 1 } };
}

const request = (spec = specWith(4)): FormRequest => ({ spec, secrets: { ...SECRETS } });

async function open(down?: () => Promise<void>): Promise<Daemon> {
  const identity = { ...identityOf(dir.path(), NAME), address: "127.0.0.14" };
  if (down) host.docker.compose.down = down;
  daemon = await Daemon.open({
    config: {
      identity,
      tls: { ca: ca.certPem, cert: own.certPem, key: own.keyPem },
      configDir: dir.path(),
      runDir: dir.path(),
    },
    host: {
      ...host.adapters(specWith(4), NAME),
      imageOffer: NO_IMAGES,
      pollingHttp: host.adapters(specWith(4)).http,
    },
    redactor,
    log: log.log,
  });
  return daemon;
}

/** Writes the state file of an earlier daemon. */
async function leftIn(state: DaemonState): Promise<void> {
  await mkdir(join(dir.path(), "daemon"), { recursive: true });
  await writeFile(join(dir.path(), "daemon", "state.json"), JSON.stringify(state));
}

async function stateOnDisk(): Promise<DaemonState> {
  const text = await readFile(join(dir.path(), "daemon", "state.json"), "utf8").catch(() => undefined);
  return text === undefined ? { state: "unjoined" } : (JSON.parse(text) as DaemonState);
}

const becomes = (state: DaemonState["state"]): Promise<void> =>
  soon(`the peer is ${state}`, async () => (await stateOnDisk()).state === state);

function commit(spec: ClusterSpec, generation: number): void {
  mockEtcd.put(KEYS.spec, JSON.stringify({ generation, digest: specDigest(spec), spec }));
}

/** Runs a task as if the leader had asked for it. */
function task(on: Daemon, name: string): Promise<RouteReply> {
  const route = on.routes().find(({ path }) => path === "/internal/tasks/{name}")!;
  const headers = { [TERM_HEADER]: "999" };
  const signal = new AbortController().signal;
  return route.handle({ params: { name }, query: {}, body: {}, headers, requestId: "r", signal });
}

const hasSecrets = (): Promise<boolean> =>
  access(join(dir.path(), "secrets.json")).then(
    () => true,
    () => false,
  );

describe("a peer that is admitted", () => {
  test("runs tasks from then on, but is not a candidate for leader yet", async () => {
    const on = await open();
    await expect(task(on, "report-components")).rejects.toThrow("this peer doesn't belong to a cluster yet");
    await on.admit(request());
    expect((await task(on, "report-components")).body).toMatchObject({ components: expect.any(Array) });
    expect(await stateOnDisk()).toEqual({ state: "unjoined", admitted: specWith(4) });
    expect(mockEtcd.kv.has(KEYS.leader)).toBe(false);
    expect(redactor.text(`it said ${SECRETS.minioPassword}`)).not.toContain(SECRETS.minioPassword);
  });

  test("can be admitted again with new secrets", async () => {
    const on = await open();
    await on.admit(request());
    await on.admit({ ...request(), secrets: { ...SECRETS, minioPassword: "another-secret-0815" } });
    expect(await readFile(join(dir.path(), "secrets.json"), "utf8")).toContain("another-secret-0815");
    await task(on, "report-components");
  });

  test("becomes a member and a candidate once the current spec names it", async () => {
    const on = await open();
    await on.admit(request());
    commit(specWith(3), 1);
    commit(specWith(4), 2);
    await becomes("member");
    expect(await stateOnDisk()).toMatchObject({ generation: 2, specDigest: specDigest(specWith(4)) });
    await soon("it leads", () => mockEtcd.kv.get(KEYS.leader)?.value === NAME);
    await soon("it has written its record", () => mockEtcd.kv.has(KEYS.peer(NAME)));
    expect(log.lines.join("\n")).not.toContain("generation 1");
  });

  test("is a member after a restart, and follows changes of etcd's members", async () => {
    await leftIn({ state: "member", spec: specWith(4), specDigest: specDigest(specWith(4)), generation: 2 });
    await open();
    const more = { ...specWith(4), peers: specWith(4).peers.filter(({ name }) => name !== "peer-2") };
    commit(more, 3);
    await soon("it uses the new spec", async () => (await stateOnDisk()).generation === 3);
    await soon("it uses etcd's new members", () => mockEtcd.memberLists.length > 0);
    expect(mockEtcd.memberLists).toEqual([[NAME, "peer-1", "peer-3"]]);
  });
});

test("a removed peer can join again", async () => {
  await leftIn({ state: "removed" });
  await (await open()).admit(request());
  expect(await hasSecrets()).toBe(true);
  expect((await stateOnDisk()).state).toBe("unjoined");
});

describe("admission changes nothing", () => {
  test("on a peer that is already a member", async () => {
    await leftIn({ state: "member", spec: specWith(4), specDigest: specDigest(specWith(4)), generation: 2 });
    await (await open()).admit(request());
    expect(await hasSecrets()).toBe(false);
    expect((await stateOnDisk()).generation).toBe(2);
  });

  test("on a peer that is forming a cluster", async () => {
    await leftIn({ state: "forming", spec: specWith(4), specDigest: specDigest(specWith(4)) });
    await expect((await open()).admit(request())).rejects.toThrow(
      "this peer is forming a cluster: tear it down before it joins another",
    );
    expect(await hasSecrets()).toBe(false);
  });

  test.each<[string, Partial<ClusterSpec>, RegExp]>([
    [
      "at another address",
      { peers: [{ name: NAME, address: "127.0.0.99", roles: [] }] },
      /^the spec has no peer "peer-4" at 127\.0\.0\.14: this daemon was prepared/,
    ],
    [
      "under another name",
      { peers: [{ name: "peer-5", address: "127.0.0.14", roles: [] }] },
      /^the spec has no peer "peer-4" at/,
    ],
    [
      "with another data directory",
      { dataRoot: "/srv/elsewhere" },
      /^the spec keeps data in \/srv\/elsewhere, this daemon in /,
    ],
  ])("if the spec has the peer %s", async (_title, change, message) => {
    const on = await open();
    await expect(on.admit(request({ ...specWith(4), ...change }))).rejects.toThrow(message);
    expect(await hasSecrets()).toBe(false);
    await expect(task(on, "report-components")).rejects.toThrow("this peer doesn't belong to a cluster yet");
  });
});

describe("a peer that is dismissed", () => {
  test("answers first, then removes its containers and leaves the cluster", async () => {
    await leftIn({ state: "member", spec: specWith(4), specDigest: specDigest(specWith(4)), generation: 2 });
    const on = await open();
    expect(await task(on, "dismiss")).toEqual({ body: {} });
    await becomes("removed");
    await soon("its containers are removed", () => host.events.includes("down"));
    await soon("it has left", () => log.lines.some((line) => line.includes("its data is kept")));
    await expect(task(on, "report-components")).rejects.toThrow("this peer doesn't belong to a cluster yet");
  });

  test("leaves when it is back, if its join was undone while it was away", async () => {
    mockInForce = { spec: specWith(3), generation: 3 };
    await leftIn({ state: "unjoined", admitted: specWith(4) });
    await open();
    await soon("its containers are removed", () => host.events.includes("down"));
    await soon("it has left", () => log.lines.some((line) => line.includes("its data is kept")));
    expect(await stateOnDisk()).toEqual({ state: "unjoined" });
  });

  test("removes its containers after a restart if it died before that", async () => {
    await leftIn({ state: "removed" });
    await open();
    await soon("its containers are removed", () => host.events.includes("down"));
  });

  test("remembers its admission until its containers are gone, in case it dies", async () => {
    const known: DaemonState[] = [];
    const on = await open(async () => void known.push(await stateOnDisk()));
    await on.admit(request());
    await task(on, "dismiss");
    await soon("it has left", () => log.lines.some((line) => line.includes("its data is kept")));
    expect(known).toEqual([{ state: "unjoined", admitted: specWith(4) }]);
    expect(await stateOnDisk()).toEqual({ state: "unjoined" });
  });

  test("can be admitted again if it was not a member yet", async () => {
    const on = await open();
    await on.admit(request());
    await task(on, "dismiss");
    await soon("it has left", () => log.lines.some((line) => line.includes("its data is kept")));
    expect(await stateOnDisk()).toEqual({ state: "unjoined" });
    await on.admit(request());
    commit(specWith(4), 2);
    await becomes("member");
  });
});
