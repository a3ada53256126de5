import { Annotations, Aspects, Lazy, TerraformStack, type ITerraformDependable } from "cdktf";
import { Construct, type IConstruct } from "constructs";
import { DEFAULT_PORTS } from "../lib/cluster/defaults";
import { hostPort } from "../lib/cluster/host";
import { monitoringFiles, type MonitoringOptions } from "../lib/cluster/monitoring/files";
import type { RoleName } from "../lib/cluster/spec";
import { MilvusClusterResource, type MilvusClusterResourceConfig } from "./bindings/milvus-cluster-resource";
import { MilvusCredentials } from "./bindings/milvus-credentials";
import { MilvusPeerResource } from "./bindings/milvus-peer-resource";
import type { PeerReference } from "./bindings/peer-attributes";
import type { ImportProps, MilvusClusterOptions, MilvusClusterProps } from "./cluster-props";
import { Database } from "./objects/database";
import type { DatabaseOptions, RoleOptions } from "./objects/props";
import { Role } from "./objects/role";
import { User, type UserOptions } from "./objects/user";
import type { PeerProps } from "./peer-props";
import { backupSecrets, backupsInput } from "./private/backups-input";
import { checkedProps } from "./private/checked-props";
import { ClusterModel } from "./private/cluster-model";
import { flatNameProblems, groupsOf, nameIn } from "./private/flat-names";
import { importId, importProblems } from "./private/import-ids";
import { keepResources, takeResourcesOf } from "./private/moved-blocks";
import { nameAtSynth, versionAtSynth } from "./private/known";
import { honourNodeDependencies } from "./private/node-dependencies";
import { outsideSecrets } from "./private/outside-secrets";
import { clusterProps, peerProps } from "./private/prop-schemas";
import { queueInput } from "./private/queue-input";
import { sshOf, sshProblems } from "./private/ssh-problems";
import { storageInput } from "./private/storage-input";
import { isTagged, MILVUS_CLUSTER, PEER, tag } from "./private/tag";
import {
  exposesPassword,
  fileProblems,
  proxyProblems,
  secondsProblems,
  webhookProblems,
} from "./private/value-problems";
import type { SshProps } from "./ssh";

/**
 * A Milvus cluster. Add its parts with the cluster as their scope, in any order: `Peer`s, storage (`MinioWidePool`, `MinioHostPools` or
 * `ExternalS3`) and, for Milvus up to 2.5, a message queue (`PulsarSingleton`, `ExternalPulsar` or `ExternalKafka`).
 *
 * Its outputs are tokens, known once Terraform has run. Resources with `dependsOn: [cluster]` wait until the cluster is formed.
 */
export class MilvusCluster extends Construct implements ITerraformDependable {
  public static isMilvusCluster(x: unknown): x is MilvusCluster {
    return isTagged(x, MILVUS_CLUSTER);
  }

  /** The cluster that a construct belongs to. Throws if it belongs to none. */
  public static of(construct: IConstruct): MilvusCluster {
    const cluster = [...construct.node.scopes].reverse().find(MilvusCluster.isMilvusCluster);
    if (cluster) return cluster;
    throw new Error(
      `${construct.node.path} is not in a MilvusCluster; pass the cluster, or a construct below it, as scope`,
    );
  }

  /** Name of the cluster. */
  public readonly clusterName: string;
  /** Certificate authority and secrets of the cluster. */
  public readonly credentials: MilvusCredentials;
  /** @internal */
  public readonly model: ClusterModel;
  /** The cluster's properties. */
  public readonly props: MilvusClusterProps;
  private readonly resource: MilvusClusterResource;

