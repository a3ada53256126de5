import type { Construct } from "constructs";
import type { PulsarSettings } from "../lib/cluster/spec";
import type { Peer } from "./milvus-cluster";
import { checkedProps } from "./private/checked-props";
import { pulsarSingletonProps } from "./private/prop-schemas";
import { ClusterPart } from "./private/part";
import { isTagged, PULSAR_SINGLETON } from "./private/tag";

export interface PulsarSingletonProps extends PulsarSettings {
  /** Peer that runs Pulsar. While it is down, nothing can be written. */
  readonly host: Peer;

  /**
   * The old host, if its VM and disk are permanently lost. Set it in the same change that removes or replaces that peer. Pulsar then starts
   * empty on `host`, and writes that Milvus had not yet flushed to the object store are lost. Remove it after the deploy: see
   * docs/guides/moving-pulsar.md.
   * @default - none: if `host` changes, Pulsar moves there with all its data
   */
  readonly lostHost?: Peer | string;

  /**
   * Start an empty Pulsar on another peer automatically when the host has been gone for some time. Writes that Milvus had not yet flushed to
   * the object store are lost then. It happens once: afterwards, name the new host in the program. See docs/guides/moving-pulsar.md.
   * @default - none: writes wait until the host is back or you set `lostHost`
   */
  readonly failover?: PulsarFailoverProps;
}

export interface PulsarFailoverProps {
  /** Peer on which Pulsar starts. */
  readonly host: Peer;
  /** Seconds, from 60 to 86400, for which the host and Pulsar must be unreachable. */
  readonly afterSeconds: number;
}

/** Message queue on the peers: one Pulsar, on one of them. Writes depend on that VM. */
export class PulsarSingleton extends ClusterPart {
  public static isPulsarSingleton(x: unknown): x is PulsarSingleton {
    return isTagged(x, PULSAR_SINGLETON);
  }

  public readonly host: Peer;
  /** Name of the former host that is given up. */
  public readonly lostHost?: string;
  /** Where and when Pulsar starts again automatically. */
  public readonly failover?: PulsarFailoverProps;
  /** Everything but the hosts. */
  public readonly settings: PulsarSettings;

  /** @param scope the MilvusCluster, or a construct below it */
  constructor(scope: Construct, id: string, props: PulsarSingletonProps) {
    super(scope, id, PULSAR_SINGLETON);
    const { host, lostHost, failover, ...settings } = checkedProps<PulsarSingletonProps>(
      this,
      pulsarSingletonProps,
      props,
    );
    this.host = host;
    this.failover = failover;
    this.lostHost = typeof lostHost === "object" ? lostHost.peerName : lostHost;
    this.settings = settings;
  }
}
