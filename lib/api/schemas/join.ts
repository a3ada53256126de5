import { z } from "zod";
import { JOIN_TOKEN_LIFE } from "../../cluster/limits";
import { idempotencyKey } from "./requests";

const name = z.string().min(1).max(63);
const address = z.string().min(1).max(253);
const port = z.number().int().min(1).max(65535);
const csr = z.string().min(1).max(8192);

export const joinRequest = z.strictObject({
  name: name.describe("a DNS label"),
  address: address.describe("where the other peers can reach it"),
  csrPem: csr.describe("PKCS #10, for an ECDSA P-256 key"),
  milvusCsrPem: csr.describe("the same for Milvus on the VM, with another key"),
  daemonVersion: z.string().min(1).max(64),
  dataRoot: z.string().min(1).max(4096),
  daemonPort: port,
  clockMs: z
    .number()
    .int()
    .describe("time on the VM when this was sent, in milliseconds since the Unix epoch"),
  hostname: z.string().min(1).max(253),
  machineId: z.string().max(64).optional(),
  arch: z.string().max(32).optional().describe("as `uname -m` prints it"),
});

export const joinTerms = z
  .object({
    clusterId: z.string(),
    clusterName: z.string(),
    daemonVersion: z.string().describe("the VM must run the same"),
    daemonPort: port,
    dataRoot: z.string(),
    mountPoints: z.array(z.string()).describe("of the drives that the VM needs"),
    dataDirs: z.array(z.string()).describe("outside of `dataRoot`"),
    requiredPorts: z.array(port).describe("must be free on the VM"),
    expected: z.int().describe("number of members once all have joined"),
    peers: z.array(z.object({ name, address })).describe("members so far"),
    formed: z.boolean().optional().describe("the cluster is formed already, so a job `converge` adds the VM"),
  })
  .meta({ id: "JoinTerms" });

export const placeRequest = z.strictObject({
  name: name.describe("with the name of an existing peer, the VM replaces it"),
  address,
  instance: z
    .string()
    .min(1)
    .max(64)
    .describe("distinguishes the VM from earlier ones with the same name and address"),
  drives: z.int().min(1).max(64).optional().describe("for a new MinIO pool on this VM alone"),
  pulsarHost: name.optional().describe("where Pulsar starts empty, if the VM that is replaced ran it"),
  idempotencyKey,
});

export const joinTokenRequest = z.strictObject({
  validSeconds: z.int().min(JOIN_TOKEN_LIFE.min).max(JOIN_TOKEN_LIFE.max).default(JOIN_TOKEN_LIFE.default),
});

export const joinTokenReply = z
  .object({
    token: z.string(),
    endpoint: z.string().describe("host:port of this peer, to pass to `join`"),
    expiresAt: z.iso.datetime(),
  })
  .meta({ id: "JoinToken" });

export const joinReply = z
  .object({
    clusterId: z.string(),
    tokenSha256: z
      .string()
      .describe("SHA-256 (hex) of the cluster's token, which the VM's daemon has to accept"),
    certPem: z.string(),
    milvusCertPem: z.string(),
    expected: z.int(),
    joined: z.int().describe("members so far, including this VM"),
    warnings: z.array(z.string()).describe("possible problems, e.g. clocks that differ"),
  })
  .meta({ id: "JoinReply" });
