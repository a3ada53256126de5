import { peerClient } from "../../api/peers";
import { rolesIn } from "../../cluster/roles";
import type { ClusterSpec, ControlSpec } from "../../cluster/spec";
import type { Components } from "../../docker/interface";
import type { Store } from "../../etcd/interface";
import type { LostDrive } from "../../plan/resilience";
import { HttpClient } from "../../util/http";
import type { Redactor } from "../../util/redact";
import { Alerts } from "../alerts/alerts";
import { Webhook } from "../alerts/webhook";
import { BACKUPS, BackupSchedule, DRILLS, type BackupScheduleOptions } from "../backup-schedule";
import type { DaemonConfig } from "../config";
import { DiskWatch, lacksRoom } from "../disks/disk-watch";
import type { RenderedFiles } from "../forming/step";
import { Backoffs } from "./backoffs";
import type { WatchdogFacts } from "./facts";
import { missingElsewhere } from "./missing";
import { PeerWatch } from "./peer-watch";
import { PulsarTenure } from "./pulsar-tenure";
import { pulsarWatches, type PulsarWatchesOptions } from "./pulsar-watch";
import { BASE } from "./rules";
import { ServiceWatch, type ServiceWatchOptions } from "./service-watch";
import { listWithSessions, LostSessions } from "./sessions";
import { Watchdog } from "./watchdog";

/** How long another daemon may take to report its health. */
const PEER_MS = 5_000;

export interface SupervisionOptions extends Omit<PulsarWatchesOptions, "self" | "submit" | "alerts"> {
  readonly config: Pick<DaemonConfig, "identity" | "tls" | "runDir">;
  /** The current settings. */
  readonly control: () => ControlSpec;
  readonly components: Components;
  readonly files: Pick<RenderedFiles, "space">;
  /** Drives of this peer that MinIO can't count on; undefined while it doesn't say. */
  readonly drives: () => readonly LostDrive[] | undefined;
  readonly store: PulsarWatchesOptions["store"] & Pick<Store, "list">;
  readonly backups: Pick<BackupScheduleOptions, "backups" | "jobs" | "submit">;
  readonly service: ServiceWatchOptions["service"];
  /** Where alerts are posted, if anywhere. */
  readonly webhookUrl: string | undefined;
  readonly redactor: Redactor;
}

/** Everything that a member watches: its components, disks and load balancer, the other peers, Pulsar, and scheduled backups. */
export class Supervision {
  readonly alerts: Alerts;
  private readonly peers: PeerWatch;
  private readonly service: ServiceWatch;
  private readonly disks: DiskWatch;
  private readonly watchdog: Watchdog;
  private readonly all: readonly { start(): void; stop(): Promise<void> }[];
  private readonly roles: readonly string[];

  constructor(private readonly o: SupervisionOptions) {
    const { config, spec, control, stopped, components, log, redactor, webhookUrl: url } = o;
    const { name: self, address } = config.identity;
    const alerts = new Alerts({
      cluster: spec.name,
      log,
      redactor,
      format: () => control().alertFormat,
      // Without this peer's certificate, and with public authorities, because the receiver is outside the cluster.
      webhook: url ? new Webhook({ url, http: new HttpClient(), log }) : undefined,
    });
    this.alerts = alerts;
    this.roles = rolesIn(spec).map(({ name }) => name);
    this.peers = new PeerWatch({
      ...o,
      alerts,
      peers: spec.peers.filter(({ name }) => name !== self),
      quiet: () => stopped() !== undefined,
      ask: (peer) => peerClient(peer, spec.ports.daemon, config.tls, PEER_MS).health(),
    });
    const changing = (): ClusterSpec | undefined => o.pulsar.known()?.change?.value.spec;
    this.service = new ServiceWatch({ ...o, self: config.identity, changing, alerts });
    this.disks = new DiskWatch({ ...o, self, alerts });
    const sessions = { spec, address, store: o.store };
    const pulsar = pulsarWatches({ ...o, self, submit: o.backups.submit, alerts });
    const tenure = pulsar.find((watch) => watch instanceof PulsarTenure);
    this.watchdog = new Watchdog({
      ...o,
      node: self,
      alerts,
      list: () => listWithSessions(components, sessions),
      roles: this.roles,
      backoffs: new Backoffs(config.runDir),
      fenced: (service) =>
        service === "pulsar" && tenure?.holds() === false
          ? "is fenced: this peer doesn't hold its lease"
          : undefined,
      mode: () => control().watchdog,
      missing: (allWell) => this.missing(allWell),
    });
    const scheduled = { ...o.backups, leads: o.leads, alerts, log };
    const drills = new BackupSchedule({ ...scheduled, duty: DRILLS });
    this.all = [
      this.watchdog,
      new LostSessions({ ...sessions, peer: self, onLost: () => this.watchdog.hurry() }),
      this.disks,
      this.peers,
      this.service,
      ...pulsar,
      new BackupSchedule({ ...scheduled, duty: BACKUPS, next: drills }),
    ];
  }

  get facts(): WatchdogFacts {
    return {
      ...this.watchdog.facts,
      peersDown: this.peers.down,
      disks: this.disks.disks,
      service: this.service.facts,
      probeError: this.service.probeError,
    };
  }

  start(): void {
    for (const watch of this.all) watch.start();
  }

  async stop(): Promise<void> {
    await Promise.all(this.all.map((watch) => watch.stop()));
    await this.alerts.stop();
  }

  /** What components of this peer need and don't have, through no fault of their own. */
  private async missing(allWell: boolean): Promise<ReadonlyMap<string, string>> {
    const { spec, http, config } = this.o;
    const answers = (node: string): boolean => this.peers.answers(node);
    const elsewhere = { spec, self: config.identity.name, http, answers };
    // A component can seem well for half a minute after a write has failed, so full disks always count.
    const [missing, disks] = allWell
      ? [new Map<string, string>(), this.disks.disks]
      : await Promise.all([missingElsewhere(elsewhere), this.disks.look().catch(() => this.disks.disks)]);
    for (const service of [...BASE, ...this.roles]) {
      const why = lacksRoom(disks, service);
      if (why !== undefined) missing.set(service, `room: ${why}`);
    }
    return missing;
  }
}
