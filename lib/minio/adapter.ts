import type { MinioSpec } from "../cluster/pool";
import type { ClusterSecrets } from "../cluster/secrets";
import type { Http } from "../util/http";
import {
  ADMIN,
  isUnknownSigner,
  MinioClient,
  type MinioCredentials,
  NEVER,
  problemIn,
  refusal,
} from "./client";
import { healAll } from "./heal-sequence";
import { type LockOwner, releaseLogLocks } from "./locks";
import { type MinioNode, nodesOf, serverInfo, type ServerInfo } from "./nodes";
import { bucketPolicy, policyName, samePolicy, type Policy } from "./policy";

/**
 * `serving`: it takes new objects. In every other state it is only read from. MinIO resumes what is `emptying` or has `failed` three
 * minutes after a restart.
 */
export type PoolState = "serving" | "emptying" | "emptied" | "failed" | "cancelled";

/** How far MinIO is with emptying a pool; counts start again with each try. */
export interface PoolStatus {
  readonly state: PoolState;
  readonly objects: number;
  readonly bytes: number;
  /** Objects that could not be moved. */
  readonly failed: number;
}

/** Source: minio/minio RELEASE.2025-09-07 cmd/admin-handlers-pools.go, cmd/erasure-server-pool-decom.go. */
interface Pool {
  readonly cmdline: string;
  readonly decommissionInfo?: {
    readonly startTime: string;
    readonly complete: boolean;
    readonly failed: boolean;
    readonly canceled: boolean;
    readonly objectsDecommissioned: number;
    readonly objectsDecommissionedFailed: number;
    readonly bytesDecommissioned: number;
  };
}

type Secrets = Pick<ClusterSecrets, "minioRootUser" | "minioRootPassword" | "minioUser" | "minioPassword">;

/** The cluster's MinIO. Every call goes through the node of one peer, `via`. */
export class MinioAdapter {
  private readonly root: MinioClient;
  private readonly user: MinioClient;
  private readonly credentials: MinioCredentials;

  /** `others`: while secrets are being replaced, MinIO may know these instead. */
  constructor(
    http: Http,
    private readonly spec: MinioSpec,
    secrets: Secrets,
    others: readonly Secrets[] = [],
  ) {
    this.credentials = { accessKey: secrets.minioUser, secretKey: secrets.minioPassword };
    this.user = new MinioClient(http, spec, this.credentials);
    this.root = new MinioClient(http, spec, rootOf(secrets), ...others.map(rootOf));
  }

  /** Every node of every pool, in the order of the spec. */
  async nodes(via: string, timeoutMs?: number): Promise<MinioNode[]> {
    return nodesOf(this.spec, await this.info(via, timeoutMs));
  }

  /** Bytes of the objects in each pool. MinIO's scanner may have counted them hours ago. */
  async stored(via: string): Promise<number[]> {
    const { pools } = await this.info(via);
    return this.spec.storage.pools.map((_, i) => {
      if (!pools[i])
        throw new Error(`MinIO on ${via} reports no usage of pool ${i + 1}: retry once it has started`);
      return Object.values(pools[i]).reduce((sum, { usage }) => sum + usage, 0);
    });
  }

  /** See healAll. */
  heal(via: string, signal: AbortSignal, onPoll?: () => void): Promise<string | undefined> {
    return healAll({ root: this.root, via, signal, onPoll });
  }

  /** See releaseLogLocks in locks.ts. */
  releaseLogLocks(via: string, owner: LockOwner): Promise<number> {
    return releaseLogLocks(this.root, this.spec, via, owner);
  }

  /** Status of the pools that MinIO runs with, in their order. A pool's first node has the newest. */
  async pools(via: string): Promise<PoolStatus[]> {
    return (await this.listPools(via)).map(({ decommissionInfo: d }) => ({
      state: stateOf(d),
      objects: d?.objectsDecommissioned ?? 0,
      bytes: d?.bytesDecommissioned ?? 0,
      failed: d?.objectsDecommissionedFailed ?? 0,
    }));
  }

  /**
   * Moves a pool's objects to the others while all are served; MinIO calls it decommissioning. It can be repeated after any end. Refused while
   * another pool is being emptied.
   */
  startEmptying(via: string, pool: number): Promise<void> {
    return this.changePool(via, pool, "decommission");
  }

  /** What was moved stays moved. Refused after a restart until MinIO has resumed. */
  cancelEmptying(via: string, pool: number): Promise<void> {
    return this.changePool(via, pool, "cancel");
  }

  /** Whether Milvus' user can read its bucket. Throws when the node doesn't answer. */
  async hasAccess(via: string): Promise<boolean> {
    return (await this.user.send(via, this.bucketListing)).status === 200;
  }

