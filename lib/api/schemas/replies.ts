/** The types in ../wire.ts, and the OpenAPI document, are derived from these. */
import { z } from "zod";
import type { Disk } from "../../plan/disk";
import type { FormStepKind } from "../../plan/form";
import { clusterSpec } from "./requests";

const isoTime = z.iso.datetime().describe("ISO 8601, UTC");
const peerState = z.enum(["unjoined", "forming", "member", "removed"]);
const term = z.string().describe("grows with each change of leader");

export const problemReply = z
  .object({
    type: z.string(),
    title: z.string(),
    status: z.int(),
    detail: z.string().describe("what failed, where, why, and what to do"),
    requestId: z.string().optional().describe("also in the daemon's log"),
  })
  .meta({ id: "Problem" });

export const healthReply = z
  .object({
    status: z.enum(["ok", "degraded"]),
    state: peerState,
    reason: z.string().optional().describe("why it is degraded; public"),
  })
  .meta({ id: "Health" });

export const versionReply = z.object({ version: z.string(), node: z.string() }).meta({ id: "Version" });

export const imageReply = z
  .object({
    state: z
      .enum(["here", "busy", "coming", "absent"])
      .describe("`busy`: it is sending the image to others; `coming`: it is fetching it"),
    bytes: z.int().optional(),
    at: z.string().optional().describe("changes while there is progress"),
  })
  .meta({ id: "Image" });

export const caReply = z.object({ certPem: z.string() }).meta({ id: "Ca" });

export const leaderReply = z
  .object({
    leader: z
      .object({ peer: z.string(), address: z.string(), term })
      .optional()
      .describe("absent without a quorum, and for up to the TTL after a leader has died"),
  })
  .meta({ id: "Leader" });

export const specReply = z
  .object({
    generation: z.int(),
    digest: z.string(),
    spec: clusterSpec,
    unfinished: z
      .object({ job: z.string(), spec: clusterSpec })
      .optional()
      .describe("a change that has begun but not ended"),
  })
  .meta({ id: "Spec" });

export const drift = z
  .strictObject({
    peer: z.string().min(1),
    kind: z.enum(["file", "container", "certificate", "data"]),
    name: z
      .string()
      .min(1)
      .describe(
        "of a rendered file or a component; `certificates` if those of the peer need renewal; a path for other files and for data",
      ),
    expected: z.string().describe("e.g. `image nginx:1.28.0`, or a digest of a file's content"),
    found: z.string(),
  })
  .meta({ id: "Drift" });

export const driftReply = z
  .object({
    generation: z.int().describe("of the spec that the peers were compared with"),
    found: z.array(drift),
    missing: z
      .array(z.object({ peer: z.string(), reason: z.string() }))
      .describe("peers that could not be checked"),
  })
  .meta({ id: "DriftReport" });

export const actionEvent = z
  .object({
    at: isoTime,
    peer: z.string(),
    action: z.string(),
    target: z.string().describe("a component, a peer, or the virtual IP"),
    reason: z.string(),
  })
  .meta({ id: "Event" });

const alert = z.object({
  name: z.string(),
  severity: z.enum(["critical", "warning", "info"]),
  summary: z.string(),
});

export const alertEvent = alert
  .extend({
    at: isoTime,
    peer: z.string(),
    resolves: z.string().optional().describe("the alert that it ends"),
  })
  .meta({ id: "AlertEvent" });

export const eventsReply = z
  .object({
    events: z.array(actionEvent).describe("oldest first"),
    alerts: z.array(alertEvent).optional().describe("oldest first"),
    missing: z
      .array(z.object({ peer: z.string(), reason: z.string() }))
      .describe("peers that did not respond"),
  })
  .meta({ id: "Events" });

export const pauseReply = z.object({ since: isoTime, reason: z.string().optional() }).meta({ id: "Pause" });

export const repairReply = z
  .object({ services: z.array(z.string()).describe("components whose containers were restored") })
  .meta({ id: "Repair" });

export const loadedReply = z
  .object({
    collections: z.array(
      z.object({
        collection: z
          .string()
          .describe("with the name of its database in front, unless that is the default one"),
        replicas: z.int().describe("copies in memory, each on different query nodes"),
      }),
    ),
  })
  .meta({ id: "Loaded" });

