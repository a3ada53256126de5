/** When each lasting alert fires, as pure rules over the snapshot. docs/guides/alerts.md lists them. */
import { pulsarHost } from "../../cluster/queue";
import { virtualAddress } from "../../cluster/virtual-ip";
import type { ScheduleState } from "../backup-schedule";
import { INCONCLUSIVE_MS, isDown, isServing, OPERATIONS } from "../supervisor/canary";
import { LIMITS } from "../supervisor/containers/limits";
import { brokenLinks } from "../supervisor/network/partitions";
import type { ClusterSnapshot } from "../supervisor/snapshot";
import { virtualIpStatus } from "../supervisor/virtual-ip/status";
import type { AlertName } from "./alert";
import * as alerts from "./catalogue";
import type { Condition, Conditions } from "./tracker";

const OUTAGE_MS = 15_000;
/** The condition keeps its alert firing, but doesn't start one. */
const NEVER = Infinity;
/** A new daemon needs this long to measure its links. */
const WARM_UP_MS = 10_000;

export function conditionsOf(s: ClusterSnapshot): Conditions {
  return { ...clusterConditions(s), ...localConditions(s), ...containerConditions(s) };
}

/** Fields for the alert that resolves one. */
export function resolutionDetails(s: ClusterSnapshot, name: AlertName): Record<string, string> | undefined {
  const what = name === "BACKUP_ALERT" ? "backup" : name === "DRILL_ALERT" ? "drill" : undefined;
  const job = what && s.schedules[what]?.lastGood;
  return job && { [what]: job.idempotencyKey!, job: job.id };
}

function scheduleConditions(state: ScheduleState | undefined): Condition[] | undefined {
  const { problem } = state ?? {};
  return state && clusterWide(problem ? [{ alert: () => problem.alert, level: problem.atMs }] : []);
}

const clusterWide = (conditions: readonly Condition[]): Condition[] =>
  conditions.map((condition) => ({ ...condition, isClusterWide: true }));

function clusterConditions(s: ClusterSnapshot): Conditions {
  const { spec, records, stopped, paused, nowMs } = s;
  const links = brokenLinks(s);
  const down = spec.peers.filter(({ name }) => s.unresponsive.has(name));
  const out = records?.outOfService?.value;
  const { reachable, error } = virtualIpStatus(s) ?? { reachable: true };
  const pulsarForMs = stopped || records?.change ? NEVER : 20_000;
  const host = pulsarHost(spec);
  return {
    PEER_DOWN_ALERT: clusterWide(
      down.map((peer) => ({
        alert: (ms) => alerts.peerDown(peer, Math.floor(ms / 10_000), ms),
        sinceMs: nowMs - s.unresponsive.get(peer.name)!,
        // If others reach the peer, LINK_DOWN_ALERT names the cause.
        forMs: stopped || links.some(({ from, to }) => [from, to].includes(peer.name)) ? NEVER : 30_000,
      })),
    ),
    LINK_DOWN_ALERT:
      s.uptimeMs < WARM_UP_MS
        ? undefined
        : clusterWide(links.map((link) => ({ alert: (ms) => alerts.linkDown(link, ms), forMs: 5_000 }))),
    OUT_OF_SERVICE_ALERT:
      records && clusterWide(out ? [{ alert: () => alerts.outOfService(out.peer, out.reason) }] : []),
    PAUSED_ALERT: clusterWide(
      paused ? [{ alert: (ms) => alerts.paused(paused.reason, ms), forMs: 3_600_000 }] : [],
    ),
    BACKUP_ALERT: scheduleConditions(s.schedules.backup),
    DRILL_ALERT: scheduleConditions(s.schedules.drill),
    PULSAR_DOWN_ALERT: when(s.isPulsarUp, host !== undefined && !s.isPulsarUp, {
      alert: (ms) => alerts.pulsarDown(host!, ms),
      forMs: pulsarForMs,
      isClusterWide: true,
    }),
    VIRTUAL_IP_DOWN_ALERT: when(reachable, !reachable, {
      alert: (ms) => alerts.virtualIpDown(virtualAddress(spec)!, ms, error!),
      forMs: OUTAGE_MS,
      isClusterWide: true,
    }),
  };
}

function localConditions(s: ClusterSnapshot): Conditions {
  const { self, canary, disks, drives, pressure, firewallError } = s;
  return {
    SERVICE_DOWN_ALERT: canary.operations && (isServing(canary) ? [] : [serviceDown(s)]),
    PROBE_DOWN_ALERT: when(canary.operations ?? canary.inconclusive ?? s.stopped, !!canary.inconclusive, {
      alert: (ms) => alerts.probeDown(self, ms, canary.inconclusive!.reason),
      sinceMs: canary.inconclusive?.sinceMs,
      forMs: INCONCLUSIVE_MS,
    }),
    FIREWALL_DOWN_ALERT: when(true, firewallError !== undefined, {
      alert: (ms) => alerts.firewallDown(self, ms, firewallError!),
      forMs: OUTAGE_MS,
    }),
    PRESSURE_ALERT: when(pressure, !!pressure?.length, {
      alert: (ms) => alerts.underPressure(self, pressure!, ms),
      forMs: 120_000,
    }),
    DISK_FILLING_ALERT: disks
      ?.filter(({ state }) => state !== "ok")
      .map((disk) => ({ alert: () => alerts.lowDisk("DISK_FILLING_ALERT", self, disk) })),
    DISK_FULL_ALERT: disks
      ?.filter(({ state }) => state === "full")
      .map((disk) => ({ alert: () => alerts.lowDisk("DISK_FULL_ALERT", self, disk) })),
    // Whenever MinIO starts, its drives are offline for a moment. One that heals without having failed before is new.
    DRIVE_DOWN_ALERT: drives?.map((drive) => ({
      alert: () => alerts.driveDown(drive),
      forMs: drive.state === "healing" ? NEVER : 30_000,
    })),
  };
}

export function containerConditions({
  self,
  containers,
}: Pick<ClusterSnapshot, "self" | "containers">): Conditions {
  const all = containers && [...containers.history];
  return {
    ETCD_FULL_ALERT: all
      ?.filter(([, { isFull }]) => isFull)
      .map(() => ({ alert: () => alerts.etcdFull(self) })),
    COMPONENT_RESTART_LOOP: all?.flatMap(([component, { streak }]) => {
      if (streak?.loop === undefined) return [];
      const failure = { node: self, component, reason: streak.loop };
      return [
        { alert: (ms) => alerts.restartLoop(failure, LIMITS.loopRestarts, ms), sinceMs: streak.firstMs },
      ];
    }),
  };
}

/** The alert names everything that fails, and is repeated when more fails than before. */
function serviceDown({ self, canary, nowMs }: ClusterSnapshot): Condition {
  const operations = canary.operations!;
  const failing = OPERATIONS.filter((name) => operations[name].failures > 0);
  const cannot = failing.filter(
    (name) => isDown(operations[name], nowMs) && nowMs - operations[name].since.ms >= OUTAGE_MS,
  );
  return {
    alert: (ms) => alerts.serviceDown(self, cannot, ms, operations[cannot.at(-1) ?? "read"].reason),
    sinceMs: Math.min(...failing.map((name) => operations[name].since.ms)),
    forMs: cannot.length > 0 ? 0 : NEVER,
    level: cannot.length,
  };
}

/** A rule with one condition, which is unknown while `known` is undefined. */
function when(known: unknown, isTrue: boolean, condition: Condition): Condition[] | undefined {
  return known === undefined ? undefined : isTrue ? [condition] : [];
}
