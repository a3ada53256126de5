import { compileSpec } from "./compile";
import { inputOf } from "./input";
import { pulsarHost } from "./queue";
import type { ClusterSpec, ClusterSpecInput, CompileResult, PeerSpec, SecuritySpec } from "./spec";

/** Which VM a peer is. */
export type Place = Pick<PeerSpec, "name" | "address" | "instance">;

/** Changes the version of Milvus. If the cluster doesn't use the default image, `image` must name the one of the new version. */
export function withVersion(spec: ClusterSpec, version: string, image?: string): CompileResult {
  const named = inputOf(spec).images?.milvus;
  if (named !== undefined && image === undefined && version !== spec.version) {
    const message = `Milvus ${spec.version} uses ${named}: set the image for ${version}, too`;
    return { problems: [{ severity: "error", path: "images.milvus", message }] };
  }
  return edited(spec, (input) => ({
    ...input,
    version,
    images: { ...input.images, milvus: image ?? named },
  }));
}

/**
 * Adds a peer. With `drives`, it gets a MinIO pool of its own with that many. If a peer of that name exists, its VM is replaced, and the
 * new one takes over its drives.
 */
export function withPeer(spec: ClusterSpec, place: Place, drives?: number): CompileResult {
  const { name, address } = place;
  const before = spec.peers.find((peer) => peer.name === name);
  const own = { peers: [name], drivesPerPeer: drives, acceptSingleHost: true as const };
  const result = edited(spec, ({ peers, storage, ...input }) => ({
    ...input,
    peers: before
      ? peers.map((peer) => (peer.name === name ? { ...peer, address } : peer))
      : [...peers, { name, address }],
    storage: drives === undefined ? storage : { ...storage, pools: [...(storage.pools ?? []), own] },
  }));
  return before?.address === address ? withInstance(result, place) : result;
}

/** Like withPeer. If the replaced VM ran Pulsar, an empty Pulsar starts on `pulsarHost`. */
export function withVm(
  spec: ClusterSpec,
  { name, address, instance, drives, pulsarHost: next }: Place & { drives?: number; pulsarHost?: string },
): CompileResult {
  const grown = withPeer(spec, { name, address, instance }, drives);
  const moves = next !== undefined && pulsarHost(spec) === name;
  return grown.spec && moves ? withPulsarOn(grown.spec, next, name) : grown;
}

/** Removes a peer, and its MinIO pool if no other peer is in it. */
export function withoutPeer(spec: ClusterSpec, name: string): CompileResult {
  return edited(spec, ({ peers, storage, ...input }) => {
    const others = storage.pools?.map((pool) => ({ ...pool, peers: pool.peers.filter((p) => p !== name) }));
    const pools = others?.filter((pool) => pool.peers.length > 0);
    return { ...input, peers: peers.filter((peer) => peer.name !== name), storage: { ...storage, pools } };
  });
}

/** Moves the cluster's own Pulsar to another peer. `lostHost` is the old host if its VM and disk are lost: Pulsar then starts empty. */
export function withPulsarOn(spec: ClusterSpec, host: string, lostHost?: string): CompileResult {
  return edited(spec, (input) => ({
    ...input,
    queue: { ...input.queue, pulsarSingleton: { ...input.queue?.pulsarSingleton, host, lostHost } },
  }));
}

/** Turns the firewall on or off. It keeps its other settings, unless `metricsNetworks` are given or the ports are opened. */
export function withInternalPorts(
  spec: ClusterSpec,
  internalPorts: SecuritySpec["internalPorts"],
  metricsNetworks?: readonly string[],
): CompileResult {
  const kept = internalPorts === "open" ? undefined : spec.security.metricsNetworks;
  return edited(spec, (input) => ({
    ...input,
    security: { ...input.security, internalPorts, metricsNetworks: metricsNetworks ?? kept },
  }));
}

/** An input has no instances of VMs, so peers that stay keep theirs from the old spec. */
function edited(spec: ClusterSpec, edit: (input: ClusterSpecInput) => ClusterSpecInput): CompileResult {
  return spec.peers.reduce(withInstance, compileSpec(edit(inputOf(spec))));
}

function withInstance(result: CompileResult, { name, address, instance }: Place): CompileResult {
  if (!result.spec || instance === undefined) return result;
  const peers = result.spec.peers.map((peer) =>
    peer.name === name && peer.address === address ? { ...peer, instance } : peer,
  );
  return { ...result, spec: { ...result.spec, peers } };
}
