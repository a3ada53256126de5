import type {
  FormProgress,
  FormRequest,
  RepairReply,
  RepairRequest,
  StagedSecrets,
  TeardownRequest,
} from "../../../api/wire";
import { formProgress, repairReply } from "../../../api/schemas/replies";
import { repairRequest } from "../../../api/schemas/changes";
import { route, type Route } from "../route";
import { formRequest, stagedSecrets, teardownRequest } from "../../../api/schemas/requests";

export interface PeerActions {
  form(request: FormRequest): Promise<FormProgress>;
  formProgress(): FormProgress;
  stage(secrets: StagedSecrets): Promise<void>;
  repair(request: RepairRequest): Promise<RepairReply>;
  teardown(request: TeardownRequest): Promise<void>;
}

/** Operations on this peer alone. */
export function peerRoutes(actions: PeerActions): Route[] {
  const member = { tag: "peer", access: "member" } as const;
  return [
    route({
      ...member,
      method: "POST",
      path: "/form",
      summary: "Bootstrap the cluster on this peer",
      description:
        "Send it to all peers at the same time. Idempotent: with the same spec, it continues at the first unfinished step.",
      body: formRequest,
      replies: { 202: { description: "Started", schema: formProgress } },
      handle: async ({ body }) => ({ status: 202, body: await actions.form(body) }),
    }),
    route({
      ...member,
      method: "GET",
      path: "/form",
      summary: "Bootstrap progress on this peer",
      replies: { 200: { description: "Its steps", schema: formProgress } },
      handle: async () => ({ body: actions.formProgress() }),
    }),
    route({
      ...member,
      method: "POST",
      path: "/secrets",
      summary: "Store new secrets for a change that will activate them",
      description: "The leader sends them to every peer when a change with these secrets begins. Idempotent.",
      leaderOnly: true,
      body: stagedSecrets,
      replies: { 204: { description: "Stored next to the current ones" } },
      handle: async ({ body }) => {
        await actions.stage(body);
        return { status: 204 };
      },
    }),
    route({
      ...member,
      method: "POST",
      path: "/repair",
      summary: "Restore what is missing on this member",
      description: "Files, directories and containers. Needs neither a leader nor a quorum. Idempotent.",
      body: repairRequest,
      replies: { 200: { description: "The containers were started", schema: repairReply } },
      handle: async ({ body }) => ({ body: await actions.repair(body) }),
    }),
    route({
      ...member,
      method: "POST",
      path: "/teardown",
      summary: "Stop and remove all containers of this peer",
      description: "Deletes data only if `deleteData` is true. Idempotent.",
      body: teardownRequest,
      replies: { 204: { description: "Torn down" } },
      handle: async ({ body }) => {
        await actions.teardown(body);
        return { status: 204 };
      },
    }),
  ];
}
