import type { ClusterSecrets } from "../../../lib/cluster/secrets";
import type { PoolSpec } from "../../../lib/cluster/spec";
import type { MinioSpec } from "../../../lib/cluster/pool";
import type { HttpAnswer } from "../../../lib/util/http";

export const SECRETS: ClusterSecrets = {
  minioRootUser: "root-of-minio",
  minioRootPassword: "minio-secret-5b1f",
  milvusRootPassword: "milvus-secret-77aa",
  minioUser: "milvus",
  minioPassword: "user-secret-90cd",
  pulsarTokenKey: "",
  pulsarToken: "",
};

/** A spec of three peers, with only the fields that lib/minio reads. */
export function specOf(...pools: Pick<PoolSpec, "peers" | "drivesPerPeer">[]): MinioSpec {
  const peers = [1, 2, 3].map((i) => ({ name: `peer-${i}`, address: `198.18.0.1${i}`, roles: [] }));
  const storage = { kind: "minio", pools: pools.map((p) => ({ ...p, mountPoints: [] })), bucket: "vectors" };
  return {
    name: "vectors",
    dataRoot: "/data",
    peers,
    storage,
    ports: { minio: 9000 },
  } as unknown as MinioSpec;
}

/** A madmin.HealResultItem of an object on two drives. `state` is that of the second one after the heal. */
export function healItem(object: string, state = "ok", detail = ""): object {
  const drives = ["ok", state].map((s, i) => ({
    uuid: "",
    endpoint: `https://peer-${i + 1}:9000/drive1`,
    state: s,
  }));
  const counts = { resultId: 1, diskCount: 2, setCount: 0, objectSize: 1 };
  return {
    type: "object",
    bucket: "vectors",
    object,
    versionId: "null",
    detail,
    ...counts,
    before: { drives },
    after: { drives },
  };
}

/** A response with MinIO's healSequenceStatus. */
export function healStatus(Summary: string, Items: object[] | null = null, more: object = {}): HttpAnswer {
  return {
    status: 200,
    body: JSON.stringify({ Summary, StartTime: "2026-12-01T10:00:00Z", Settings: {}, Items, ...more }),
  };
}
