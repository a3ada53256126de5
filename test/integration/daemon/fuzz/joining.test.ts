/** Whatever a VM sends to join, it gets certificates only for itself, or is refused with a reason. */
import { X509Certificate } from "node:crypto";
import type { Arbitrary } from "fast-check";
import { peerNameIn } from "../../../../lib/api/peer-certificate";
import { ETCD_PEER_NAME, MILVUS_INTERNAL_NAME, MILVUS_USER } from "../../../../lib/cluster/paths";
import { Enrollment } from "../../../../lib/daemon/joining/formed-cluster";
import { type CertifiedKey, createCa, type KeyRequest, requestCert } from "../../../../lib/pki";
import { BadRequest, Conflict } from "../../../../lib/util/errors";
import { version } from "../../../../package.json";
import fc from "../../../support/property";
import { identityOf, specOf } from "../../../unit/daemon/support";

const ROOT = "/var/lib/milvus-onprem";
const PEERS = specOf(ROOT).peers;

jest.setTimeout(120_000);

let ca: CertifiedKey;
let requests: KeyRequest[];

beforeAll(async () => {
  ca = await createCa("vectors CA");
  requests = [await requestCert(), await requestCert()];
});

/** Names and addresses that somebody else has, or that mean something to etcd, MinIO or Milvus. */
const TAKEN = [
  ...PEERS.flatMap(({ name, address }) => [name, address]),
  "root",
  "localhost",
  "127.0.0.1",
  "::1",
  ETCD_PEER_NAME,
  MILVUS_INTERNAL_NAME,
  MILVUS_USER,
];

const wrong = fc.oneof(fc.constantFrom(...TAKEN), fc.string({ unit: "binary" }));
const name = fc.oneof({ weight: 2, arbitrary: fc.stringMatching(/^[a-z0-9]{1,9}$/) }, wrong);
const address = fc.oneof({ weight: 2, arbitrary: fc.oneof(fc.ipV4(), fc.ipV6(), fc.domain()) }, wrong);

interface Csr {
  /** Index of a valid certificate request. */
  readonly good: number;
  /** Text that overwrites the request from `at` on. */
  readonly put: string;
  readonly at: number;
}

const csr = (good: number): Arbitrary<Csr> =>
  fc.record({
    good: fc.oneof({ weight: 9, arbitrary: fc.constant(good) }, fc.constant(1 - good)),
    put: fc.oneof({ weight: 9, arbitrary: fc.constant("") }, fc.base64String({ maxLength: 8 }), fc.string()),
    at: fc.nat(500),
  });

const csrPem = ({ good, at, put }: Csr): string => {
  const { csrPem: pem } = requests[good]!;
  return pem.slice(0, at) + put + pem.slice(at + put.length);
};

test("a VM gets certificates only for itself, whatever it sends", async () => {
  const enrollment = new Enrollment({
    identity: identityOf(ROOT),
    caPem: ca.certPem,
    caKeyPem: ca.keyPem,
    spec: specOf(ROOT),
  });
  let joined = 0;
  const holds = fc.asyncProperty(name, address, csr(0), csr(1), async (name, address, own, milvus) => {
    const request = {
      name,
      address,
      csrPem: csrPem(own),
      milvusCsrPem: csrPem(milvus),
      hostname: "vm9",
      daemonVersion: version,
      dataRoot: ROOT,
      daemonPort: 19500,
      clockMs: Date.now(),
    };
    const answer = await enrollment.join(request).catch((error: unknown) => error);
    if (answer instanceof BadRequest || answer instanceof Conflict) {
      return expect(answer.message).not.toBe("");
    }
    const { certPem, milvusCertPem } = answer as { certPem: string; milvusCertPem: string };
    const [peer, role] = [new X509Certificate(certPem), new X509Certificate(milvusCertPem)];
    expect([peerNameIn(peer), peerNameIn(role)]).toEqual([name, undefined]);
    expect([peer.ca, role.ca, role.checkHost(ETCD_PEER_NAME)]).toEqual([false, false, undefined]);
    const others = PEERS.filter((other) => other.name !== name);
    for (const other of others) {
      expect([peer.checkHost(other.name), peer.checkIP(other.address)]).toEqual([undefined, undefined]);
    }
    joined += 1;
  });
  await fc.assert(holds, { numRuns: 300 });
  expect(joined).toBeGreaterThan(50);
});
