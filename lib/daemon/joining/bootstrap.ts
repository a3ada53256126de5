import { setTimeout as sleep } from "node:timers/promises";
import { formCluster, type FormingPeer } from "../../api/forming";
import type { HealthReply, JoinRequest, JoinTerms } from "../../api/wire";
import { hostPort } from "../../cluster/host";
import type { PeerIdentity } from "../../cluster/identity";
import type { ClusterSecrets } from "../../cluster/secrets";
import type { PeerAddress } from "../../cluster/spec";
import { Conflict } from "../../util/errors";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";
import { Serial } from "../../util/serial";
import { messageOf } from "../../util/wait";
import { admit, type Admission } from "./admission";
import { certify, keyOf, refuseOtherSetup, termsOf, type Admitted } from "./join-request";
import {
  compileAhead,
  compileFor,
  type JoinedPeer,
  type PendingCluster,
  type PendingClusterFile,
} from "./pending-cluster";

export interface BootstrapOptions {
  readonly identity: PeerIdentity;
  readonly caPem: string;
  readonly file: PendingClusterFile;
  /** Client of a peer's daemon, which must have a certificate of this cluster for that peer's name. */
  readonly daemon: (peer: PeerAddress) => FormingPeer["daemon"] & { health(): Promise<HealthReply> };
  readonly redactor: Redactor;
  readonly log: Log;
  /** Called once the cluster is formed. */
  readonly onFormed: () => void;
  /** Milliseconds before a failure is tried again. @default 10000 */
  readonly retryMs?: number;
  /** Milliseconds between two checks of daemons that are not up yet. @default 1000 */
  readonly lookMs?: number;
}

/** Some GB of images may have to be pulled. After this time, forming is tried again in any case. */
const FORM_SECONDS = 1_800;

/**
 * Runs on the first peer, where `init` ran, until the cluster is formed. Admits the other peers, and has the cluster formed once the last
 * one's daemon is up. It never gives up: `waitingFor` reports a failure, and then it tries again.
 */
export class Bootstrap {
  private readonly requests = new Serial();
  private readonly stopped = new AbortController();
  private work: Promise<void> | undefined;
  private status: string | undefined;

  private constructor(
    private readonly options: BootstrapOptions,
    private cluster: PendingCluster,
  ) {
    const { secrets, registryAuth, alertWebhookUrl, caKeyPem } = cluster;
    options.redactor.learnCluster(secrets, registryAuth?.password);
    options.redactor.learn(alertWebhookUrl, caKeyPem);
  }

  /** Returns undefined if no cluster waits for its peers here. */
  static async open(o: BootstrapOptions): Promise<Bootstrap | undefined> {
    const cluster = await o.file.load();
    return cluster && new Bootstrap(o, cluster);
  }

  /** Forms the cluster if all peers have joined, also after a restart of the daemon. */
  start(): void {
    if (this.isComplete && !this.stopped.signal.aborted) this.work ??= this.formWhenUp();
  }

  async stop(): Promise<void> {
    this.stopped.abort(new Error("the daemon stops"));
    await this.work;
  }

  /** Secrets of the future cluster. */
  get secrets(): ClusterSecrets {
    return this.cluster.secrets;
  }

  terms(): JoinTerms {
    const { template, expected, peers } = this.cluster;
    const { spec, problems } = compileAhead(template, expected, peers);
    if (!spec) throw new Error(problems.map((p) => p.message).join("; "));
    const next = spec.peers.find((p) => !peers.some((joined) => joined.name === p.name)) ?? spec.peers[0]!;
    return termsOf(this.options.identity, spec, next.name, peers);
  }

  /** Handles one request at a time. Throws Conflict if the VM may not join, and BadRequest for an invalid request. */
  join(request: JoinRequest): Promise<Admitted> {
    return this.requests.run(() => this.admit(request));
  }

  /** Tells users what the cluster is waiting for. Contains no join token: `join` asks for one. */
  waitingFor(): string | undefined {
    const { expected, peers } = this.cluster;
    if (this.isComplete) return this.status ?? "the cluster is about to be formed";
    const { address, daemonPort } = this.options.identity;
    const missing = expected - peers.length;
    return (
      `${peers.length} of ${expected} peers have joined (${peers.map((p) => p.name).join(", ")}): run ` +
      `\`milvus-onprem join ${hostPort(address, daemonPort)}\` on ${missing} more VM${missing === 1 ? "" : "s"}, ` +
      "with a token from `milvus-onprem join-token`"
    );
  }

