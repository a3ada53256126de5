import type { Readable } from "node:stream";
import { isDeepStrictEqual } from "node:util";
import { version } from "../../package.json";
import type { DaemonClient } from "../api/client";
import type { HostReply } from "../api/observability";
import { peerClient } from "../api/peers";
import type {
  CaReply,
  DriftReply,
  FormProgress,
  HealthReply,
  LeaderReply,
  LoadedReply,
  SpecReply,
  StatusReply,
  VersionReply,
} from "../api/wire";
import { clientAddress, hostPort, peerOf } from "../cluster/host";
import type { ClusterSpec } from "../cluster/spec";
import { Cached } from "../util/cached";
import { Conflict, NotFound, Unavailable } from "../util/errors";
import type { Redactor } from "../util/redact";
import { within } from "../util/wait";
import { openAlert } from "./alerts/alert";
import type { Leadership } from "./api/leadership";
import type { AtRevision, ClusterActions, LogsRequest } from "./api/routes/cluster";
import type { DaemonConfig } from "./config";
import type { HostAdapters } from "./host";
import type { OwnCertificates } from "./identity/certificates";
import type { Runtime } from "./runtime";
import type { DaemonState } from "./state";
import { clusterStatus, supervisedState, type ClusterView } from "./status/cluster";
import { clusterDrift, type DriftView, localDrift } from "./status/drift";
import { hostFacts, hostMemory } from "./status/host";
import { loadedAt } from "./status/loaded";
import { localStatus } from "./status/local";
import { ownHealth } from "./status/own-health";
import type { Snapshot } from "./store/records";

export interface ViewOptions {
  readonly config: DaemonConfig;
  readonly host: HostAdapters;
  readonly certificates: Pick<OwnCertificates, "end">;
  readonly redactor: Redactor;
  readonly state: () => DaemonState;
  readonly forming: () => FormProgress["state"];
  /** Undefined while this peer belongs to no cluster. */
  readonly runtime: () => Runtime | undefined;
  /** What a cluster that is not formed yet waits for. */
  readonly waitingFor: () => string | undefined;
}

/** Time for another peer to answer. */
const ASK_MS = 2_000;
/** Time for a peer to compare its files and containers with the spec. */
const COMPARE_MS = 6_000;
const FORWARD_MS = 10_000;
/** Short, because a plan waits for the answer, but doesn't need it. */
const LOADED_MS = 4_000;

/** What this peer reports about itself and its cluster. */
export class View implements ClusterActions {
  private readonly own = new Cached(() => this.look(true));
  private readonly whole = new Cached(() => this.look(false));
  /** What the cached status is based on. */
  private reported: unknown;

  constructor(private readonly options: ViewOptions) {}

  readonly leadership: Leadership = {
    leads: () => this.options.runtime()?.leads() ?? false,
    address: async () => {
      const leader = this.addressed(this.options.runtime()?.leader());
      return leader && hostPort(leader.address, this.options.state().spec!.ports.daemon);
    },
  };

  health(): HealthReply {
    return ownHealth(
      this.options.state().state,
      this.options.forming(),
      this.options.runtime()?.records.trouble,
    );
  }

  version(): VersionReply {
    return { version, node: process.version };
  }

  ca(): CaReply {
    return { certPem: this.options.config.tls.ca };
  }

  status(localOnly: boolean): Promise<StatusReply> {
    // A cached status must not contradict what this peer knows without asking.
    const snapshot = this.options.runtime()?.snapshot;
    const now = [this.options.state(), this.stopped, snapshot && supervisedState(snapshot)];
    if (!isDeepStrictEqual(this.reported, now)) {
      this.own.forget();
      this.whole.forget();
      this.reported = now;
    }
    return (localOnly ? this.own : this.whole).get();
  }

  async leader(linearizable: boolean): Promise<AtRevision<LeaderReply>> {
    if (linearizable) {
      const { leader, revision } = await this.member().records.read();
      return { value: { leader: this.addressed(leader) }, revision };
    }
    const runtime = this.options.runtime();
    const leader = this.addressed(runtime?.leader());
    return { value: { leader }, revision: runtime?.records.cached?.revision };
  }

  async stepDown(): Promise<void> {
    await this.member().election.stepDown();
  }

  async spec(linearizable: boolean): Promise<AtRevision<SpecReply>> {
    const { records } = this.member();
    const found = linearizable ? await records.read() : records.cached;
    if (found?.spec) {
      const { generation, digest, spec } = found.spec.value;
      const change = found.change?.value;
      const unfinished = change && { job: change.job, spec: change.spec };
      return { value: { generation, digest, spec, unfinished }, revision: found.revision };
    }
    const { spec, generation, specDigest } = this.options.state();
    if (!spec || !generation || !specDigest)
      throw new Conflict("the cluster is not formed yet: see GET /form");
    return { value: { spec, generation, digest: specDigest } };
  }

