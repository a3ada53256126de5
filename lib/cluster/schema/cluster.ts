import * as z from "zod";
import { backupsInput, backupsSpec } from "./backups";
import { compiled, optional } from "./field";
import {
  externalKafkaQueue,
  externalPulsarQueue,
  pulsarSingletonQueue,
  queueInput,
  rocksmq,
  woodpecker,
} from "./queue";
import { clusterSettings, images, ROLES, settings } from "./settings";
import { minioStorage, peerName, s3Storage, storageInput } from "./storage";

const config = z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]));
const virtualIp = optional(z.string().min(1), "none").describe(
  "Address where clients connect, with the prefix length of its network, e.g. `10.0.0.10/24`. One of the peers holds it, and when that peer fails, another one does.",
);

/** What a user writes about a cluster. `compileSpec` makes a specification of it. */
export const clusterInput = z.strictObject({
  name: z.string().describe("Name of the cluster, a DNS label."),
  version: z.string().describe("Milvus version, e.g. v2.6.22."),
  peers: z.array(
    z.strictObject({
      name: z.string(),
      address: z.string(),
      roles: optional(z.array(z.enum(ROLES)), "all roles of the version"),
    }),
  ),
  storage: storageInput.describe("Object storage. Set either `pools` or `s3`."),
  queue: optional(queueInput, "Milvus' own log").describe(
    "Message queue. Set one of its attributes; for a cluster of Milvus up to 2.5 this is required.",
  ),
  ...clusterSettings.shape,
  config: optional(config, "none").describe(
    'Milvus settings by dotted key, e.g. `{ "dataCoord.segment.maxSize" = "2048" }`: see docs/reference/configuration.md.',
  ),
  virtualIp,
  backups: optional(backupsInput, "on request, in the cluster's own bucket").describe(
    "Where backups are stored, and when the cluster creates them: see docs/guides/backup.md.",
  ),
});

/** Changes when secrets change, without revealing them. */
export const secretsMark = z.strictObject({
  generation: z.number().int().min(1).describe("Counts how often the cluster's own secrets were replaced."),
  outside: z
    .string()
    .regex(/^[0-9a-f]{8}$/)
    .optional()
    .describe("Changes with the secrets of services outside the cluster."),
  backups: z
    .string()
    .regex(/^[0-9a-f]{8}$/)
    .optional()
    .describe("Changes with the secrets of backups, which no Milvus component reads."),
});

export const peerSpec = z.strictObject({
  name: peerName.describe("Also its member name in etcd, and its host name inside the cluster."),
  address: z
    .string()
    .min(1)
    .describe("IP address or host name at which the other peers and clients reach it."),
  roles: z.array(z.enum(ROLES)).describe("Milvus roles, in the order of the version."),
  instance: z
    .string()
    .min(1)
    .optional()
    .describe("Distinguishes a VM from the one that had its name and address before it."),
});

/** The specification: the cluster with all defaults filled in, as plain JSON without secrets. Rendering, planning and forming use it. */
export const clusterSpec = compiled(settings).extend({
  name: peerName,
  version: z.string().regex(/^v\d+\.\d+\.\d+/),
  peers: z.array(peerSpec).min(1),
  storage: z.discriminatedUnion("kind", [minioStorage, s3Storage]),
  queue: z.discriminatedUnion("kind", [
    pulsarSingletonQueue,
    externalPulsarQueue,
    externalKafkaQueue,
    woodpecker,
    rocksmq,
  ]),
  images: compiled(images),
  config,
  secretConfig: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe("Keys of Milvus' settings whose values are secret, in alphabetical order."),
  virtualIp: compiled(virtualIp),
  secrets: secretsMark.optional(),
  backups: backupsSpec.optional(),
});
