import { setTimeout as sleep } from "node:timers/promises";
import { DaemonClient } from "../../../api/client";
import { withoutPort } from "../../../cluster/host";
import type { Host, ImageOptions, ImageResult, ImageSource } from "../../../host";
import { log } from "../../log";
import { endpointsToReach, type PeerModel } from "./schema";

/** If several peers need the same image, only the first one gets it, and the others wait until they can copy it. */
class FirstOne {
  private readonly firsts = new Map<string, Promise<void>>();

  /** Resolves when the caller may continue. Call the result once others can copy from this peer, or if it has failed. */
  async turn(what: string): Promise<() => void> {
    const first = this.firsts.get(what);
    if (first) {
      await first;
      return () => undefined;
    }
    let done = (): void => undefined;
    this.firsts.set(what, new Promise((resolve) => (done = resolve)));
    return done;
  }
}

/** An image on the VM. Call `release` once this peer's daemon can give it to others, or if it has failed. */
interface Brought {
  readonly image: ImageResult;
  readonly release: () => void;
}

/** For a peer to answer: some may be down. */
const ASK_MS = 10_000;
const BUSY_MS = 2_000;
/** How long to wait while every peer that has the image is busy giving it to others. */
const WAIT_TIMEOUT_MS = 10 * 60_000;
/** This process prepares all peers of one apply. */
const first = new FirstOne();
/** By cluster, the address of the first peer that this process has given the image. It may be no neighbour of the next. */
const seeds = new Map<string, string>();

/**
 * Brings the daemon's image to the VM. It comes from the archive if there is one, otherwise from a registry in the same network, from another peer, or
 * from a distant registry, or it is built on the VM. If several peers are new, only one of them pulls or builds it, and the others copy it.
 */
export async function bringImage(peer: PeerModel, host: Host): Promise<Brought> {
  const { ensureImage, isFromNear, presentImage } = await import("../../../host/index.js");
  const { daemon_image: reference, image_archive, registry_auth, proxy } = peer;
  const o = { reference, registryAuth: registry_auth ?? undefined, proxy: proxy ?? undefined };
  const noOne = (): void => undefined;
  if (image_archive !== null)
    return { image: await ensureImage(host, { ...o, archive: image_archive }), release: noOne };
  const present = await presentImage(host, reference);
  if (present) return { image: present, release: noOne };
  const others = endpointsToReach(peer)
    .filter((endpoint) => endpoint.endsWith(`:${peer.daemon_port}`))
    .map(withoutPort);
  // A registry in their own network can serve all peers at once.
  const waits = others.length > 0 && !isFromNear(reference);
  const release = waits ? await first.turn(`${peer.cluster_id} ${reference}`) : noOne;
  try {
    const nearby = others.length > 0 ? await pulledNearby(host, o) : undefined;
    const seed = waits ? (seeds.get(peer.cluster_id) ?? []) : [];
    const sources = sourcesOf(peer, host, [...new Set(others.concat(seed))]);
    const image = nearby ?? (await copied(peer, host, sources)) ?? (await ensureImage(host, o));
    if (!seeds.has(peer.cluster_id)) seeds.set(peer.cluster_id, peer.address);
    return { image, release };
  } catch (error) {
    release();
    throw error;
  }
}

/** Undefined if the VM's network has no registry, or if that one doesn't answer or lacks the image. */
async function pulledNearby(host: Host, o: ImageOptions): Promise<ImageResult | undefined> {
  const { nearRegistry, pullImage } = await import("../../../host/index.js");
  const registry = nearRegistry(o.reference);
  if (!registry) return undefined;
  try {
    (await host.forward(registry.host, registry.port)).destroy();
    return await pullImage(host, o);
  } catch (error) {
    log.info((error as Error).message);
    return undefined;
  }
}

/** Copies the image from a peer whose daemon has it; undefined if none has. */
async function copied(
  { name, daemon_image: reference }: PeerModel,
  host: Host,
  sources: readonly ImageSource[],
): Promise<ImageResult | undefined> {
  const { copyImage } = await import("../../../host/index.js");
  const end = performance.now() + WAIT_TIMEOUT_MS;
  while (sources.length > 0 && performance.now() < end) {
    const answers = await Promise.all(
      sources.map(async (from) => ({ from, state: await stateAt(from, reference) })),
    );
    const holder = answers.find(({ state }) => state === "here")?.from;
    if (holder) {
      try {
        return await copyImage(host, reference, holder);
      } catch (error) {
        log.info(`${name}: ${(error as Error).message}`);
        sources = sources.filter((from) => from !== holder);
      }
    } else if (answers.some(({ state }) => state === "busy")) await sleep(BUSY_MS);
    else return undefined;
  }
  return undefined;
}

/** Daemons of the other peers, as the VM reaches them. */
function sourcesOf(
  { daemon_port, ca_cert_pem, token }: PeerModel,
  host: Host,
  addresses: string[],
): ImageSource[] {
  return addresses.map((address) => {
    const connect = (): ReturnType<Host["forward"]> => host.forward(address, daemon_port);
    const o = { caPem: ca_cert_pem, servername: address, token, timeoutMs: ASK_MS, connect };
    return { address, port: daemon_port, caPem: ca_cert_pem, token, client: new DaemonClient(o) };
  });
}

/** Undefined if the peer is down or runs an earlier release. */
async function stateAt({ client }: ImageSource, reference: string): Promise<string | undefined> {
  return client.images.look(reference).then(
    ({ state }) => state,
    () => undefined,
  );
}
