import type { OwnCertificates } from "../../identity/certificates";
import { certificateRequests } from "../../../api/schemas/replies";
import { route, type Route } from "../route";
import { renewedCertificates } from "../../../api/schemas/requests";

/** Renewal by the client that has the CA's key. Private keys never leave the peer. */
export function certificateRoutes(own: Pick<OwnCertificates, "requests" | "install">): Route[] {
  const member = { tag: "peer", access: "member", path: "/certificates" } as const;
  return [
    route({
      ...member,
      method: "GET",
      summary: "When this peer's certificates expire, and requests to renew them",
      replies: {
        200: { description: "Certificate requests for the existing keys", schema: certificateRequests },
      },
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
