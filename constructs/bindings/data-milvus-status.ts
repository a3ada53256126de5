import { TerraformDataSource, type TerraformMetaArguments } from "cdktf";
import type { Construct } from "constructs";
import { MilvusProvider } from "../milvus-provider";
import { PROVIDER_METADATA } from "../private/package";
import { hclAttributes, type Attributes } from "./attributes";
import { peerAttributes, type PeerReference } from "./peer-attributes";

export interface DataMilvusStatusConfig extends TerraformMetaArguments {
  /** Peers to ask, each as `peer.reference`. The first answer counts. */
  readonly peers: readonly PeerReference[];
  /** Certificate of the cluster's authority: `cluster.caCertPem`. */
  readonly caCertPem: string;
  /** Token of the daemons' API: `cluster.credentials.token`. */
  readonly token: string;
  /**
   * Port of the daemons' API.
   * @default 19500
   */
  readonly daemonPort?: number;
}

/** Health of a cluster, as a Terraform data source. If no peer answers, it is `unreachable`, with a warning; the plan doesn't fail. */
export class DataMilvusStatus extends TerraformDataSource {
  public static readonly tfResourceType = "milvus_status";

  constructor(
    scope: Construct,
    id: string,
    private readonly config: DataMilvusStatusConfig,
  ) {
    super(scope, id, {
      terraformResourceType: DataMilvusStatus.tfResourceType,
      terraformGeneratorMetadata: PROVIDER_METADATA,
      provider: config.provider,
      dependsOn: config.dependsOn,
      count: config.count,
      lifecycle: config.lifecycle,
      forEach: config.forEach,
    });
    MilvusProvider.addTo(this);
  }

  /** `ok`, `degraded`, `down`, `stopped`, `unformed` or `unreachable`: see docs/reference/cli.md. */
  public get health(): string {
    return this.getStringAttribute("health");
  }

  /** Name of the peer whose daemon leads the others. */
  public get leader(): string {
    return this.getStringAttribute("leader");
  }

  /** What `milvus-onprem status --output json` prints. */
  public get json(): string {
    return this.getStringAttribute("json");
  }

  protected override synthesizeAttributes(): Record<string, unknown> {
    return { ...this.attributes() };
  }

  protected override synthesizeHclAttributes(): Record<string, unknown> {
    return hclAttributes(this.attributes());
  }

  private attributes(): Attributes {
    const { peers, caCertPem, token, daemonPort } = this.config;
    return { peers: peers.map(peerAttributes), ca_cert_pem: caCertPem, token, daemon_port: daemonPort };
  }
}
