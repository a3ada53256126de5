import type { ComponentStatus, PeerStatus } from "../../api/wire";
import { hostPort, peerOf } from "../../cluster/host";
import type { PeerIdentity } from "../../cluster/identity";
import { pulsarHealthUrl } from "../../cluster/queue";
import { roleOf } from "../../cluster/roles";
import type { ClusterSpec } from "../../cluster/spec";
import type { ContainerState } from "../../docker/interface";
import { MILVUS_SESSIONS, activeCoordinators, lostSessions, type Sessions } from "../../milvus/sessions";
import type { MinioNode } from "../../minio/nodes";
import { etcdClientUrl, peerServices } from "../../render";
import { within } from "../../util/wait";
import { lacksRoom } from "../disks/disk-monitor";
import type { Adapters } from "../forming/step";
import type { DaemonState } from "../state";
import { serviceStatus, whyInconclusive } from "../supervisor/canary";
import type { ClusterSnapshot } from "../supervisor/snapshot";

export interface LocalView {
  readonly identity: PeerIdentity;
  readonly state: DaemonState;
  readonly daemonVersion: string;
  /** When the first of its certificates ends, ISO 8601. */
  readonly certificatesEnd?: string;
  readonly adapters?: Pick<Adapters, "docker" | "http" | "store">;
  /** The cluster was stopped on purpose, so components without a container are not missing. */
  readonly stopped?: boolean;
  /** MinIO takes seconds to count drives when a node is away, so it is not asked while a user waits. */
  readonly drives?: MinioNode;
  readonly snapshot?: Pick<ClusterSnapshot, "disks" | "canary" | "nowMs" | "pressure" | "hung">;
  readonly firewallError?: string;
  readonly memory?: PeerStatus["memory"];
  readonly alerts?: PeerStatus["alerts"];
}

/** Short, so that this peer answers within the deadline of the peer that asks for its status. */
const PROBE_MS = 1_200;

/** The status of this peer: its containers, and what the components answer. Never throws. */
export async function localStatus(view: LocalView): Promise<PeerStatus> {
  const { identity, state, daemonVersion, certificatesEnd, snapshot, drives, firewallError } = view;
  const { disks, pressure, canary = {}, nowMs = 0 } = snapshot ?? {};
  const [service, probeError] = [serviceStatus(canary, nowMs), whyInconclusive(canary, nowMs)];
  const base = {
    name: identity.name,
    address: identity.address,
    reachable: true,
    state: state.state,
    daemonVersion,
    certificatesEnd,
    ...(firewallError === undefined ? {} : { firewallError }),
    ...(probeError === undefined ? {} : { probeError }),
    ...(service ? { service } : {}),
    ...(pressure?.length ? { pressure: [...pressure] } : {}),
    ...(view.memory ? { memory: view.memory } : {}),
    ...(view.alerts?.length ? { alerts: view.alerts } : {}),
    ...(disks ? { disks: [...disks] } : {}),
    ...(drives && drives.lost.length > 0 ? { drives: [...drives.lost] } : {}),
  };
  if (!state.spec || !view.adapters) return { ...base, components: [] };
  try {
    return { ...base, components: await components(view, state.spec, view.adapters) };
  } catch (error) {
    return { ...base, components: [], error: `Docker does not respond: ${(error as Error).message}` };
  }
}

async function components(
  view: LocalView,
  spec: ClusterSpec,
  adapters: NonNullable<LocalView["adapters"]>,
): Promise<ComponentStatus[]> {
  const services = Object.entries(peerServices(spec, peerOf(spec, view.identity.name)));
  const [containers, ...findings] = await Promise.all([
    within(PROBE_MS, "Docker", adapters.docker.compose.containers()),
    ...services.map(([name]) => probe(name, view, spec, adapters)),
  ]);
  return services.map(([name, { image }], i) => component(name, image, containers, findings[i]!, view));
}