const component = z
  .object({
    name: z.string(),
    health: z.enum(["healthy", "starting", "unhealthy", "stopped", "missing"]),
    image: z.string().optional(),
    detail: z.string().optional(),
  })
  .meta({ id: "Component" });

const operation = z.object({
  ok: z.boolean(),
  since: isoTime.optional().describe("when it last worked, if it doesn't work now; ISO 8601"),
});

const service = z.object({ reads: operation, writes: operation }).meta({ id: "Service" });

const disk: z.ZodType<Disk> = z
  .object({
    path: z.string(),
    holds: z.array(z.string()).describe("whose data: etcd, minio, pulsar, milvus, docker"),
    totalBytes: z.number(),
    freeBytes: z.number(),
    inodes: z.number().optional(),
    freeInodes: z.number().optional(),
    fullAt: isoTime.optional().describe("when it will be full at the current rate"),
    state: z.enum(["ok", "filling", "full"]),
  })
  .meta({ id: "Disk" });

const drive = z
  .object({
    peer: z.string(),
    path: z.string(),
    state: z.string().describe("`healing`, or MinIO's own state, e.g. `offline`"),
    healed: z.number().optional().describe("percent, while it heals"),
    pool: z.int(),
    set: z.int().optional(),
  })
  .meta({ id: "Drive" });

const peer = z
  .object({
    name: z.string(),
    address: z.string(),
    reachable: z.boolean(),
    state: peerState.optional(),
    daemonVersion: z.string().optional(),
    certificatesEnd: z.string().optional().describe("when the first of its certificates expires, ISO 8601"),
    components: z.array(component),
    service: service
      .optional()
      .describe("whether clients can read and write through its load balancer; absent while that is unknown"),
    disks: z.array(disk).optional().describe("disks that hold its data"),
    drives: z.array(drive).optional().describe("its drives that are unavailable to MinIO"),
    probeError: z
      .string()
      .optional()
      .describe("why its daemon can't check whether clients can read and write"),
    pressure: z
      .array(z.enum(["cpu", "memory", "io"]))
      .optional()
      .describe("what its VM is short of"),
    memory: z.object({ totalBytes: z.number(), availableBytes: z.number() }).optional().describe("of its VM"),
    alerts: z
      .array(alert.extend({ since: isoTime, labels: z.record(z.string(), z.string()) }))
      .optional()
      .describe("firing alerts that it knows of; several peers may report the same one"),
    firewallError: z.string().optional().describe("why its daemon can't load the firewall"),
    error: z.string().optional().describe("why it could not be queried"),
  })
  .meta({ id: "Peer" });

export const statusReply = z
  .object({
    cluster: z
      .object({ id: z.string(), name: z.string(), version: z.string(), generation: z.int() })
      .optional(),
    leader: z.object({ peer: z.string(), term }).optional(),
    endpoints: z.array(z.string()).describe("host:port of every peer's load balancer"),
    virtualIp: z
      .object({
        address: z.string(),
        peer: z.string().optional(),
        reachable: z.boolean().optional().describe("from another peer; absent until one has tried"),
        error: z.string().optional().describe("why it is unreachable"),
      })
      .optional()
      .describe("where clients connect, and which peer has that address now"),
    brokenLinks: z
      .array(
        z.object({
          from: z.string(),
          to: z.string(),
          lossPercent: z.int().describe("100 if the link is down"),
        }),
      )
      .optional(),
    outOfService: z
      .object({ peer: z.string(), reason: z.string() })
      .optional()
      .describe("the peer that the others isolate because of broken links"),
    unhealed: z
      .array(z.string())
      .optional()
      .describe("peers whose MinIO drives have been offline, and aren't healed yet"),
    paused: pauseReply.optional().describe("automatic actions are off"),
    waitingFor: z.string().optional().describe("what bootstrapping waits for"),
    resilience: z.array(z.string()).describe("what else may fail without an outage, one line per layer"),
    tolerance: z
      .object({ etcd: z.int(), reads: z.int().optional(), writes: z.int().optional() })
      .optional()
      .describe("how many more peers, whichever they are, may fail right now"),
    capacity: z
      .object({
        raw: z.number(),
        usable: z.number().describe("without parity"),
        used: z.number().describe("with parity"),
        available: z.number(),
      })
      .optional()
      .describe("of MinIO's drives that are online, in bytes"),
    service: service
      .optional()
      .describe(
        "whether clients can read and write through at least one load balancer; absent while that is unknown",
      ),
    health: z
      .enum(["ok", "degraded", "down", "stopped", "unformed"])
      .describe(
        "`ok`: safe to disrupt; `degraded`: something is down or unhealed, but clients can read and write; `down`: they can't",
      ),
    peers: z.array(peer),
  })
  .meta({ id: "Status" });

