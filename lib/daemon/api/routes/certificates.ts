import { z } from "zod";
import type { CertificateRequests } from "../../../api/wire";
import type { OwnCertificates } from "../../identity/certificates";
import { route, type Route } from "../route";
import { renewedCertificates } from "../../../api/schemas/requests";

const requests: z.ZodType<CertificateRequests> = z
  .object({
    csrPem: z.string().describe("PKCS #10, for the key of this peer"),
    milvusCsrPem: z.string().describe("the same for the key of its Milvus"),
    caPem: z.string().describe("certificate of the CA that has to sign them"),
    end: z.string().describe("when the first of the two certificates ends, ISO 8601"),
    due: z
      .boolean()
      .describe(
        "less than a third of their lifetime is left, and this peer can't renew them, because it doesn't have the CA's key",
      ),
    inEtcd: z.boolean().optional().describe("the peer's certificate has the name that etcd asks for"),
    renews: z.boolean().optional().describe("this peer renews its certificates itself"),
  })
  .meta({ id: "CertificateRequests" });

/** Renewal by the client that has the CA's key. Private keys never leave the peer. */
export function certificateRoutes(own: Pick<OwnCertificates, "requests" | "install">): Route[] {
  const member = { tag: "peer", access: "member", path: "/certificates" } as const;
  return [
    route({
      ...member,
      method: "GET",
      summary: "When this peer's certificates expire, and requests to renew them",
      replies: { 200: { description: "Certificate requests for the existing keys", schema: requests } },
      handle: async () => ({ body: await own.requests() }),
    }),
    route({
      ...member,
      method: "PUT",
      summary: "Install renewed certificates",
      description:
        "They must be from the cluster's CA, for the existing keys and names. Nothing is restarted: Milvus' roles use " +
        "theirs from their next start on. Until then, GET /drift lists them.",
      body: renewedCertificates,
      replies: { 204: { description: "Installed" } },
      handle: async ({ body }) => {
        await own.install(body);
        return { status: 204 };
      },
    }),
  ];
}