  private get isComplete(): boolean {
    return this.cluster.peers.length >= this.cluster.expected;
  }

  private async admit(request: JoinRequest): Promise<Admitted> {
    const { identity, caPem, file, log } = this.options;
    const keySha256 = await keyOf(request);
    refuseOtherSetup(request, identity);
    const { name, address, hostname, machineId, arch, clockMs } = request;
    const clockOffsetMs = clockMs - Date.now();
    const candidate = { name, address, keySha256, hostname, machineId, arch, clockOffsetMs };
    const { peers, warnings } = await this.decide(candidate);
    const { template, caKeyPem, expected } = this.cluster;
    const certificates = await certify(request, template, { certPem: caPem, keyPem: caKeyPem });
    const next = { ...this.cluster, peers };
    await file.save(next);
    this.cluster = next;
    const joined = peers.length;
    log.info({ peer: name, address, joined, expected }, "a peer has joined");
    this.start();
    return { clusterId: identity.clusterId, ...certificates, expected, joined, warnings: [...warnings] };
  }

  private async decide(candidate: JoinedPeer): Promise<Extract<Admission, { kind: "admitted" }>> {
    let found = admit(this.cluster, candidate);
    if (found.kind === "contested") {
      const { holder } = found;
      if ((await this.problemOf(holder)) === undefined)
        throw new Conflict(
          `"${holder.name}" at ${holder.address} has already joined with another key, and its daemon responds; ` +
            "continue there with --resume, or tear it down first (milvus-onprem teardown)",
        );
      // The same VM was set up again.
      const peers = this.cluster.peers.filter((peer) => peer !== holder);
      found = admit({ ...this.cluster, peers }, candidate);
    }
    if (found.kind === "admitted") return found;
    throw new Conflict(found.kind === "refused" ? found.why : "its name and address are taken");
  }

  /** Never rejects. */
  private async formWhenUp(): Promise<void> {
    const { signal } = this.stopped;
    while (!signal.aborted) {
      try {
        await this.daemonsUp();
        await this.form();
        await this.options.file.remove();
        this.options.log.info("the cluster is formed");
        return this.options.onFormed();
      } catch (error) {
        if (signal.aborted) return;
        this.report(`${this.options.redactor.text(messageOf(error))} (it will be tried again)`);
        await sleep(this.options.retryMs ?? 10_000, undefined, { signal }).catch(() => undefined);
      }
    }
  }

  /** Waits for all daemons. A daemon starts some seconds after its VM has joined. */
  private async daemonsUp(): Promise<void> {
    const { signal } = this.stopped;
    for (;;) {
      const looks = this.cluster.peers.map((peer) => this.problemOf(peer));
      const missing = (await Promise.all(looks)).filter((why) => why !== undefined);
      signal.throwIfAborted();
      if (missing.length === 0) return;
      this.report(`all peers have joined; waiting for ${missing.join("; ")}`);
      await sleep(this.options.lookMs ?? 1_000, undefined, { signal });
    }
  }

  private async problemOf(peer: JoinedPeer): Promise<string | undefined> {
    try {
      await this.options.daemon(peer).health();
      return undefined;
    } catch (error) {
      return `the daemon of ${peer.name} (${peer.address}): ${messageOf(error)}`;
    }
  }

  private async form(): Promise<void> {
    const { template, peers, secrets, registryAuth, alertWebhookUrl, caKeyPem } = this.cluster;
    const { spec, problems } = compileFor(template, peers);
    if (!spec) throw new Error(`the cluster cannot be formed: ${problems.map((p) => p.message).join("; ")}`);
    const lines = new Map<string, string>();
    const daemons = peers.map((peer) => ({ name: peer.name, daemon: this.options.daemon(peer) }));
    const request = { spec, secrets, registryAuth, alertWebhookUrl, caKeyPem };
    await formCluster(daemons, request, {
      timeoutSeconds: FORM_SECONDS,
      signal: this.stopped.signal,
      continues: "What is done stays done.",
      late: "See the logs of that peer's daemon: docker logs milvus-onprem.",
      onProgress: (line) => {
        lines.set(line.split(":")[0]!, line);
        this.report(`the cluster is being formed: ${[...lines.values()].join("; ")}`);
      },
    });
  }

  private report(status: string): void {
    if (status === this.status) return;
    this.status = status;
    this.options.log.info(status);
  }
}
