/**
 * docs/concepts/security.md says what each credential gives access to. This tries all of them on all ports and routes of the shared cluster.
 * For a minute afterwards, daemons respond to a wrong token with 429 instead of 401.
 */
import { X509Certificate } from "node:crypto";
import type { Lab } from "../../lab";
import { connectTcp } from "../../lib/api/peers";
import { newJoinToken, tokenSha256 } from "../../lib/api/token";
import { MILVUS_CERT, MILVUS_KEY, PEER_CERT, PEER_KEY } from "../../lib/cluster/paths";
import { keySha256 } from "../../lib/daemon/identity/known-peers";
import { derivedKey } from "../../lib/daemon/identity/secrets";
import { joinTokenSeal } from "../../lib/daemon/joining/join-request";
import { keys } from "../../lib/daemon/store/keys";
import type { CertificateRecord } from "../../lib/daemon/store/records";
import { SignedStore } from "../../lib/daemon/store/signed-store";
import { EtcdAdapter } from "../../lib/etcd/adapter";
import { type CertifiedKey, createCa, issuePeerCert, type PeerCertOptions, serialOf } from "../../lib/pki";
import { type AccessRow, accessTable, type ApiRoute, isOpen } from "../support/access-table";
import { clientCertificate } from "../support/client-certificate";
import { Daemons } from "../support/daemons";
import { Doors, type Shown } from "../support/doors";
import { eventually } from "../support/eventually";
import { onPeer } from "../support/peers";
import { sharedCluster, type SharedCluster } from "../support/shared-cluster";

jest.setTimeout(20 * 60_000);

/** What a credential gives access to: routes of the daemon, and for the other services the words in docs/concepts/security.md. */
type Found = Omit<AccessRow, "credential" | "daemons"> & { readonly daemons: ApiRoute[] };

const TABLE = accessTable();

let lab: Lab;
let doors: Doors;
let routes: ApiRoute[];
let found: Record<string, Found>;

beforeAll(async () => {
  // Without the firewall, so that only the credentials protect the ports.
  const shared = await sharedCluster({ cluster: { security: { internalPorts: "open" } } }, "2.3.5");
  ({ lab } = shared);
  const { caPem, shown } = await credentials(shared);
  const daemon = new Daemons(lab, shared.deployment).of(lab.vm(1));
  const [{ spec }, { cluster }] = await Promise.all([daemon.spec(), daemon.status()]);
  const stranger = await issuePeerCert(await createCa("vectors"), await peerHere("peer-1"));
  doors = new Doors({ spec, clusterId: cluster!.id, caPem, stranger });
  routes = await doors.routes();
  const removed = shown["removed peer's certificate"]!;
  await eventually("etcd refuses the removed peer", 60_000, async () => (await doors.etcd(removed)) === "—");
  const began = Date.now();
  found = {};
  for (const [name, one] of Object.entries(shown)) found[name] = await tryAll(one);
  found.none = { ...found.none!, Milvus: await doors.roles() };
  console.log(`everything was tried in ${Math.round((Date.now() - began) / 1000)} s`);
});

/** A peer's certificate, but with this machine's address: members of etcd only accept a certificate from an address in it. */
async function peerHere(name: string): Promise<PeerCertOptions> {
  const socket = await connectTcp(lab.vm(1).address, 19500);
  const address = socket.localAddress!;
  socket.destroy();
  return { name, address, days: 1 };
}

async function papers(cert: string, key: string): Promise<CertifiedKey> {
  const [certPem, keyPem] = [await onPeer(lab, 1, `cat ${cert}`), await onPeer(lab, 1, `cat ${key}`)];
  return { certPem, keyPem };
}

