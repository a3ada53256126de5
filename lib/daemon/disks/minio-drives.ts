import type { StorageCapacity } from "../../api/wire";
import { hasMinio, nearestFirst } from "../../cluster/pool";
import type { ClusterSpec } from "../../cluster/spec";
import { MinioAdapter } from "../../minio/adapter";
import { Healer, type HealerOptions } from "../../minio/heal";
import { type MinioNode, totalCapacity } from "../../minio/nodes";
import type { LostDrive } from "../../plan/resilience";
import type { Log } from "../../util/log";
import { Serial } from "../../util/serial";
import { messageOf } from "../../util/wait";
import type { HostAdapters } from "../host";
import type { StoredSecrets } from "../identity/secrets";
import type { EventSink } from "../supervisor/events";

export interface MinioDrivesOptions extends Pick<HealerOptions, "unhealed" | "setUnhealed"> {
  /** Name of this peer. */
  readonly self: string;
  readonly spec: () => ClusterSpec;
  readonly http: HostAdapters["http"];
  readonly leads: () => boolean;
  /** Whether somebody has stopped the cluster. */
  readonly stopped: () => boolean;
  readonly isPaused: () => boolean;
  readonly events: EventSink;
  readonly log: Log;
}

/** The drives of all peers, as MinIO reported them some seconds ago. The leader heals those that have returned. */
export class MinioDrives {
  private healer: Healer | undefined;
  /** A restart that overlaps with another, or with `stop`, would leave a healer running. */
  private readonly changes = new Serial();

  constructor(private readonly options: MinioDrivesOptions) {}

  /** Does nothing if the cluster uses other storage. */
  start({ cluster, next }: StoredSecrets): void {
    const spec = this.options.spec();
    if (this.healer || !hasMinio(spec)) return;
    const minio = new MinioAdapter(this.options.http, spec, cluster, next && [next.cluster]);
    const nearest = nearestFirst(spec, this.options.self);
    this.healer = new Healer({
      nodes: async () => {
        if (this.options.stopped()) throw new Error("the cluster is stopped");
        return askOneOf(nearest, minio);
      },
      heal: (signal) => minio.heal(nearest[0]!, signal),
      unhealed: this.options.unhealed,
      setUnhealed: this.options.setUnhealed,
      isLeader: this.options.leads,
      isPaused: this.options.isPaused,
      onHeal: (reason) => this.options.events.record("heal", "minio", reason),
      log: this.options.log,
    });
    this.healer.start();
  }

  /** Uses other secrets, or another spec. Does nothing if it wasn't started. */
  restart(stored: StoredSecrets): Promise<void> {
    return this.changes.run(async () => {
      if (!this.healer) return;
      await this.end();
      this.start(stored);
    });
  }

  stop(): Promise<void> {
    return this.changes.run(() => this.end());
  }

  private async end(): Promise<void> {
    await this.healer?.stop();
    this.healer = undefined;
  }

  /** Empty if MinIO doesn't answer. */
  get nodes(): readonly MinioNode[] {
    return this.healer?.lastNodes ?? [];
  }

  /** This peer and its drives. */
  get own(): MinioNode | undefined {
    return this.nodes.find(({ peer }) => peer === this.options.self);
  }

  /** Drives that MinIO can't use, on any peer. */
  get lost(): readonly LostDrive[] {
    return this.nodes.flatMap(({ lost }) => lost);
  }

  get recentlyOffline(): readonly string[] {
    return this.healer?.recentlyOffline ?? [];
  }

  /** Of all drives together. */
  get capacity(): StorageCapacity | undefined {
    return this.nodes.length > 0 ? totalCapacity(this.nodes) : undefined;
  }
}

async function askOneOf(peers: readonly string[], minio: MinioAdapter): Promise<MinioNode[]> {
  const problems: string[] = [];
  for (const via of peers) {
    try {
      return await minio.nodes(via);
    } catch (error) {
      problems.push(messageOf(error));
    }
  }
  throw new Error(problems.join("; "));
}
