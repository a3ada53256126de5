import type { z } from "zod";
import { events } from "./job-log";
import type * as schemas from "./schemas/rescue";
import type { OpenAnswer, Transport } from "./transport";

/** Lines that describe the progress, and then the result. Throws if the work fails, or if the daemon stops answering. */
export type Progress<R> = AsyncGenerator<string, R>;

/** Rescues etcd through one daemon. The daemon continues even if the client ends. */
export class RescueClient {
  constructor(
    private readonly transport: Transport,
    /** A peer may have to read its snapshots first. */
    private readonly deadlineMs: number,
  ) {}

  nospace(): Promise<NospaceReport> {
    return this.get("/rescue/nospace");
  }

  async freeSpace(request: NospaceRequest): Promise<Progress<NospaceResult>> {
    return progress(await this.post("/rescue/nospace", request));
  }

  /** Shows how etcd would be formed again after it has lost its majority. */
  plan({ from, rejoin, without }: ReformOptions = {}): Promise<ReformPlan> {
    const query = new URLSearchParams();
    if (from !== undefined) query.set("from", from);
    if (rejoin) query.set("rejoin", "true");
    if (without && without.length > 0) query.set("without", without.join(","));
    return this.get(`/rescue/etcd-quorum?${query.toString()}`);
  }

  async reform(request: ReformRequest): Promise<Progress<ReformResult>> {
    return progress(await this.post("/rescue/etcd-quorum", request));
  }

  /** Shows what restoring a snapshot would do, and what would be lost. */
  planRestore({ snapshot, without = [] }: RestoreOptions): Promise<ReformPlan> {
    const query = new URLSearchParams({ snapshot });
    if (without.length > 0) query.set("without", without.join(","));
    return this.get(`/rescue/restore-etcd?${query.toString()}`);
  }

  async restore(request: RestoreOptions & Pick<ReformRequest, "cluster">): Promise<Progress<ReformResult>> {
    return progress(await this.post("/rescue/restore-etcd", request));
  }

  private async get<T>(path: string): Promise<T> {
    return JSON.parse(await this.transport.text({ method: "GET", path }, this.deadlineMs)) as T;
  }

  private post(path: string, body: object): Promise<OpenAnswer> {
    const headers = { accept: "text/event-stream" };
    return this.transport.open({ method: "POST", path, body, headers }, this.deadlineMs);
  }
}

async function* progress<R>(answer: OpenAnswer): Progress<R> {
  try {
    for await (const { event, data } of events(answer)) {
      if (event === "line") yield (JSON.parse(data) as { text: string }).text;
      if (event === "end") return JSON.parse(data) as R;
      if (event === "failed") throw new RescueFailed((JSON.parse(data) as { detail: string }).detail);
    }
  } catch (error) {
    if (error instanceof RescueFailed) throw error;
    throw connectionLost(error as Error);
  }
  throw connectionLost(new Error("it was closed"));
}

/** The daemon reports that the work has failed. */
class RescueFailed extends Error {}

function connectionLost(error: Error): Error {
  const fix =
    "the work continues: see milvus-onprem logs daemon, and run the command again when it has ended";
  return new Error(`lost the connection to the daemon (${error.message}); ${fix}`, { cause: error });
}

/** A peer that did not answer, and why. */
export type SilentPeer = NospaceReport["silent"][number];
/** The database of a member of etcd. */
export type EtcdDatabase = NospaceReport["databases"][number];
/** GET /rescue/nospace. */
export type NospaceReport = z.infer<typeof schemas.nospaceReply>;
/** POST /rescue/nospace. */
export type NospaceRequest = z.infer<typeof schemas.nospaceRequest>;

export interface NospaceResult {
  /** The history before this revision was deleted. */
  compactedTo: string;
  databases: { peer: string; bytesBefore: number; bytesAfter: number }[];
  /** Members that did not answer, and so were not changed. */
  silent: SilentPeer[];
  disarmed: string[];
  /** What the user still has to do. */
  advice?: string;
}

/** What a peer has from which a new etcd could be formed. */
export type PeerEvidence = z.infer<typeof schemas.evidenceReply>;
export type EtcdSnapshotFile = NonNullable<PeerEvidence["snapshot"]>;
/** The data for the new etcd: that of a member, or a snapshot on a peer. */
export type RescueSource = NonNullable<ReformPlan["source"]>;
/** How to form etcd again. */
export type ReformOptions = Omit<ReformRequest, "cluster">;
export type RestoreOptions = Omit<z.infer<typeof schemas.restoreRequest>, "cluster">;
/** GET /rescue/etcd-quorum and /rescue/restore-etcd. */
export type ReformPlan = z.infer<typeof schemas.planReply>;
/** POST /rescue/etcd-quorum. */
export type ReformRequest = z.infer<typeof schemas.reformRequest>;

export interface ReformResult {
  source: RescueSource;
  /** Members of the new etcd. */
  members: string[];
  /** Peers that were left out. */
  without: string[];
  /** Copy of the data from which all members were formed, in the snapshot directory of each. */
  file: string;
  /** Directory with the old data, next to `member` in etcd's directory on each peer. */
  putAside: string;
  /** Absent if Woodpecker's log wasn't checked. */
  movedLog?: MovedLog;
}

/** Segments of Woodpecker's log that the new etcd doesn't know. */
export interface MovedLog {
  segments: number;
  bytes: number;
  /** Where they are now: `<bucket>/<path>`. */
  folder: string;
}
