import { X509Certificate } from "node:crypto";
import { readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as tls from "node:tls";
import { certificatesEnding, type Drift } from "../../../lib/plan/drift";
import { createCa, issueMilvusCert, issuePeerCert } from "../../../lib/pki";
import { firstReleaseCert } from "../../support/certificates";
import { recreations, events, formed, jobOf, withImage } from "./converge-support";
import type { Peer, Peers } from "./peers-support";
import { temporaryDir } from "../../unit/daemon/support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
beforeEach(async () => {
  peers = await formed(dir.path());
  peers.caKeyPem = peers.ca.keyPem;
});
afterEach(() => peers.stop());

const path = ({ config }: Peer, name: string): string => join(config.configDir, name);
const FILES = ["tls/peer.crt", "milvus-tls/milvus.crt"];
const yearsLeft = (pem: string): number =>
  (Date.parse(new X509Certificate(pem).validTo) - Date.now()) / (365 * 86_400_000);

async function ending(...names: string[]): Promise<Drift[]> {
  const ends = names.map(async (name) =>
    certificatesEnding(name, (await peers.of(name).certificates.requests()).end),
  );
  return Promise.all(ends);
}

function renew(drift: Drift[]) {
  const job = jobOf(peers, { from: peers.spec, to: peers.spec, drift });
  return job.run(peers.elect("peer-1")).then(() => job);
}

/** The certificate that a peer's daemon uses for new connections. */
function shown({ config }: Peer): Promise<X509Certificate> {
  const { address: host, daemonPort: port } = config.identity;
  return new Promise((resolve, reject) => {
    const socket = tls.connect({ host, port, rejectUnauthorized: false }, () => {
      resolve(new X509Certificate(socket.getPeerCertificate().raw));
      socket.destroy();
    });
    socket.once("error", reject);
  });
}

test("renews both certificates of a peer in place, and keeps its keys", async () => {
  const peer = peers.of("peer-2");
  const before = await Promise.all(FILES.map((name) => stat(path(peer, name))));
  const key = await readFile(path(peer, "milvus-tls/milvus.key"), "utf8");
  await renew(await ending("peer-2"));
  for (const [i, name] of FILES.entries()) {
    const pem = await readFile(path(peer, name), "utf8");
    expect(yearsLeft(pem)).toBeGreaterThan(9);
    expect((await stat(path(peer, name))).ino).toBe(before[i]!.ino);
  }
  expect(await readFile(path(peer, "milvus-tls/milvus.key"), "utf8")).toBe(key);
});

test("recreates only the Milvus roles of that peer, one at a time", async () => {
  const job = await renew(await ending("peer-2"));
  expect(recreations(job)).toEqual(
    ["indexnode", "querynode", "datanode", "proxy"].map((s) => `peer-2: ${s}`),
  );
  const signals = events(peers).map((list) => list.filter((event) => event.startsWith("SIG")).sort());
  expect(signals).toEqual([[], ["SIGHUP minio", "SIGHUP nginx"], []]);
});

test("the daemon uses the new certificate at once, and peers still reach each other", async () => {
  await renew(await ending("peer-1", "peer-2"));
  for (const name of ["peer-1", "peer-2"])
    expect(yearsLeft((await shown(peers.of(name))).toString())).toBeGreaterThan(9);
  const { tasks } = peers.elect("peer-2");
  const { reportCertificates } = await import("../../../lib/daemon/tasks/credentials.js");
  expect((await tasks.run("peer-1", reportCertificates, {})).due).toBe(false);
});

test("doesn't renew certificates that have been renewed since the plan", async () => {
  const drift = await ending("peer-2");
  await renew(drift);
  const [before] = await Promise.all(FILES.map((name) => readFile(path(peers.of("peer-2"), name), "utf8")));
  const again = await renew(drift);
  expect(again.lines.join("\n")).toContain("peer-2: its certificates have been renewed already");
  expect(await readFile(path(peers.of("peer-2"), FILES[0]!), "utf8")).toBe(before);
});

test("changes nothing without the CA's key, and says where the key is", async () => {
  peers.caKeyPem = undefined;
  await expect(renew(await ending("peer-2"))).rejects.toThrow(
    /it is in Terraform's state, so apply the whole program/,
  );
  expect(events(peers).flat()).toEqual([]);
});

test("a peer that has the CA's key renews its own certificates", async () => {
  peers.caKeyPem = undefined;
  const peer = peers.of("peer-2");
  await writeFile(path(peer, "ca.key"), peers.ca.keyPem);
  await renew(await ending("peer-2"));
  const left = await Promise.all(
    FILES.map(async (name) => yearsLeft(await readFile(path(peer, name), "utf8"))),
  );
  expect(left.map((years) => Math.round(years * 365))).toEqual([90, 730]);
});

describe("before etcd restarts", () => {
  const restart = async () => {
    const job = jobOf(peers, { from: peers.spec, to: withImage(peers, "etcd", "etcd:2") });
    await job.run(peers.elect("peer-1"));
    return job;
  };
  beforeEach(async () => {
    const { config } = peers.of("peer-2");
    const { certPem: cert, keyPem: key } = await firstReleaseCert(peers.ca, config.identity);
    Object.assign(config.tls, { cert, key });
  });

  test("replaces a certificate of release 0.1.0, which etcd would refuse", async () => {
    const { lines } = await restart();
    const at = (text: RegExp): number => lines.findIndex((line) => text.test(line));
    expect(at(/peer-2: its certificates are renewed/)).toBeGreaterThan(-1);
    expect(at(/peer-2: its certificates are renewed/)).toBeLessThan(at(/: etcd was recreated$/));
    expect((await peers.of("peer-2").certificates.requests()).inEtcd).toBe(true);
    expect(lines.join("\n")).not.toMatch(/peer-[13]: its certificates/);
  });

  test("fails and restarts nothing if such a peer can't get another certificate", async () => {
    peers.caKeyPem = undefined;
    await expect(restart()).rejects.toThrow(/^the certificates of peer-2.* have to be renewed/);
    expect(
      events(peers)
        .flat()
        .filter((event) => !/^(pull|run) /.test(event)),
    ).toEqual([]);
  });
});

describe("refuses a certificate", () => {
  const days = 30;
  const names = { name: "peer-2", address: "127.0.0.1", days };
  test.each<[string, () => Promise<{ certPem: string; milvusCertPem: string }>, string]>([
    [
      "from another CA",
      async () => {
        const ca = await createCa("another");
        const certPem = (await issuePeerCert(ca, names)).certPem;
        return { certPem, milvusCertPem: certPem };
      },
      "certPem: it is not signed by the cluster's CA",
    ],
    [
      "for another key",
      async () => ({
        certPem: (await issuePeerCert(peers.ca, names)).certPem,
        milvusCertPem: (await issueMilvusCert(peers.ca, names)).certPem,
      }),
      "certPem: it doesn't match this peer's key",
    ],
    [
      "that isn't one",
      async () => ({ certPem: "x", milvusCertPem: "x" }),
      "certPem: it is not a certificate (PEM)",
    ],
  ])("%s", async (_what, made, problem) => {
    const peer = peers.of("peer-2");
    const before = await readFile(path(peer, FILES[0]!), "utf8");
    await expect(peer.certificates.install(await made())).rejects.toThrow(problem);
    expect(await readFile(path(peer, FILES[0]!), "utf8")).toBe(before);
    expect(events(peers).flat()).toEqual([]);
  });
});

describe("drift", () => {
  const look = ({ certificates, host }: Peer) => certificates.drift(peers.spec, host.docker.containers);

  test("doesn't include certificates with most of their lifetime left", async () => {
    expect(await look(peers.of("peer-2"))).toEqual([]);
  });

  test("includes certificates with less than a third of their lifetime left", async () => {
    const peer = peers.of("peer-2");
    // Valid since yesterday, and for another 14 minutes.
    const short = await issuePeerCert(peers.ca, { name: "peer-2", address: "127.0.0.1", days: 0.01 });
    peer.config.tls.cert = short.certPem;
    const [found] = await look(peer);
    expect(found).toMatchObject({ peer: "peer-2", kind: "certificate", name: "certificates" });
  });

  test("includes Milvus roles that still use an older certificate, to recreate them", async () => {
    const peer = peers.of("peer-2");
    peer.host.docker.containers = peer.host.docker.containers.map((c) => ({
      ...c,
      createdSeconds: Date.now() / 1000 - 60,
    }));
    await writeFile(path(peer, FILES[1]!), await readFile(path(peer, FILES[1]!)));
    const found = await look(peer);
    expect(found.map(({ kind, name }) => `${kind} ${name}`).sort()).toEqual(
      ["datanode", "indexnode", "proxy", "querynode"].map((name) => `certificate ${name}`),
    );
    expect(recreations(await renew(found))).toHaveLength(4);
  });
});