const stepState = z.enum(["pending", "running", "done", "failed"]);

export const formProgress = z
  .object({
    peer: z.string(),
    state: z.enum(["idle", "running", "failed", "done"]),
    specDigest: z.string().optional().describe("SHA-256; a request with another spec gets 409"),
    steps: z.array(
      z.object({
        kind: z.string() as z.ZodType<FormStepKind>,
        title: z.string(),
        state: stepState,
        startedAt: isoTime.optional(),
        endedAt: isoTime.optional(),
        detail: z.string().optional(),
        error: z.string().optional(),
      }),
    ),
    error: z.string().optional(),
  })
  .meta({ id: "FormProgress" });

const anything = z.record(z.string(), z.unknown());

export const jobReply = z
  .object({
    id: z.string().describe("sorts by creation time"),
    type: z.string(),
    params: anything,
    state: z.enum(["queued", "running", "succeeded", "failed", "cancelled"]),
    steps: z.array(
      z.object({
        name: z.string(),
        title: z.string(),
        state: stepState,
        startedAt: isoTime.optional(),
        endedAt: isoTime.optional(),
        error: z.string().optional(),
      }),
    ),
    progress: z.number().min(0).max(100),
    detail: z.string().optional(),
    owner: z.object({ peer: z.string(), term }).optional().describe("the last leader that has worked on it"),
    attempts: z.int().describe("leaders that have worked on it"),
    workerCrashes: z.array(z.string()).optional().describe("the reason for each crash of its worker process"),
    createdAt: isoTime,
    startedAt: isoTime.optional(),
    endedAt: isoTime.optional(),
    heartbeatAt: isoTime.optional(),
    cancelRequested: z.boolean().optional().describe("it stops at the next safe point"),
    error: z.string().optional(),
    result: anything.optional().describe("depends on the type; never a secret"),
    idempotencyKey: z.string().optional(),
  })
  .meta({ id: "Job" });

export const jobPage = z
  .object({
    jobs: z.array(jobReply),
    next: z.string().optional().describe("the value of `after` for the next page; absent on the last one"),
  })
  .meta({ id: "JobPage" });

export const jobTypeReply = z
  .object({
    types: z.array(
      z.object({
        name: z.string(),
        title: z.string(),
        lock: z.string().optional().describe("only one job with the same lock runs at a time"),
        params: anything.describe("JSON Schema"),
      }),
    ),
  })
  .meta({ id: "JobTypes" });

export const jobLogLine = z
  .object({ seq: z.int(), at: isoTime, level: z.enum(["info", "warn", "error"]), text: z.string() })
  .meta({ id: "JobLogLine" });

export const certificateRequests = z
  .object({
    csrPem: z.string().describe("PKCS #10, for the key of this peer"),
    milvusCsrPem: z.string().describe("the same for the key of its Milvus"),
    caPem: z.string().describe("certificate of the CA that has to sign them"),
    end: z.string().describe("when the first of the two certificates expires, ISO 8601"),
    due: z
      .boolean()
      .describe(
        "less than a third of their lifetime is left, and this peer can't renew them, because it doesn't have the CA's key",
      ),
    inEtcd: z.boolean().optional().describe("the peer's certificate has the name that etcd requires"),
    renews: z.boolean().optional().describe("this peer renews its certificates itself"),
  })
  .meta({ id: "CertificateRequests" });

export const recordsReply = z.object({ signedSince: z.string().optional() });