  constructor(scope: Construct, id: string, given: MilvusClusterOptions) {
    super(scope, id);
    tag(this, MILVUS_CLUSTER);
    const checked = checkedProps(this, clusterProps, given);
    const props = { ...checked, version: versionAtSynth(this, checked.version) } as MilvusClusterProps;
    this.props = props;
    this.clusterName = nameAtSynth(this, props.name);
    if (this.clusterName !== id) keepResources(this, this.clusterName);
    this.credentials = new MilvusCredentials(this, "credentials", {
      clusterName: this.clusterName,
      tokenGeneration: props.tokenGeneration,
      secretsGeneration: props.secretsGeneration,
    });
    this.resource = new MilvusClusterResource(this, "Default", () => this.resourceConfig());
    this.model = new ClusterModel(this);
    if (props.importFrom) this.importFrom(props.importFrom);
    this.node.addValidation({ validate: () => this.validate() });
    Aspects.of(this).add({ visit: (node) => node === this && this.warn() });
    honourNodeDependencies(TerraformStack.of(this));
  }

  /**
   * Call it when you give this cluster another id in the program. Its resources and those of its peers keep their state under the new id, and
   * the cluster itself doesn't change. Not needed if the old id was the cluster's `name`. Keep the `name` as it was.
   * @param formerId the old id, if the scope is the same; otherwise the old path, such as `stack/vectors`. No construct may use it now
   */
  public moveTo(formerId: string): void {
    takeResourcesOf(this, formerId);
  }

  /** Declares a database in Milvus. */
  public addDatabase(id: string, options?: DatabaseOptions): Database {
    return new Database(this, `database-${id}`, { ...options, name: options?.name ?? id, cluster: this });
  }

  /** Declares a user in Milvus. */
  public addUser(id: string, options?: UserOptions): User {
    return new User(this, `user-${id}`, { ...options, name: options?.name ?? id, cluster: this });
  }

  /** Declares a role in Milvus. */
  public addRole(id: string, options?: RoleOptions): Role {
    return new Role(this, `role-${id}`, { ...options, name: options?.name ?? id, cluster: this });
  }

  /** Lets another program declare objects in Milvus. It has the SSH logins and the token, so an output of it must be `sensitive`. */
  public get access(): string {
    return this.resource.access;
  }

  /** The Milvus version, such as "v2.6.27". */
  public get milvusVersion(): string {
    return this.props.version.name;
  }

  /** Address of the `milvus_cluster` in Terraform, for `dependsOn`. */
  public get fqn(): string {
    return this.resource.fqn;
  }

  /** Id of the cluster. */
  public get id(): string {
    return this.resource.id;
  }

  /** `host:port` where clients connect: that of the `VirtualIp`, or of the first peer's load balancer if there is none. */
  public get endpoint(): string {
    return this.resource.endpoint;
  }

  /** `host:port` of every peer's load balancer. */
  public get endpoints(): string[] {
    return this.resource.endpoints;
  }

  /**
   * CLI context for the cluster, as JSON: see docs/reference/cli.md. It contains the token, so an output of it must be
   * `sensitive`.
   */
  public get context(): string {
    return this.resource.context;
  }

  /** Read-only token for Prometheus and the console. An output of it must be `sensitive`. */
  public get readToken(): string {
    return this.resource.readToken;
  }

  /**
   * What `milvus-onprem monitoring export` writes, by file name: see docs/guides/monitoring.md. Call it after adding the peers. The file `token` is
   * sensitive.
   */
  public monitoringFiles(options: MonitoringOptions = {}): Record<string, string> {
    const { clusterName: name, caCertPem, readToken: token, peers } = this;
    if (peers.length === 0)
      throw new Error(`${this.node.path}: add the peers before calling monitoringFiles`);
    const port = this.props.ports?.daemon ?? DEFAULT_PORTS.daemon;
    const endpoints = peers.map(({ address }) => hostPort(address, port));
    return monitoringFiles({ name, endpoints, caCertPem, token }, options);
  }

  /** Name of the peer whose daemon was the leader at the last refresh. */
  public get leader(): string {
    return this.resource.leader;
  }

  /** Increments with every change of the cluster. */
  public get generation(): number {
    return this.resource.generation;
  }

