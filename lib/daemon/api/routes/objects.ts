import { z } from "zod";
import { type Kind, KINDS, OBJECTS } from "../../../cluster/schema/objects";
import { applyObject, dropObject, type MilvusEndpoint, readObject } from "../../../objects";
import { EFFECTS } from "../../../plan/objects";
import { route, type Route } from "../route";

/** `milvus` throws Conflict while this peer is in no cluster. */
export function objectRoutes(milvus: () => Promise<MilvusEndpoint>): Route[] {
  return KINDS.flatMap((kind) => routesOf(kind, milvus));
}

/** Reads are POST requests too, because a password must not be in a URL. */
function routesOf(kind: Kind, milvus: () => Promise<MilvusEndpoint>): Route[] {
  const common = { method: "POST", tag: "objects", access: "member" } as const;
  const [object, text] = [OBJECTS[kind], z.string().optional()];
  const query = z.strictObject({
    database: text,
    name: z.string().min(1),
    declared: object.optional(),
    password: text,
  });
  const schema = z.object({
    object: object.nullable(),
    rows: z.number().optional(),
    passwordWorks: z.boolean().optional(),
  });
  const replies = { 200: { description: "What Milvus has now", schema } };
  return [
    route({
      ...common,
      path: `/objects/${kind}/read`,
      summary: `Describe one ${kind}`,
      body: query,
      replies,
      handle: async ({ body }) => ({ body: await readObject(await milvus(), kind, body) }),
    }),
    route({
      ...common,
      path: `/objects/${kind}/apply`,
      summary: `Create or change one ${kind}`,
      body: z.strictObject({
        from: object.optional(),
        to: object,
        allow: z.array(z.enum(EFFECTS)),
        password: text,
        oldPassword: text,
      }),
      replies,
      handle: async ({ body }) => ({ body: await applyObject(await milvus(), kind, body) }),
    }),
    route({
      ...common,
      path: `/objects/${kind}/drop`,
      summary: `Drop one ${kind}`,
      body: query,
      replies: { 204: { description: "It no longer exists" } },
      handle: async ({ body }) => dropObject(await milvus(), kind, body).then(() => ({ status: 204 })),
    }),
  ];
}
