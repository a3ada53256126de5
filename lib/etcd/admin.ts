import { AlarmAction, AlarmType } from "etcd3";
import { until, within } from "../util/wait";
import { EtcdClient, type EtcdMember, type EtcdTls, Failover } from "./client";

interface EtcdAdminOptions extends EtcdTls {
  readonly members: readonly EtcdMember[];
  /** For a member to report its status. @default 3000 */
  readonly lookMs?: number;
}

export interface MemberFacts {
  readonly memberId: string;
  readonly clusterId: string;
  readonly isLeader: boolean;
  readonly hasLeader: boolean;
  readonly bytes: number;
  readonly bytesInUse: number;
  /** Last revision that it has applied. */
  readonly revision: number;
  /** Ids of the members that have raised NOSPACE. */
  readonly full: readonly string[];
}

const LOOK_MS = 3_000;
/** Long enough for an election, or for one answer of a majority. */
const QUORUM_MS = 8_000;
const ASK_MS = 3_000;
/** On a slow disk, it takes minutes to rewrite a database of 4 GiB. */
const WORK_MS = 600_000;

/** Maintenance of etcd itself, member by member. It needs no leader among the daemons, and writes no keys. */
export class EtcdAdmin {
  private readonly clients: ReadonlyMap<string, EtcdClient>;
  private readonly any: Failover<EtcdClient>;

  constructor(private readonly options: EtcdAdminOptions) {
    this.clients = new Map(
      options.members.map((member) => [member.name, new EtcdClient(member, options, WORK_MS)]),
    );
    this.any = new Failover([...this.clients.values()], () => true);
  }

  /** The member's own view; needs no quorum. */
  async member(name: string): Promise<MemberFacts> {
    const asked = this.client(name).maintenance.status();
    const status = await within(this.options.lookMs ?? LOOK_MS, `etcd on ${name}`, asked);
    const { member_id: memberId, cluster_id: clusterId, revision } = status.header;
    return {
      memberId,
      clusterId,
      revision: Number(revision),
      isLeader: status.leader !== "0" && status.leader === memberId,
      hasLeader: status.leader !== "0",
      bytes: Number(status.dbSize),
      bytesInUse: Number(status.dbSizeInUse),
      // Of all members: "memberID:10276657743932975437 alarm:NOSPACE".
      full: status.errors.flatMap((e) => /memberID:(\d+) alarm:NOSPACE/.exec(e)?.[1] ?? []),
    };
  }

  /** Whether a majority answers through this member. Waits for an election to end. */
  async serves(name: string): Promise<boolean> {
    const what = `etcd on ${name}`;
    const ask = async (): Promise<undefined> => {
      await within(ASK_MS, what, this.client(name).get("/").exec());
    };
    return until(ask, { what, deadlineMs: QUORUM_MS }).then(
      () => true,
      () => false,
    );
  }

  /** Deletes the history up to the newest revision, on all members. Returns that revision. Needs a quorum. */
  async compact(): Promise<string> {
    return this.any.call(async (etcd) => {
      const { header } = await within(QUORUM_MS, "etcd", etcd.get("/").exec());
      // Physical: waits until the history is deleted, because only then can a defragmentation free its space.
      await etcd.kv.compact({ revision: header.revision, physical: true }).catch(unlessDone);
      return header.revision;
    });
  }

  /** Shrinks a member's database to the space in use. The member doesn't answer meanwhile. */
  async defragment(name: string): Promise<void> {
    await this.client(name).maintenance.defragment();
  }

  /** Clears a member's alarm NOSPACE. Needs a quorum. */
  async disarm(memberID: string): Promise<void> {
    const request = { memberID, action: AlarmAction.Deactivate, alarm: AlarmType.Nospace };
    await this.any.call((etcd) => within(QUORUM_MS, "etcd", etcd.maintenance.alarm(request)));
  }

  close(): void {
    for (const client of this.clients.values()) client.close();
  }

  private client(name: string): EtcdClient {
    const found = this.clients.get(name);
    if (!found) throw new Error(`etcd has no member "${name}"`);
    return found;
  }
}

/** Somebody else has compacted to the same revision. */
function unlessDone(error: Error): void {
  if (!error.message.includes("has been compacted")) throw error;
}