  /** Password of Milvus' user `root`. An output of it must be `sensitive`. */
  public get rootPassword(): string {
    return this.credentials.milvusRootPassword;
  }

  /** Certificate of the cluster's own CA, PEM. Clients check Milvus' certificate with it if `clientTls` is on. */
  public get caCertPem(): string {
    return this.credentials.caCertPem;
  }

  /** The peers that the program has added so far, in order. */
  public get peers(): Peer[] {
    return [...this.model.members.peers] as Peer[];
  }

  private importFrom(from: ImportProps): void {
    const id = Lazy.stringValue({ produce: () => importId(this, this.model.members.peers, from) });
    for (const resource of [this.credentials, this.resource]) resource.importFrom(id);
  }

  private resourceConfig(): MilvusClusterResourceConfig {
    const { props, credentials } = this;
    const { members } = this.model;
    const { security = {}, timeouts } = groupsOf(props);
    return {
      ...props,
      name: this.clusterName,
      version: props.version.name,
      peers: this.peers.map((p) => p.reference),
      storage: storageInput(members),
      queue: queueInput(members),
      virtualIp: members.addresses[0]?.address,
      security,
      createTimeoutSeconds: timeouts?.create,
      updateTimeoutSeconds: timeouts?.update,
      deleteTimeoutSeconds: timeouts?.delete,
      ...outsideSecrets(members),
      backups: props.backups && backupsInput(props.backups),
      ...(props.backups && backupSecrets(props.backups)),
      clusterId: credentials.id,
      caCertPem: credentials.caCertPem,
      token: credentials.token,
      minioRootUser: credentials.minioRootUser,
      minioRootPassword: credentials.minioRootPassword,
      milvusRootPassword: credentials.milvusRootPassword,
      minioUser: credentials.minioUser,
      minioPassword: credentials.minioPassword,
      pulsarTokenKey: credentials.pulsarTokenKey,
      pulsarToken: credentials.pulsarToken,
    };
  }

  /** Adds each warning once, even if the tree is synthesised several times. */
  private warn(): void {
    for (const { construct, message } of this.model.warnings) {
      const known = construct.node.metadata.some((m) => m.data === message);
      if (!known) Annotations.of(construct).addWarning(message);
    }
  }

  private validate(): string[] {
    const { props } = this;
    return [
      ...this.model.errorsOf(this),
      ...(props.importFrom ? importProblems(this.peers, props.importFrom) : []),
      ...fileProblems("imageArchive", props.imageArchive),
      ...webhookProblems("alertWebhookUrl", props.alertWebhookUrl),
      ...flatNameProblems(props),
      ...Object.entries(groupsOf(props).timeouts ?? {}).flatMap(([name, seconds]) =>
        secondsProblems(nameIn(props, `timeouts.${name}`), seconds as number | undefined),
      ),
    ];
  }
}

const EXPOSED_PROXY =
  "the password in proxy is a literal and will be readable in cdk.tf.json; use a sensitive TerraformVariable";

/** One VM of a cluster. Keep the order in which the program adds peers: MinIO recognises its drives by it. */
export class Peer extends Construct implements ITerraformDependable {
  public static isPeer(x: unknown): x is Peer {
    return isTagged(x, PEER);
  }

  /** The cluster that the peer belongs to. */
  public readonly cluster: MilvusCluster;
  /** Name of the peer. */
  public readonly peerName: string;
  /** Address of the VM, as given. */
  public readonly address: string;
  /** Login to the VM. */
  public readonly ssh: SshProps;
  /** Milvus roles, as given. */
  public readonly roles?: readonly RoleName[];
  private readonly resource: MilvusPeerResource;