  async drift(localOnly: boolean): Promise<DriftReply> {
    const { adapters, certificates, secrets } = this.member().taskContext(new AbortController().signal);
    const { spec, generation } = this.formed();
    const { identity, tls } = this.options.config;
    const stopped = this.options.runtime()?.stopped !== undefined;
    const view: DriftView = {
      identity,
      spec,
      generation,
      local: () =>
        secrets(spec).then(
          ({ cluster }) => localDrift(identity.name, spec, cluster, adapters, certificates, stopped),
          () => adapters.files.lost(spec), // without its secrets it can't compare what it has rendered
        ),
      ask: (peer) => peerClient(peer, spec.ports.daemon, tls, COMPARE_MS).drift({ localOnly: true }),
    };
    return clusterDrift(view, localOnly);
  }

  async loaded(): Promise<LoadedReply> {
    const { adapters, secrets } = this.member().taskContext(new AbortController().signal);
    const { spec } = this.formed();
    const address = clientAddress(
      spec,
      peerOf(spec, this.options.config.identity.name).address,
      spec.ports.lb,
    );
    const { milvusRootPassword } = (await secrets(spec)).cluster;
    const asked = loadedAt(adapters.milvus, address, milvusRootPassword);
    return { collections: await within(LOADED_MS, "Milvus", asked) };
  }

  async logs({ component, peer, ...o }: LogsRequest): Promise<Readable> {
    const { config, host, redactor } = this.options;
    if (peer === undefined || peer === config.identity.name) {
      return redactor.stream(await host.docker.compose.logs(component, o));
    }
    return this.daemonOf(peer).logs(component, { ...o, tail: o.tail === "all" ? undefined : o.tail });
  }

  async host(peer: string | undefined): Promise<HostReply> {
    const { config, host, redactor } = this.options;
    if (peer !== undefined && peer !== config.identity.name) return this.daemonOf(peer).host();
    return redactor.json(await hostFacts(host.docker));
  }

  async leaderClient(): Promise<DaemonClient> {
    const leader = this.member().leader();
    if (leader) return this.daemonOf(leader.peer);
    throw new Unavailable("there is no leader: etcd has no quorum, or an election is in progress; try again");
  }

  private daemonOf(peer: string): DaemonClient {
    const { spec } = this.options.state();
    const found = spec?.peers.find((p) => p.name === peer);
    if (!spec || !found) throw new NotFound(`there is no peer "${peer}" in this cluster`);
    return peerClient(found, spec.ports.daemon, this.options.config.tls, FORWARD_MS);
  }

  private look(localOnly: boolean): Promise<StatusReply> {
    const { config, certificates, waitingFor } = this.options;
    const { identity, tls } = config;
    const state = this.options.state();
    const runtime = this.options.runtime();
    const { stopped } = this;
    const view: ClusterView = {
      identity,
      state,
      stopped,
      waitingFor,
      snapshot: runtime?.snapshot,
      local: async () =>
        localStatus({
          identity,
          state,
          daemonVersion: version,
          certificatesEnd: (await certificates.end()).toISOString(),
          adapters: runtime?.adapters,
          drives: runtime?.drives.own,
          snapshot: runtime?.snapshot,
          memory: hostMemory(),
          alerts: runtime?.snapshot?.firing.map((firing) => this.options.redactor.json(openAlert(firing))),
          firewallError: runtime?.adapters.firewall.problem,
          stopped,
        }),
      ask: (peer) => peerClient(peer, state.spec!.ports.daemon, tls, ASK_MS).status({ localOnly: true }),
      leader: async () => runtime?.leader(),
      capacity: () => runtime?.drives.capacity,
      recentlyOffline: () => runtime?.drives.recentlyOffline ?? [],
      lostDrives: () => runtime?.drives.lost ?? [],
    };
    return clusterStatus(view, localOnly);
  }

  private get stopped(): boolean {
    return this.options.runtime()?.stopped?.done ?? false;
  }

  private addressed(found: Snapshot["leader"]): LeaderReply["leader"] {
    const peer = this.options.state().spec?.peers.find((p) => p.name === found?.peer);
    return found && peer && { ...found, address: peer.address };
  }

  /** The spec that this peer uses, once the cluster is formed. */
  formed(): { spec: ClusterSpec; generation: number } {
    const { spec, generation } = this.options.state();
    if (!spec || generation === undefined) throw new Conflict("the cluster is not formed yet: see GET /form");
    return { spec, generation };
  }

  private member(): Runtime {
    const runtime = this.options.runtime();
    if (!runtime) throw new Conflict("this peer doesn't belong to a cluster yet");
    return runtime;
  }
}