  /** Creates bucket, policy and user as far as necessary. Returns what it has created or changed. */
  async grantAccess(via: string): Promise<string[]> {
    const changes = {
      bucket: await this.ensureBucket(via),
      policy: await this.ensurePolicy(via),
      user: await this.ensureUser(via),
      // Last, so that a user with access has all of it.
      "policy of the user": await this.ensureAttached(via),
    };
    return Object.entries(changes).flatMap(([what, changed]) => (changed ? [what] : []));
  }

  /** Removes a user. It is not an error if the user is gone. */
  async removeUser(via: string, user: string): Promise<void> {
    const path = `${ADMIN}/remove-user?accessKey=${encodeURIComponent(user)}`;
    const request = { method: "DELETE", path } as const;
    const answer = await this.root.send(via, request);
    if (answer.status === 200 || problemIn(answer.body).code === "XMinioAdminNoSuchUser") return;
    throw refusal(via, request, answer);
  }

  private info(via: string, timeoutMs?: number): Promise<ServerInfo> {
    return this.root.json(via, { method: "GET", path: `${ADMIN}/info`, timeoutMs }, serverInfo);
  }

  private async listPools(via: string): Promise<Pool[]> {
    return JSON.parse(await this.root.call(via, { method: "GET", path: `${ADMIN}/pools/list` })) as Pool[];
  }

  /** MinIO identifies a pool only by its command-line argument (it ignores by-id). */
  private async changePool(via: string, pool: number, what: "decommission" | "cancel"): Promise<void> {
    const { cmdline } = (await this.listPools(via))[pool]!;
    const path = `${ADMIN}/pools/${what}?pool=${encodeURIComponent(cmdline)}`;
    await this.root.call(via, { method: "POST", path });
  }

  private async ensureBucket(via: string): Promise<boolean> {
    const request = { method: "PUT", path: `/${this.spec.storage.bucket}` } as const;
    const answer = await this.root.send(via, request);
    if (answer.status === 200) return true;
    if (problemIn(answer.body).code === "BucketAlreadyOwnedByYou") return false;
    throw refusal(via, request, answer);
  }

  private async ensurePolicy(via: string): Promise<boolean> {
    const wanted = bucketPolicy(this.spec.storage.bucket);
    const query = `name=${encodeURIComponent(this.policy)}`;
    const found = await this.root.send(via, { method: "GET", path: `${ADMIN}/info-canned-policy?${query}` });
    if (found.status === 200 && samePolicy(JSON.parse(found.body) as Policy, wanted)) return false;
    const body = JSON.stringify(wanted);
    await this.root.call(via, { method: "PUT", path: `${ADMIN}/add-canned-policy?${query}`, body });
    return true;
  }

  /** Also gives an existing user its current password. */
  private async ensureUser(via: string): Promise<boolean> {
    const answer = await this.user.send(via, this.bucketListing);
    if (!isUnknownSigner(problemIn(answer.body).code)) return false;
    const body = this.root.encrypted({ secretKey: this.credentials.secretKey, status: "enabled" });
    await this.root.call(via, { method: "PUT", path: `${ADMIN}/add-user?accessKey=${this.userName}`, body });
    return true;
  }

  /**
   * Replaces the user's policies by the one. The newer "attach" would keep the others, and its answer is encrypted with Argon2id, which
   * Node 20 lacks. This call exists in every release up to the last.
   */
  private async ensureAttached(via: string): Promise<boolean> {
    const { policy, userName } = this;
    const path = `${ADMIN}/user-info?accessKey=${userName}`;
    const found = JSON.parse(await this.root.call(via, { method: "GET", path })) as { policyName?: string };
    if (found.policyName === policy) return false;
    const query = `policyName=${encodeURIComponent(policy)}&userOrGroup=${userName}&isGroup=false`;
    await this.root.call(via, { method: "PUT", path: `${ADMIN}/set-user-or-group-policy?${query}` });
    return true;
  }

  private get policy(): string {
    return policyName(this.spec.storage.bucket);
  }

  private get userName(): string {
    return encodeURIComponent(this.credentials.accessKey);
  }

  /** A request that only the policy allows. */
  private get bucketListing() {
    return { method: "GET", path: `/${this.spec.storage.bucket}?list-type=2&max-keys=1` } as const;
  }
}

function rootOf({ minioRootUser, minioRootPassword }: Secrets): MinioCredentials {
  return { accessKey: minioRootUser, secretKey: minioRootPassword };
}

function stateOf(d: Pool["decommissionInfo"]): PoolState {
  if (!d) return "serving";
  if (d.complete) return "emptied";
  if (d.failed) return "failed";
  if (d.canceled) return "cancelled";
  return d.startTime.startsWith(NEVER) ? "serving" : "emptying";
}