/** The certificate of a peer that isn't in the cluster any more. Its daemon recorded it while it was. */
async function removedPeer(ca: CertifiedKey, made: Record<string, string>): Promise<CertifiedKey> {
  const options = await peerHere("peer-9");
  const issued = await issuePeerCert(ca, options);
  const certificate = new X509Certificate(issued.certPem);
  const { certPem, keyPem } = await papers(PEER_CERT, PEER_KEY);
  const etcd = new EtcdAdapter({
    members: [{ name: "peer-1", url: `https://${lab.vm(1).address}:2379` }],
    tls: { ca: ca.certPem, cert: certPem, key: keyPem },
    callTimeoutMs: 20_000,
  });
  const secret = derivedKey({ pulsarTokenKey: made.pulsar_token_key! }, "records");
  const trust = { ready: async () => undefined, secret, signedSince: "0" };
  const cluster = keys(made.id!);
  const record: CertificateRecord = {
    peer: options.name,
    address: options.address,
    keySha256: keySha256(certificate),
    end: new Date(certificate.validTo).toISOString(),
  };
  const store = new SignedStore(etcd, { keys: cluster, trust, onForged: () => undefined });
  await store.commit([{ key: cluster.certificate(serialOf(certificate)), value: JSON.stringify(record) }]);
  etcd.close();
  return issued;
}

/** One credential of each kind, by its name in docs/concepts/security.md. */
async function credentials({
  deployment,
}: SharedCluster): Promise<{ caPem: string; shown: Record<string, Shown> }> {
  const made = deployment.attributes("milvus_credentials") as Record<string, string>;
  const ca = { certPem: made.ca_cert_pem!, keyPem: made.ca_key_pem! };
  const seal = joinTokenSeal({ pulsarTokenKey: made.pulsar_token_key! }, tokenSha256(made.token!));
  const client = clientCertificate(ca, "app_search");
  const minio = (accessKey: string, secretKey: string): Shown => ({ minio: { accessKey, secretKey } });
  const shown = {
    none: {},
    "cluster's token": { token: made.token },
    "join token": { token: newJoinToken(ca.certPem, seal, new Date(Date.now() + 600_000)) },
    "read-only token": {
      token: deployment.attributes("milvus_cluster").read_token as string,
      readOnly: true,
    },
    "peer's certificate": { papers: await papers(PEER_CERT, PEER_KEY) },
    "removed peer's certificate": { papers: await removedPeer(ca, made) },
    "Milvus' certificate": { papers: await papers(MILVUS_CERT, MILVUS_KEY) },
    "client's certificate": { papers: client },
    "CA's key": { papers: await issuePeerCert(ca, await peerHere("peer-1")) },
    "Milvus' user `root`": { password: made.milvus_root_password },
    "MinIO's root user": minio(made.minio_root_user!, made.minio_root_password!),
    "Milvus' user in MinIO": minio(made.minio_user!, made.minio_password!),
    "Pulsar's token": { token: made.pulsar_token, papers: client },
  };
  return { caPem: ca.certPem, shown };
}

async function tryAll(shown: Shown): Promise<Found> {
  const [etcd, MinIO, Milvus, Pulsar, open] = await Promise.all([
    doors.etcd(shown),
    doors.MinIO(shown),
    doors.Milvus(shown),
    doors.Pulsar(shown),
    Promise.all(routes.map((route) => doors.daemon(shown, route))),
  ] as const);
  return { etcd, MinIO, Milvus, Pulsar, daemons: routes.filter((_, i) => open[i]) };
}

test.each(TABLE)(
  "$credential gives the access that docs/concepts/security.md says",
  ({ credential, daemons, ...services }) => {
    const { daemons: open, ...others } = found[credential]!;
    const forAll = TABLE[0]!.daemons;
    expect(open).toEqual(routes.filter((route) => isOpen(forAll, route) || isOpen(daemons, route)));
    expect(others).toEqual(services);
  },
);

test("docs/concepts/security.md has all credentials", () => {
  expect(TABLE.map(({ credential }) => credential)).toEqual(Object.keys(found));
});

test("all ports that listen on the network were tested", async () => {
  const listening = await onPeer(lab, 1, "ss -ltnH | awk '{ print $4 }' | grep -v '^127[.]\\|^\\[::1\\]'");
  const ports = listening.split("\n").map((at) => Number(at.split(":").at(-1)));
  expect(ports.filter((port) => !doors.tried.has(port) && port !== 22)).toEqual([]);
});
