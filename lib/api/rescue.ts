import { events } from "./job-log";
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
export interface SilentPeer {
  peer: string;
  error: string;
}

/** The database of a member of etcd. */
export interface EtcdDatabase {
  peer: string;
  isLeader: boolean;
  /** On disk. */
  bytes: number;
  /** What would be left after a defragmentation. */
  bytesInUse: number;
}

/** GET /rescue/nospace. */
export interface NospaceReport {
  cluster: string;
  /** Members that raised the alarm NOSPACE. A removed member is listed by its id. */
  raisedBy: string[];
  databases: EtcdDatabase[];
  /** Members that do not answer. */
  silent: SilentPeer[];
}

/** POST /rescue/nospace. */
export interface NospaceRequest {
  /** Name of the cluster, as a confirmation. */
  cluster: string;
  /** Do it even without an alarm. */
  force?: boolean;
}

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
export interface PeerEvidence {
  peer: string;
  /** `serving`: its etcd is part of a majority. `alone`: it runs, but has no majority. `down`: it doesn't answer. `none`: not a member. */
  etcd: "serving" | "alone" | "down" | "none";
  /** Id of its etcd cluster; absent if etcd is down. */
  clusterId?: string;
  /** Last revision in its data; absent if there is no data, or it can't be read. */
  revision?: number;
  /** Why its data can't be read. */
  problem?: string;
  /** The requested snapshot if it is complete on this peer, otherwise the newest complete one. */
  snapshot?: EtcdSnapshotFile;
  /** An earlier run has replaced etcd's data, but hasn't started Milvus. Daemons before 0.3.0 omit it. */
  interrupted?: boolean;
}

export interface EtcdSnapshotFile {
  file: string;
  sha256: string;
  bytes: number;
  revision: number;
}

/** The data for the new etcd: that of a member, or a snapshot on a peer. */
export interface RescueSource {
  kind: "member" | "snapshot";
  peer: string;
  revision: number;
  /** Name of the snapshot. */
  file?: string;
}

/** How to form etcd again. */
export interface ReformOptions {
  /** Name of a peer or of a snapshot. @default - the source with the highest revision */
  from?: string;
  /** Peers that don't answer, and are left out. */
  without?: string[];
  /** Add peers that are not part of the majority. */
  rejoin?: boolean;
}

export interface RestoreOptions extends Pick<ReformOptions, "without"> {
  /** Name of a file in `backups/etcd` on any peer. */
  snapshot: string;
}

/** GET /rescue/etcd-quorum and /rescue/restore-etcd. */
export interface ReformPlan {
  cluster: string;
  peers: PeerEvidence[];
  silent: SilentPeer[];
  source?: RescueSource;
  /** What may be lost, and what else the user should know. */
  warnings: string[];
  /** Why it can't be done. */
  refusal?: string;
}

/** POST /rescue/etcd-quorum. */
export interface ReformRequest extends ReformOptions {
  /** Name of the cluster, as a confirmation. */
  cluster: string;
}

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
