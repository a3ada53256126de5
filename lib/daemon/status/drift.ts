import type { DriftReply } from "../../api/wire";
import { NOTHING, type Drift } from "../../plan/drift";
import { fingerprints, peerServices } from "../../render";
import { peerOf } from "../../cluster/host";
import type { PeerIdentity } from "../../cluster/identity";
import { rolesIn } from "../../cluster/roles";
import type { ClusterSecrets } from "../../cluster/secrets";
import type { ClusterSpec, PeerAddress } from "../../cluster/spec";
import type { OwnCertificates } from "../identity/certificates";
import type { ContainerState } from "../../docker/interface";
import type { Adapters } from "../forming/step";
import { messageOf, within } from "../../util/wait";

export interface DriftView {
  readonly identity: PeerIdentity;
  readonly spec: ClusterSpec;
  readonly generation: number;
  readonly local: () => Promise<Drift[]>;
  /** Gets the drift of another peer. */
  readonly ask: (peer: PeerAddress) => Promise<DriftReply>;
}

const ASK_MS = 5_000;

/** What this peer, or each peer of the cluster, found. Peers that do not answer in time or use another spec are listed as missing. */
export async function clusterDrift(view: DriftView, localOnly: boolean): Promise<DriftReply> {
  const { spec, generation, identity } = view;
  const peers = localOnly ? [identity] : spec.peers;
  const answers = await Promise.all(peers.map((peer) => answer(view, peer)));
  return {
    generation,
    found: answers.flatMap((a) => (Array.isArray(a) ? a : [])),
    missing: answers.flatMap((a, i) =>
      Array.isArray(a) ? [] : [{ peer: peers[i]!.name, reason: a.reason }],
    ),
  };
}

async function answer(view: DriftView, peer: PeerAddress): Promise<Drift[] | { reason: string }> {
  const { name } = peer;
  try {
    if (name === view.identity.name) return await within(ASK_MS, `status of ${name}`, view.local());
    const { generation, found, missing } = await within(ASK_MS, `daemon of ${name}`, view.ask(peer));
    if (generation === view.generation) return missing[0] ?? found;
    return { reason: `it uses generation ${generation} of the spec, not ${view.generation}` };
  } catch (error) {
    return { reason: messageOf(error) };
  }
}

/** What differs from the spec on this peer. A `stopped` cluster has no containers. */
export async function localDrift(
  peer: string,
  spec: ClusterSpec,
  secrets: ClusterSecrets,
  { files, docker }: Pick<Adapters, "files" | "docker">,
  certificates: Pick<OwnCertificates, "drift">,
  stopped = false,
): Promise<Drift[]> {
  const looks = [files.differences(spec, secrets), files.lost(spec), docker.compose.containers()] as const;
  const [changed, lost, list] = await Promise.all(looks);
  const wanted = fingerprints(spec, peerOf(spec, peer));
  const services = peerServices(spec, peerOf(spec, peer));
  const otherwise = Object.entries(services).map(async ([name, { image }]): Promise<Drift[]> => {
    const found = list.find(({ service }) => service === name);
    if (!found && stopped) return [];
    const here = found && (await docker.images.id(image));
    const difference = containerDifference(found, { image, id: here, fingerprint: wanted[name]! });
    return difference ? [{ peer, kind: "container", name, ...difference }] : [];
  });
  return [
    ...lost,
    ...changed.map((file): Drift => ({ peer, kind: "file", ...file })),
    ...(await Promise.all(otherwise)).flat(),
    ...unwantedRoles(spec, services, list).map((unwanted): Drift => ({
      peer,
      kind: "container",
      ...unwanted,
    })),
    // Missing certificates can't be read.
    ...(lost.some(({ kind }) => kind === "file") ? [] : await certificates.drift(spec, list)),
  ];
}

/** Roles of Milvus that an earlier release ran here. Other containers are not ours. */
function unwantedRoles(
  spec: ClusterSpec,
  wanted: Readonly<Record<string, unknown>>,
  list: readonly ContainerState[],
): Pick<Drift, "name" | "found" | "expected">[] {
  const roles = rolesIn(spec).map(({ name }) => name);
  const unwanted = list.filter(({ service }) => roles.includes(service) && wanted[service] === undefined);
  return unwanted.map(({ service, image }) => ({
    name: service,
    found: `image ${image}`,
    expected: NOTHING,
  }));
}

interface Wanted {
  readonly image: string;
  /** Id of the image with this reference on this peer, if there is one. */
  readonly id?: string;
  readonly fingerprint: string;
}

function containerDifference(
  found: ContainerState | undefined,
  { image, id, fingerprint }: Wanted,
): Pick<Drift, "expected" | "found"> | undefined {
  if (!found) return { found: NOTHING, expected: `image ${image}` };
  if (found.image !== image) return { found: `image ${found.image}`, expected: `image ${image}` };
  if (id !== undefined && found.imageId !== undefined && found.imageId !== id)
    return { found: `image ${found.imageId}`, expected: `image ${id}, which is ${image} here` };
  if (found.fingerprint !== fingerprint)
    return {
      found: `definition ${found.fingerprint ?? "of somebody else"}`,
      expected: `definition ${fingerprint}`,
    };
  return undefined;
}