/** Status of a single component of this peer. */
export async function localComponent(
  view: LocalView,
  spec: ClusterSpec,
  name: string,
): Promise<ComponentStatus> {
  const adapters = view.adapters!;
  const { image } = peerServices(spec, peerOf(spec, view.identity.name))[name]!;
  const [containers, finding] = await Promise.all([
    within(PROBE_MS, "Docker", adapters.docker.compose.containers()),
    probe(name, view, spec, adapters),
  ]);
  return component(name, image, containers, finding, view);
}

/** Answer of a component. */
interface Finding {
  readonly answers: boolean;
  readonly detail?: string;
}

function component(
  name: string,
  image: string,
  containers: readonly ContainerState[],
  { answers, detail }: Finding,
  { stopped, snapshot }: Pick<LocalView, "stopped" | "snapshot">,
): ComponentStatus {
  const found = containers.find((c) => c.service === name);
  if (!found) return { name, health: stopped ? "stopped" : "missing", image };
  if (snapshot?.hung.includes(name)) return { name, health: "unhealthy", image: found.image, detail: "hung" };
  // Docker checks only every 10 s, so a component may answer before Docker calls it healthy.
  const health = found.health === "starting" && answers ? "healthy" : found.health;
  const up = health === "healthy" || health === "starting";
  const why = [lacksRoom(snapshot?.disks ?? [], name), found.status].filter(Boolean).join("; ");
  return { name, health, image: found.image, detail: up ? detail : why };
}

type Probe = (
  view: LocalView,
  spec: ClusterSpec,
  adapters: NonNullable<LocalView["adapters"]>,
) => Promise<string | undefined>;

const PROBES: Readonly<Record<string, Probe>> = {
  etcd: async ({ identity }, spec, { store }) => {
    const status = await store.memberStatus(etcdClientUrl(spec, identity));
    if (!status.hasLeader) throw new Error("no leader");
    return status.isLeader ? "leader" : "follower";
  },
  minio: async ({ identity, drives }, spec, { http }) => {
    const url = `https://${hostPort(identity.address, spec.ports.minio)}/minio/health/live`;
    const { status } = await http.get(url, PROBE_MS);
    if (status !== 200) throw new Error(`MinIO returned ${status}`);
    return drives && `${drives.drivesOnline}/${drives.drives} drives`;
  },
  pulsar: async (_view, spec, { http }) => {
    // Without a token, a running broker answers 401. The container's own health check has a token and checks more.
    const { status } = await http.get(pulsarHealthUrl(spec), PROBE_MS);
    if (status !== 200 && status !== 401) throw new Error(`the broker returned ${status}`);
    return "broker responds";
  },
  coord: async (view, spec, adapters) => {
    await roleAnswers("coord")(view, spec, adapters);
    return coordinators(await adapters.store.list(MILVUS_SESSIONS), spec, view.identity.address);
  },
};

function coordinators(sessions: Sessions, spec: ClusterSpec, address: string): string {
  const role = roleOf(spec, "coord");
  const lost = role ? lostSessions(role, sessions, address) : [];
  if (lost.length > 0) return `no session: ${lost.join(", ")}`;
  const active = activeCoordinators(sessions, address);
  return active.length > 0 ? `active: ${active.join(", ")}` : "standby";
}

function roleAnswers(name: string): Probe {
  return async (_view, spec, { http }) => {
    const role = roleOf(spec, name);
    if (!role) throw new Error(`${name} has no health check`);
    const port = spec.ports.milvusMetricsBase + role.metricsIndex;
    const { status } = await http.get(`http://127.0.0.1:${port}/healthz`, PROBE_MS);
    if (status !== 200) throw new Error(`/healthz returned ${status}`);
    return undefined;
  };
}

/** It is not an error if a component does not answer: its container's health says whether something is wrong. */
async function probe(
  name: string,
  view: LocalView,
  spec: ClusterSpec,
  adapters: NonNullable<LocalView["adapters"]>,
): Promise<Finding> {
  try {
    const ask = PROBES[name] ?? roleAnswers(name);
    return { answers: true, detail: await within(PROBE_MS, name, ask(view, spec, adapters)) };
  } catch {
    return { answers: false };
  }
}
