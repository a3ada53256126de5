import { erasureLayout, type ErasureLayout } from "../erasure";
import { minioOf, poolShape } from "../pool";
import { minioStorage, s3Storage } from "../schema/storage";
import type { ClusterSpec, ClusterSpecInput, MinioStorage, PoolSpec, Problem, S3Storage } from "../spec";
import { parseEndpoint } from "../storage";
import { firstParity } from "../storage-facts";
import { didYouMean } from "../suggest";
import { checkAddress, checkBucket, checkPort } from "../validators";
import { error, errorIf, fieldErrors, warning } from "./problem";

/** More than any host has. */
const MAX_DRIVES = 64;

export function checkStorage(input: ClusterSpecInput, spec: ClusterSpec): Problem[] {
  const { s3, pools } = input.storage;
  const bucket = errorIf("storage.bucket", checkBucket(spec.storage.bucket));
  if ((s3 === undefined) === (pools === undefined || pools.length === 0)) {
    const message =
      s3 === undefined
        ? "the cluster has no object storage; give it a MinIO pool or an S3 endpoint"
        : "the cluster has both MinIO pools and an S3 endpoint; choose one";
    return [error("storage", message), ...bucket];
  }
  const { storage } = spec;
  return [
    ...(storage.kind === "s3" ? checkS3(s3!.endpoint, storage, input) : checkMinio(spec, storage)),
    ...bucket,
  ];
}

function checkMinio(spec: ClusterSpec, storage: MinioStorage): Problem[] {
  const shape = [
    ...storage.pools.flatMap((pool, i) => checkPool(spec, pool, i)),
    ...fieldErrors(minioStorage.omit({ bucket: true }), storage, "storage"),
  ];
  if (shape.length > 0) return shape;
  const layouts = storage.pools.flatMap((pool, i) => checkLayout(spec, storage, pool, i));
  return layouts.length > 0 ? layouts : checkTolerance(spec, storage);
}

function checkPool(spec: ClusterSpec, pool: PoolSpec, i: number): Problem[] {
  const path = `storage.pools[${i}]`;
  const empty =
    pool.peers.length === 0 ? [error(`${path}.peers`, "a pool needs peers; name one or more")] : [];
  return [
    ...empty,
    ...pool.peers.flatMap((name, at) => checkMember(spec, name, i, at)),
    ...drives(`${path}.drivesPerPeer`, pool),
  ];
}

function checkMember(spec: ClusterSpec, name: string, i: number, at: number): Problem[] {
  const path = `storage.pools[${i}].peers[${at}]`;
  const names = spec.peers.map((p) => p.name);
  if (!names.includes(name))
    return [error(path, `"${name}" is not a peer of this cluster${didYouMean(name, names)}`)];
  const pools = minioOf(spec)!.pools;
  const first = pools.findIndex(({ peers }) => peers.includes(name));
  if (first === i && pools[i]!.peers.indexOf(name) === at) return [];
  return [
    error(
      path,
      `"${name}" is in ${first === i ? "this pool" : `pool ${first + 1}`} already; name each peer once`,
    ),
  ];
}

function drives(path: string, { mountPoints, drivesPerPeer }: PoolSpec): Problem[] {
  if (mountPoints.length === 0 && drivesPerPeer === 0)
    return [
      error(
        path,
        "a pool needs drives; specify how many each peer has, or where they are mounted (mountPoints)",
      ),
    ];
  if (mountPoints.length === 0 || mountPoints.length === drivesPerPeer)
    return Number.isInteger(drivesPerPeer) && drivesPerPeer >= 1 && drivesPerPeer <= MAX_DRIVES
      ? []
      : [error(path, `${drivesPerPeer} is not an integer from 1 to ${MAX_DRIVES}`)];
  return [
    error(
      path,
      `${drivesPerPeer} is not the number of mount points, which is ${mountPoints.length}; leave drivesPerPeer out`,
    ),
  ];
}

/** Layouts that MinIO would refuse, or silently change. */
function checkLayout(spec: ClusterSpec, storage: MinioStorage, pool: PoolSpec, i: number): Problem[] {
  const path = `storage.pools[${i}]`;
  const several = storage.pools.length > 1;
  if (several && pool.peers.length * pool.drivesPerPeer === 1) {
    return [
      error(
        `${path}.drivesPerPeer`,
        "if there are several pools, each needs at least 2 drives; give this one more",
      ),
    ];
  }
  const layout = erasureLayout(poolShape(spec, pool, several ? firstParity(spec, storage) : storage.parity));
  if (typeof layout !== "string") return [];
  if (!layout.startsWith("parity")) return [error(`${path}.drivesPerPeer`, layout)];
  return storage.parity === undefined
    ? [
        error(
          `${path}.drivesPerPeer`,
          `${layout}: parity is that of the first pool; give this pool more drives, or set storage.parity`,
        ),
      ]
    : [error("storage.parity", layout)];
}

/** Warns of each pool that stops if one of its peers is lost. */
function checkTolerance(spec: ClusterSpec, storage: MinioStorage): Problem[] {
  if (spec.peers.length === 1) return [];
  return storage.pools.flatMap((pool, i) => {
    const layout = erasureLayout(poolShape(spec, pool, firstParity(spec, storage))) as ErasureLayout;
    if (layout.hostsLostForWrites > 0) return [];
    return [warning(`storage.pools[${i}]`, whatStops(pool, layout))];
  });
}

function whatStops(pool: PoolSpec, layout: ErasureLayout): string {
  const { length } = pool.peers;
  if (length === 1) {
    return `reads and writes of the whole cluster stop when "${pool.peers[0]}" is lost, because it is a pool on its own; a wide pool of at least 3 peers survives that`;
  }
  const what = layout.hostsLostForReads > 0 ? "reads continue but writes stop" : "reads and writes stop";
  const better = length < 3 ? "use 3 peers or more" : betterParity(length, layout);
  return `${what} when any one of the pool's ${length} peers is lost; ${better}`;
}

/** Smallest parity with which the same drives survive the loss of a host. */
function betterParity(peers: number, { setSize }: ErasureLayout): string {
  const perHost = Math.ceil(setSize / peers);
  const most = Math.floor((setSize - 1) / 2);
  return perHost <= most ? `set storage.parity to ${perHost}` : "use more peers";
}

function checkS3(endpoint: string, s3: S3Storage, { storage }: ClusterSpecInput): Problem[] {
  const at = (name: string): string => `storage.s3.${name}`;
  const parity =
    storage.parity === undefined
      ? []
      : [error("storage.parity", "parity only applies to the cluster's own MinIO; remove it")];
  if (!parseEndpoint(endpoint)) {
    const message = `"${endpoint}" is not an endpoint; an example is "https://s3.eu-central-1.amazonaws.com"`;
    return [error(at("endpoint"), message), ...parity];
  }
  return [
    ...parity,
    ...errorIf(at("endpoint"), checkAddress(s3.host) ?? checkPort(s3.port)),
    ...fieldErrors(s3Storage.omit({ bucket: true }), s3, "storage.s3"),
    ...(s3.tls
      ? []
      : [
          warning(
            at("endpoint"),
            "objects and credentials are sent unencrypted to an http:// endpoint; use https://",
          ),
        ]),
  ];
}
