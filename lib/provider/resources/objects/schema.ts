import { checkPassword, type Kind, OBJECTS } from "../../../cluster/schema/objects";
import { checkVersion } from "../../../cluster/version";
import { type Attributes, bool, list, number, type Schema, string } from "../../framework";
import { attributesOf } from "../cluster/spec-attributes";
import { parseAccess } from "./access";

/** The attributes that aren't in an object's own schema. */
export interface ObjectModel extends Record<string, unknown> {
  readonly cluster: string;
  readonly deletion_protection?: boolean;
  readonly rows?: number | null;
  readonly password?: string | null;
  readonly password_works?: boolean | null;
}

/** If the program doesn't set one of these, the state has what Milvus has chosen. */
export const CHOSEN_BY_MILVUS = ["replicas", "shards", "partitions", "consistency_level"];

const computed = { computed: true, keep: true } as const;

const common = {
  cluster: string({
    required: true,
    sensitive: true,
    validate: (text) => (parseAccess(text) ? undefined : "must be the attribute access of a milvus_cluster"),
    description: "`access` of the milvus_cluster.",
  }),
  milvus_version: string({
    optional: true,
    validate: checkVersion,
    description:
      "`version` of the milvus_cluster. With it, `steps` are known even if `cluster` changes in the same apply. Default: the version in `cluster`.",
  }),
  triggers: list("string", {
    optional: true,
    description:
      "`id` of each object that it refers to. Those are created first, and this one is applied again if one is replaced. Default: none.",
  }),
  id: string({ ...computed, description: "Changes when the object is replaced." }),
  steps: list("string", { ...computed, description: "What the planned change does." }),
};

const deletion_protection = bool({
  default: true,
  description: "Reject a plan that drops or replaces it, or that shortens a TTL. Default: true.",
});

const OWN: Record<Kind, [description: string, Attributes]> = {
  database: ["A database in Milvus.", { deletion_protection }],
  collection: [
    "A collection with its indexes.",
    {
      deletion_protection,
      rows: number({
        ...computed,
        description: "Rows at the last refresh; only flushed ones if it isn't loaded.",
      }),
    },
  ],
  alias: ["A second name for a collection.", {}],
  role: ["A role with its grants.", {}],
  user: [
    "A login to Milvus.",
    {
      password: string({
        ...computed,
        optional: true,
        sensitive: true,
        validate: checkPassword,
        description: "Its password. Default: generated; null after an import.",
      }),
      password_generation: number({
        default: 1,
        description: "Change this number to rotate a generated password. Default: 1.",
      }),
      password_works: bool({ ...computed, description: "False if the password was changed in Milvus." }),
    },
  ],
};

export function objectSchema(kind: Kind): Schema {
  const [description, own] = OWN[kind];
  const declared = Object.entries(attributesOf(OBJECTS[kind])).map(([name, a]) => [
    name,
    CHOSEN_BY_MILVUS.includes(name) ? { ...a, options: { ...a.options, ...computed } } : a,
  ]);
  return { description, attributes: { ...(Object.fromEntries(declared) as Attributes), ...own, ...common } };
}
