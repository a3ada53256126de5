import type * as wire from "../../../api/wire";
import * as schemas from "../../../api/schemas/join";
import { jobReply } from "../../../api/schemas/replies";
import { route, type Route } from "../route";

export interface JoinActions {
  terms(): Promise<wire.JoinTerms>;
  join(request: wire.JoinRequest): Promise<wire.JoinReply>;
  place(request: wire.PlaceRequest): Promise<wire.Job>;
  newToken(request: wire.JoinTokenRequest): Promise<wire.JoinTokenReply>;
}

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
      body: schemas.joinTokenRequest,
      replies: { 200: { description: "The token", schema: schemas.joinTokenReply } },
      handle: async ({ body }) => ({ body: await actions.newToken(body) }),
    }),
    route({
      ...joining,
      method: "GET",
      summary: "What a VM needs to know before it joins",
      description:
        "Until the cluster is formed, only the peer where `init` ran admits VMs. Then any peer does. A cluster that Terraform manages " +
        "admits none (409).",
      replies: { 200: { description: "Ports, directories and members", schema: schemas.joinTerms } },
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
      body: schemas.placeRequest,
      replies: { 200: { description: "The job", schema: jobReply } },
      handle: async ({ body }) => ({ body: await actions.place(body) }),
    }),
    route({
      ...joining,
      method: "POST",
      summary: "Give a VM the certificates of a peer",
      description:
        "Idempotent for the same key. The cluster forms automatically once the last peer's daemon is up. In a formed cluster, `POST /join/place` " +
        "adds the VM. Rejected (409) if the name or the address is taken, or if clocks differ.",
      body: schemas.joinRequest,
      replies: { 200: { description: "Its certificates", schema: schemas.joinReply } },
      handle: async ({ body }) => ({ body: await actions.join(body) }),
    }),
  ];
}
