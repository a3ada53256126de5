import { noop } from "cockatiel";
import { castGrpcError, Etcd3, GRPCCancelledError, WatchClient, type ICallable, type IOptions } from "etcd3";
import { etcdPeers } from "../cluster/etcd";
import { ownFirst } from "../cluster/host";
import type { ClusterSpec } from "../cluster/spec";
import { etcdClientUrl } from "../render";

export interface EtcdMember {
  /** Name in its certificate. */
  readonly name: string;
  /** `https://host:port` */
  readonly url: string;
}

export interface EtcdTls {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Members of etcd in the order in which a peer asks them. */
export function etcdMembers(spec: ClusterSpec, self: string): EtcdMember[] {
  return ownFirst(etcdPeers(spec), self).map((peer) => ({
    name: peer.name,
    url: etcdClientUrl(spec, peer),
  }));
}

/** Lists are one answer: 1,000 jobs of some kilobytes each are above the 4 MiB that gRPC takes by default. */
const ANSWER_BYTES = 64 << 20;
/** etcd refuses pings that come more often than every 5 s (--grpc-keepalive-min-time). */
const PING_EVERY_MS = 6_000;
/** A VM that was paused for 2 or 3 s must not lose its connections. */
const PING_ANSWER_MS = 4_000;

/** Client of one member. It makes each call once; the caller decides which member to ask next. */
export class EtcdClient extends Etcd3 {
  /** Its watches end when the member loses its leader. Otherwise they would stay silent, as if nothing changed. */
  readonly watches: WatchClient;

  constructor(member: EtcdMember, tls: EtcdTls, callTimeoutMs: number) {
    super(optionsOf(member, tls, callTimeoutMs));
    this.watches = new WatchClient(forWatches(this.pool));
  }
}

function forWatches(pool: ICallable<unknown>): ICallable<unknown> {
  return {
    exec: pool.exec.bind(pool),
    // A watch that we close ends with an error, too. The client would then connect to the member again for everything.
    markFailed: (host, error) => {
      if (!(castGrpcError(error) instanceof GRPCCancelledError)) pool.markFailed(host, error);
    },
    callOptionsFactory: pool.callOptionsFactory,
    withConnection: (service, work) =>
      pool.withConnection(service, (connection) => {
        connection.metadata.set("hasleader", "true");
        return work(connection);
      }),
  };
}

function optionsOf({ name, url }: EtcdMember, tls: EtcdTls, callTimeoutMs: number): IOptions {
  return {
    hosts: url,
    credentials: {
      rootCertificate: Buffer.from(tls.ca),
      certChain: Buffer.from(tls.cert),
      privateKey: Buffer.from(tls.key),
    },
    faultHandling: { host: () => noop, global: noop },
    grpcOptions: {
      // Certificates have names, not addresses.
      "grpc.ssl_target_name_override": name,
      // So that a member that comes back is used within a second.
      "grpc.initial_reconnect_backoff_ms": 200,
      "grpc.max_reconnect_backoff_ms": 1_000,
      // For snapshots: they end when the member is gone. Watches have a faster check of their own.
      "grpc.keepalive_time_ms": PING_EVERY_MS,
      "grpc.keepalive_timeout_ms": PING_ANSWER_MS,
      "grpc.max_receive_message_length": ANSWER_BYTES,
    },
    defaultCallOptions: (call) => (call.isStream ? {} : { deadline: Date.now() + callTimeoutMs }),
  };
}

/**
 * Uses one of several equal servers until it fails, and the next one from then on. `mayWorkElsewhere` says whether another server might
 * answer a call that failed with this error.
 */
export class Failover<T> {
  private current = 0;

  constructor(
    private targets: readonly T[],
    private readonly mayWorkElsewhere: (error: unknown) => boolean,
  ) {}

  /** Stays with the server in use if it is still among them. */
  setTargets(targets: readonly T[]): void {
    this.current = Math.max(0, targets.indexOf(this.targets[this.current]!));
    this.targets = targets;
  }

  /** Tries each server at most once; throws the last error. */
  async call<R>(work: (target: T) => Promise<R>): Promise<R> {
    let last: unknown;
    const { targets } = this;
    let at = this.current;
    for (let tries = 0; tries < targets.length; tries += 1) {
      try {
        return await work(targets[at]!);
      } catch (error) {
        if (!this.mayWorkElsewhere(error)) throw error;
        last = error;
        const next = (at + 1) % targets.length;
        const ours = this.targets === targets;
        // Calls that run at the same time fail at the same time: only the first of them moves on.
        if (ours && this.current === at) this.current = next;
        at = ours ? this.current : next;
      }
    }
    throw last;
  }
}
