import { X509Certificate } from "node:crypto";
import type { JoinRequest } from "../../../../lib/api/wire";
import { Enrollment } from "../../../../lib/daemon/joining/formed-cluster";
import { type CertifiedKey, createCa, requestCert } from "../../../../lib/pki";
import { version } from "../../../../package.json";
import { identityOf, specOf } from "../support";

const spec = specOf("/data");
let ca: CertifiedKey;
let enrollment: Enrollment;
let asks: JoinRequest;
beforeAll(async () => {
  ca = await createCa("vectors CA");
  enrollment = new Enrollment({
    identity: identityOf("/data"),
    spec,
    caPem: ca.certPem,
    caKeyPem: ca.keyPem,
  });
  const [{ csrPem }, { csrPem: milvusCsrPem }] = [await requestCert(), await requestCert()];
  asks = {
    name: "vm4",
    address: "198.18.0.14",
    hostname: "vm4",
    csrPem,
    milvusCsrPem,
    daemonVersion: version,
    dataRoot: "/data",
    daemonPort: 19500,
    clockMs: 0,
  };
});

const join = (change: Partial<JoinRequest> = {}): ReturnType<Enrollment["join"]> =>
  enrollment.join({ ...asks, clockMs: Date.now(), ...change });

test("a VM gets certificates of the cluster, for itself and for its Milvus", async () => {
  const { certPem, milvusCertPem, joined, expected, warnings } = await join();
  expect({ joined, expected, warnings }).toEqual({ joined: 3, expected: 4, warnings: [] });
  for (const pem of [certPem, milvusCertPem]) {
    const cert = new X509Certificate(pem);
    expect(cert.verify(new X509Certificate(ca.certPem).publicKey)).toBe(true);
    expect(cert.subjectAltName).toContain("198.18.0.14");
  }
});

test("a VM that replaces a peer doesn't increase the number of peers", async () => {
  expect(await join({ name: "peer-3" })).toMatchObject({ joined: 3, expected: 3 });
});

test("a VM can replace a peer with the name of etcd's own user, which release 0.1.0 allowed", async () => {
  const peers = [...spec.peers.slice(0, 2), { ...spec.peers[2]!, name: "root" }];
  const older = new Enrollment({
    identity: identityOf("/data"),
    spec: { ...spec, peers },
    caPem: ca.certPem,
    caKeyPem: ca.keyPem,
  });
  expect(await older.join({ ...asks, clockMs: Date.now(), name: "root" })).toMatchObject({ expected: 3 });
});

test.each<[string, () => Partial<JoinRequest>, RegExp]>([
  ["another peer's address", () => ({ address: "198.18.0.12" }), /belongs to peer "peer-2"/],
  ["another peer's name as an address", () => ({ address: "Peer-2" }), /belongs to peer "peer-2"/],
  ["an invalid name", () => ({ name: "VM 4" }), /VM 4/],
  ["the name of etcd's own user", () => ({ name: "root" }), /"root" is also etcd's own user/],
  ["a loopback address", () => ({ address: "127.0.0.1" }), /loopback/],
  ["another CPU architecture", () => ({ arch: "riscv64" }), /different CPU architectures/],
  ["a clock that is wrong", () => ({ clockMs: Date.now() + 300_000 }), /clock/],
  [
    "another data directory",
    () => ({ dataRoot: "/other" }),
    /dataRoot of this VM is "\/other", that of the cluster "\/data"/,
  ],
  ["the same key for the peer and Milvus", () => ({ milvusCsrPem: asks.csrPem }), /Milvus must have another/],
])("%s is refused", async (_title, change, why) => {
  await expect(join(change())).rejects.toThrow(why);
});
