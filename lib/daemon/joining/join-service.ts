import type { FormingPeer } from "../../api/forming";
import { peerClient } from "../../api/peers";
import { isValidJoinToken, joinTokenEnd, type TokenSeal } from "../../api/token";
import type {
  HealthReply,
  Job,
  JoinReply,
  JoinRequest,
  JoinTerms,
  JoinTokenReply,
  JoinTokenRequest,
  PlaceRequest,
} from "../../api/wire";
import type { PeerAddress } from "../../cluster/spec";
import { Conflict } from "../../util/errors";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";
import type { DaemonConfig } from "../config";
import type { SecretsFile } from "../identity/secrets";
import type { DaemonState } from "../state";
import { Bootstrap } from "./bootstrap";
import { addVm, Enrollment, type FormedCluster } from "./formed-cluster";
import { joinTokenFor, joinTokenSeal } from "./join-request";
import { PendingClusterFile } from "./pending-cluster";

export interface JoinServiceOptions {
  readonly config: DaemonConfig;
  readonly state: () => DaemonState;
  /** Throws Conflict if this peer is in no cluster. */
  readonly cluster: () => FormedCluster;
  readonly secrets: Pick<SecretsFile, "load">;
  /** SHA-256 (hex) of the cluster's token. */
  readonly tokenSha256: () => string;
  /** This peer's own daemon. */
  readonly self: FormingPeer["daemon"] & { health(): Promise<HealthReply> };
  readonly redactor: Redactor;
  readonly log: Log;
}

const ADMITS_NOBODY =
  "VMs can't join through this peer: give `join` the address of the first peer, where `init` ran, or of any peer once the cluster is formed";

/** For another daemon to answer while the cluster is being formed. */
const ASK_MS = 15_000;

/** Handles the requests of VMs to join: on the first peer until the cluster is formed, then on any peer. */
export class JoinService {
  private readonly file: PendingClusterFile;
  /** On the first peer, until the cluster is formed. */
  private bootstrap: Bootstrap | undefined;

  constructor(private readonly options: JoinServiceOptions) {
    this.file = new PendingClusterFile(options.config.configDir);
  }

  /** Starts, or continues after a restart. Throws if the file of the pending cluster can't be read. */
  async open(): Promise<void> {
    const { config, redactor, log } = this.options;
    this.bootstrap = await Bootstrap.open({
      identity: config.identity,
      caPem: config.tls.ca,
      file: this.file,
      daemon: (peer) => this.daemonOf(peer),
      redactor,
      log,
      onFormed: () => (this.bootstrap = undefined),
    });
    this.bootstrap?.start();
  }

  async terms(): Promise<JoinTerms> {
    return (this.bootstrap ?? (await this.enrollment())).terms();
  }

  async join(request: JoinRequest): Promise<JoinReply> {
    const admitted = await (this.bootstrap ?? (await this.enrollment())).join(request);
    return { ...admitted, tokenSha256: this.options.tokenSha256() };
  }

  /** Makes a VM that has its certificates a peer of the formed cluster. */
  async place(request: PlaceRequest): Promise<Job> {
    await this.enrollment();
    return addVm(this.options.cluster(), request);
  }

  /** Creates a join token. Throws Conflict if VMs can't join here. */
  async newToken({ validSeconds }: JoinTokenRequest): Promise<JoinTokenReply> {
    if (!this.bootstrap) await this.enrollment();
    const { identity, tls } = this.options.config;
    return joinTokenFor(identity, tls.ca, await this.seal(), validSeconds);
  }

  /** Whether a VM may join with this token. Throws Conflict if VMs can't join here. */
  async isJoinToken(token: string): Promise<boolean> {
    return joinTokenEnd(token) !== undefined && isValidJoinToken(token, await this.seal());
  }

  waitingFor(): string | undefined {
    if (this.bootstrap) return this.bootstrap.waitingFor();
    const { joinedThrough } = this.options.config.identity;
    if (this.options.state().state !== "unjoined" || joinedThrough === undefined) return undefined;
    return `this peer has joined; run \`milvus-onprem status\` on the first peer (${joinedThrough}) to see what the cluster waits for`;
  }

  /** Stops until the next start. */
  async stop(): Promise<void> {
    await this.bootstrap?.stop();
  }

  /** Forgets the pending cluster: who has joined, and its secrets. */
  async close(): Promise<void> {
    await this.stop();
    this.bootstrap = undefined;
    await this.file.remove();
  }

  private async seal(): Promise<TokenSeal> {
    const secrets = this.bootstrap?.secrets ?? (await this.options.secrets.load())?.cluster;
    if (!secrets) throw new Conflict(ADMITS_NOBODY);
    return joinTokenSeal(secrets, this.options.tokenSha256());
  }

  private daemonOf(peer: PeerAddress): JoinServiceOptions["self"] {
    const { identity, tls } = this.options.config;
    if (peer.name === identity.name) return this.options.self;
    return peerClient(peer, identity.daemonPort, tls, ASK_MS);
  }

  /** Throws Conflict if this cluster admits no VMs, or not through this peer. */
  private async enrollment(): Promise<Enrollment> {
    const { config, secrets } = this.options;
    const { state, spec } = this.options.state();
    if (state !== "member" || !spec) throw new Conflict(ADMITS_NOBODY);
    const caKeyPem = (await secrets.load())?.caKeyPem;
    if (caKeyPem !== undefined)
      return new Enrollment({ identity: config.identity, caPem: config.tls.ca, caKeyPem, spec });
    throw new Conflict(
      `the cluster "${spec.name}" is managed by Terraform: add a Peer to its program instead`,
    );
  }
}
