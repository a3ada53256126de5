import { z } from "zod";

/** A link from the reporting peer that loses packets or is down. */
export type Link = z.infer<typeof link>;
const link = z.object({
  to: z.string(),
  /** Share of recent probes that failed, from 0 to 1. */
  loss: z.number(),
  /** 0 while the peer is reachable. */
  downMs: z.number(),
});

/** What each daemon tells all others with every heartbeat. */
export type Report = z.infer<typeof report>;
export const report = z.object({
  links: z.array(link),
  /** Its etcd member and MinIO node, if they can't be counted on. */
  failed: z.array(z.string()),
  /** How many failovers its loss would cause: of etcd's leader, Milvus' coordinators and the virtual IP. */
  failovers: z.number(),
  /** The peer that it keeps out of service. */
  outOfService: z.string().optional(),
  virtualIp: z
    .object({
      /** During a change, peers may report on different ones. */
      address: z.string(),
      holds: z.boolean(),
      /** It could take the address, and clients can read and write through its load balancer. */
      ready: z.boolean(),
      /** Whether it can connect to the address. Absent until checked; the holder only reports a failure. */
      reachable: z.boolean().optional(),
    })
    .optional(),
  /** Keys of the cluster-wide alerts that have fired. */
  alerts: z.array(z.string()),
});
