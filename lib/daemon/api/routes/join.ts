import { z } from "zod";
import { JOIN_TOKEN_LIFE } from "../../../api/token";
import type {
  Job,
  JoinReply,
  JoinRequest,
  JoinTerms,
  JoinTokenReply,
  JoinTokenRequest,
  PlaceRequest,
} from "../../../api/wire";
import { jobReply } from "../../../api/schemas/replies";
import { route, type Route } from "../route";
import { idempotencyKey } from "./jobs";

export interface JoinActions {
  terms(): Promise<JoinTerms>;
  join(request: JoinRequest): Promise<JoinReply>;
  place(request: PlaceRequest): Promise<Job>;
  newToken(request: JoinTokenRequest): Promise<JoinTokenReply>;
}

const name = z.string().min(1).max(63);
const address = z.string().min(1).max(253);
const port = z.number().int().min(1).max(65535);
const csr = z.string().min(1).max(8192);

const joinRequest = z.strictObject({
  name: name.describe("a DNS label"),
  address: address.describe("where the other peers can reach it"),
  csrPem: csr.describe("PKCS #10, for an ECDSA P-256 key"),
  milvusCsrPem: csr.describe("the same for Milvus on the VM, with another key"),
  daemonVersion: z.string().min(1).max(64),
  dataRoot: z.string().min(1).max(4096),
  daemonPort: port,
  clockMs: z.number().int().describe("time on the VM when this was sent, in milliseconds since 1970"),
  hostname: z.string().min(1).max(253),
  machineId: z.string().max(64).optional(),
  arch: z.string().max(32).optional().describe("as `uname -m` prints it"),
});

const joinTerms: z.ZodType<JoinTerms> = z
  .object({
    clusterId: z.string(),
    clusterName: z.string(),
    daemonVersion: z.string(),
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

const placeRequest = z.strictObject({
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

const joinTokenRequest = z.strictObject({
  validSeconds: z.int().min(JOIN_TOKEN_LIFE.min).max(JOIN_TOKEN_LIFE.max).default(JOIN_TOKEN_LIFE.default),
});

const joinTokenReply: z.ZodType<JoinTokenReply> = z
  .object({
    token: z.string(),
    endpoint: z.string().describe("host:port of this peer, to pass to `join`"),
    expiresAt: z.iso.datetime(),
  })
  .meta({ id: "JoinToken" });

const joinReply: z.ZodType<JoinReply> = z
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

/** How VMs become peers without Terraform. */
export function joinRoutes(actions: JoinActions): Route[] {
  const member = { tag: "peer", access: "member" } as const;
  const joining = { ...member, path: "/join", joinToken: true } as const;
  return [
    route({
      ...member,
      method: "POST",
      path: "/join/token",
      summary: "Create a token with which VMs can join",
      description:
        "With it, a VM can join, and read the spec, the status and jobs. It becomes invalid when the cluster's token is rotated.",
      body: joinTokenRequest,
      replies: { 200: { description: "The token", schema: joinTokenReply } },
      handle: async ({ body }) => ({ body: await actions.newToken(body) }),
    }),
    route({
      ...joining,
      method: "GET",
      summary: "What a VM needs to know before it joins",
      description:
        "Until the cluster is formed, only the peer where `init` ran admits VMs. Then any peer does. A cluster that Terraform manages " +
        "admits none (409).",
      replies: { 200: { description: "Ports, directories and members", schema: joinTerms } },
      handle: async () => ({ body: await actions.terms() }),
    }),
    route({
      ...joining,
      path: "/join/place",
      leaderOnly: true,
      method: "POST",
      summary: "Add a VM to a formed cluster",
      description:
        "The VM must have its certificates, and its daemon must run. Starts a job `converge`, or returns the one that already adds it.",
      body: placeRequest,
      replies: { 200: { description: "The job", schema: jobReply } },
      handle: async ({ body }) => ({ body: await actions.place(body) }),
    }),
    route({
      ...joining,
      method: "POST",
      summary: "Give a VM the certificates of a peer",
      description:
        "Idempotent for the same key. The cluster forms automatically once the last peer's daemon is up. In a formed cluster, `POST /join/place` " +
        "adds the VM. Refused (409) if the name or the address is taken, or if clocks differ.",
      body: joinRequest,
      replies: { 200: { description: "Its certificates", schema: joinReply } },
      handle: async ({ body }) => ({ body: await actions.join(body) }),
    }),
  ];
}
