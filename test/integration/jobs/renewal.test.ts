/** Peers that have the CA's key renew their own certificates. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { JobRequest } from "../../../lib/api/wire";
import { Renewal } from "../../../lib/daemon/identity/renewal";
import type { Snapshot } from "../../../lib/daemon/store/records";
import { issueMilvusCertFor, issuePeerCertFor, requestCertFor } from "../../../lib/pki";
import { temporaryDir } from "../../unit/daemon/support";
import { firstReleaseCert } from "../../support/certificates";
import { events, formed } from "./converge-support";
import type { Peer, Peers } from "./peers-support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
let peer: Peer;
beforeEach(async () => {
  peers = await formed(dir.path());
  peer = peers.of("peer-2");
  await writeFile(join(peer.config.configDir, "ca.key"), peers.ca.keyPem);
});
afterEach(() => peers.stop());

const TEN_YEARS = 3650;
const MILVUS = "milvus-tls/milvus.crt";
const read = async (name: string): Promise<X509Certificate> =>
  new X509Certificate(await readFile(join(peer.config.configDir, name), "utf8"));
const daysLeft = ({ validTo }: X509Certificate): number =>
  Math.round((Date.parse(validTo) - Date.now()) / 86_400_000);

/** Gives the peer certificates that expire in so many days, for its current keys. */
async function has(days: { peer: number; milvus: number }): Promise<void> {
  const { tls, configDir, identity } = peer.config;
  const milvusKey = await readFile(join(configDir, "milvus-tls/milvus.key"), "utf8");
  const [own, milvus] = await Promise.all([tls.key, milvusKey].map((key) => requestCertFor(key)));
  tls.cert = await issuePeerCertFor(own!.csrPem, peers.ca, { ...identity, days: days.peer });
  await writeFile(join(configDir, "tls/peer.crt"), tls.cert);
  const names = { ...identity, days: days.milvus };
  await writeFile(join(configDir, MILVUS), await issueMilvusCertFor(milvus!.csrPem, peers.ca, names));
}

const submitted: JobRequest[] = [];
beforeEach(() => void submitted.splice(0));

function renewal(known: Partial<Snapshot> | undefined, leads = false): Renewal {
  const spec = { value: { spec: peers.spec } };
  return new Renewal({
    certificates: peer.certificates,
    log: peers.log.log,
    leads: () => leads,
    known: () => known && ({ spec, jobs: new Map(), ...known } as unknown as Snapshot),
    drift: async () => ({ found: await peer.certificates.drift(peers.spec, peer.host.docker.containers) }),
    submit: async (request) => submitted.push(request),
    tickMs: 5,
    isTurn: () => true,
  });
}

async function looks(own: Renewal): Promise<void> {
  own.start();
  await new Promise((resolve) => setTimeout(resolve, 1_000));
  await own.stop();
}

test("renews an expired certificate when the daemon starts, without etcd", async () => {
  await has({ peer: -0.5, milvus: TEN_YEARS });
  const before = await read("tls/peer.crt");
  expect(await renewal(undefined).renewRefused()).toBe(true);
  const now = await read("tls/peer.crt");
  expect(daysLeft(now)).toBe(90);
  expect(peer.config.tls.cert).toBe(now.toString());
  expect(now.subjectAltName).toBe(before.subjectAltName);
  expect(now.checkPrivateKey(createPrivateKey(peer.config.tls.key))).toBe(true);
  expect(now.verify(new X509Certificate(peers.ca.certPem).publicKey)).toBe(true);
  expect(events(peers)[1]).toEqual(["SIGHUP minio", "SIGHUP nginx"]);
  expect(await renewal(undefined).renewRefused()).toBe(false);
});

test("replaces ten-year certificates of release 0.1.0, and restarts no Milvus role", async () => {
  await has({ peer: TEN_YEARS, milvus: TEN_YEARS });
  peer.host.docker.containers = peer.host.docker.containers.map((c) => ({ ...c, createdSeconds: 1 }));
  await looks(renewal({}, true));
  expect(daysLeft(await read("tls/peer.crt"))).toBe(90);
  expect(daysLeft(await read(MILVUS))).toBe(730);
  expect(await peer.certificates.drift(peers.spec, peer.host.docker.containers)).toEqual([]);
  expect(submitted).toEqual([]);
});

test("replaces a certificate of release 0.1.0 at the start, because etcd would refuse it", async () => {
  const earlier = await firstReleaseCert(peers.ca, peer.config.identity);
  Object.assign(peer.config.tls, { cert: earlier.certPem, key: earlier.keyPem });
  expect(await renewal(undefined).renewRefused()).toBe(true);
  const now = await read("tls/peer.crt");
  expect(now.checkHost("etcd_member.internal")).toBe("etcd_member.internal");
  expect(now.checkPrivateKey(createPrivateKey(earlier.keyPem))).toBe(true);
  expect(await renewal(undefined).renewRefused()).toBe(false);
});

test("renews only expired certificates while a job runs", async () => {
  const jobs = new Map([["1", { value: { state: "running" } }]]) as unknown as Snapshot["jobs"];
  await has({ peer: 20, milvus: TEN_YEARS });
  await looks(renewal({ jobs }));
  expect(daysLeft(await read("tls/peer.crt"))).toBe(20);
  await has({ peer: -0.5, milvus: TEN_YEARS });
  await looks(renewal({ jobs }));
  expect(daysLeft(await read("tls/peer.crt"))).toBe(90);
});

test("the leader starts a job to restart Milvus roles whose certificate expires soon", async () => {
  await has({ peer: 90, milvus: 50 });
  peer.host.docker.containers = peer.host.docker.containers.map((c) => ({ ...c, createdSeconds: 1 }));
  await peer.certificates.renew();
  expect(daysLeft(await read(MILVUS))).toBe(50);
  await has({ peer: 90, milvus: -0.1 });
  await peer.certificates.renew();
  await looks(renewal({}));
  await looks(renewal({ stopped: { value: {} } } as Partial<Snapshot>, true));
  await looks(renewal({ change: { value: {} } } as Partial<Snapshot>, true));
  expect(submitted).toEqual([]);
  await looks(renewal({}, true));
  const [job] = submitted;
  expect(job).toMatchObject({ type: "converge", params: { from: peers.spec, to: peers.spec } });
  expect((job!.params!.drift as { name: string }[]).map(({ name }) => name).sort()).toEqual([
    "datanode",
    "indexnode",
    "proxy",
    "querynode",
  ]);
});

test("Terraform only renews the certificates of peers without the CA's key", async () => {
  await has({ peer: 0.01, milvus: TEN_YEARS });
  expect(await peer.certificates.requests()).toMatchObject({ due: false, renews: true });
  await writeFile(join(peer.config.configDir, "ca.key"), peer.config.tls.key);
  expect(await peer.certificates.requests()).toMatchObject({ due: true, renews: false });
  await looks(renewal({}));
  expect(daysLeft(await read("tls/peer.crt"))).toBe(0);
});
