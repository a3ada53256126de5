/** Like prop-schemas.ts, for objects in Milvus. */
import * as z from "zod";
import { collectionSettings, databaseSettings, roleSettings } from "../../lib/cluster/schema/objects";
import { isTagged, MILVUS_OBJECT } from "./tag";

const text = z.string().optional();
const common = { name: text, importFrom: text };
const deletionProtection = z.boolean().optional();

const fitting = (shape: z.ZodRawShape, expected: string): z.ZodType =>
  z.custom((value) => z.object(shape).safeParse(value).success).describe(expected);
const cluster = fitting(
  { clusterName: z.string(), milvusVersion: z.string(), access: z.string() },
  "a MilvusCluster, or an object with clusterName, milvusVersion and access",
);
const database = fitting({ cluster, name: z.string() }, "a Database, or an object with cluster and name");
const collection = fitting({ cluster, database, name: z.string() }, "a Collection");
const role = z
  .custom((value) => typeof value === "string" || isTagged(value, MILVUS_OBJECT))
  .describe("a Role or its name");

export const databaseProps = { ...common, ...databaseSettings.shape, cluster, deletionProtection };
export const collectionProps = {
  ...common,
  ...collectionSettings.shape,
  database,
  deletionProtection,
  formerName: text,
};
export const aliasProps = { ...common, collection };
export const roleProps = { ...common, ...roleSettings.shape, cluster };
export const userProps = {
  ...common,
  cluster,
  roles: z.array(role).optional(),
  password: text,
  passwordGeneration: z.number().optional(),
};