  /** @param scope the MilvusCluster, or a construct below it */
  constructor(scope: Construct, id: string, given: PeerProps) {
    super(scope, id);
    tag(this, PEER);
    const props = checkedProps(this, peerProps, given);
    this.cluster = MilvusCluster.of(this);
    this.peerName = nameAtSynth(this, props.name);
    if (this.peerName !== id) keepResources(this, this.peerName);
    this.address = props.address;
    this.ssh = sshOf(this.cluster.props.ssh, props.ssh);
    this.roles = props.roles;
    this.resource = this.createResource(props);
    const { importFrom } = this.cluster.props;
    if (importFrom)
      this.resource.importFrom(
        Lazy.stringValue({ produce: () => importId(this.cluster, [this], importFrom) }),
      );
    if (exposesPassword(props.proxy)) Annotations.of(this).addWarning(EXPOSED_PROXY);
    this.node.addValidation({ validate: () => this.validate(props) });
  }

  /**
   * Call it when you give this peer another id in the program. Its `milvus_peer` keeps its state under the new id, and the VM doesn't change.
   * Not needed if the old id was the peer's `name`.
   * @param formerId the old id, if the scope is the same; otherwise the old path, such as `stack/vectors/peer-3`. No construct may use it now
   */
  public moveTo(formerId: string): void {
    takeResourcesOf(this, formerId);
  }

  /** Address of the `milvus_peer` in Terraform, for `dependsOn`. */
  public get fqn(): string {
    return this.resource.fqn;
  }

  /** SSH host key that the VM presented when it was prepared. */
  public get recordedHostKey(): string {
    return this.resource.recordedHostKey;
  }

  /** Version of the daemon that runs on the VM. */
  public get daemonVersion(): string {
    return this.resource.daemonVersion;
  }

  /** One fact about the VM: `os`, `arch`, `kernel`, `cpus`, `memory_mb` or `docker_version`. */
  public fact(name: string): string {
    return this.resource.fact(name);
  }

  /** The peer as `DataMilvusStatus` takes it. What uses this waits until the VM is prepared. */
  public get reference(): PeerReference {
    const { peerName: name, address, ssh, roles, resource } = this;
    const jumpHostKey = ssh.jump && resource.recordedJumpHostKey;
    return { name, address, ssh, roles, peerId: resource.id, hostKey: resource.recordedHostKey, jumpHostKey };
  }

  private createResource(props: PeerProps): MilvusPeerResource {
    const { cluster } = this;
    return new MilvusPeerResource(this, "Default", {
      // The cluster changes in between: it needs the new VM first, and must release the old one before that is cleaned.
      lifecycle: { createBeforeDestroy: true },
      name: this.peerName,
      address: this.address,
      ssh: this.ssh,
      clusterId: cluster.credentials.id,
      caCertPem: cluster.credentials.caCertPem,
      caKeyPem: cluster.credentials.caKeyPem,
      token: cluster.credentials.token,
      daemonImage: Lazy.stringValue({ produce: () => cluster.model.daemonImage }),
      daemonPort: cluster.props.ports?.daemon,
      virtualIp: Lazy.stringValue({ produce: () => cluster.model.certifiedAddress }),
      dataRoot: cluster.props.dataRoot,
      mountPoints: Lazy.anyValue({ produce: () => cluster.model.mountPointsOf(this) }),
      dataDirs: Lazy.anyValue({ produce: () => cluster.model.dataDirsOf(this) }),
      installDocker: props.installDocker ?? cluster.props.installDocker,
      allowReboot: props.allowReboot ?? cluster.props.allowReboot,
      proxy: props.proxy,
      imageArchive: props.imageArchive ?? cluster.props.imageArchive,
      registryAuth: cluster.model.daemonRegistryAuth,
      requiredPorts: Lazy.anyValue({ produce: () => cluster.model.portsOf(this) }),
      reachability: Lazy.anyValue({ produce: () => cluster.model.reachabilityOf(this) }),
    });
  }

  private validate(props: PeerProps): string[] {
    return [
      ...this.cluster.model.errorsOf(this),
      ...sshProblems(this.ssh),
      ...fileProblems("imageArchive", props.imageArchive),
      ...proxyProblems("proxy", props.proxy),
    ];
  }
}
