import { listen } from "../../../lib/daemon/api/listen";
import { imageRoutes } from "../../../lib/daemon/api/routes/images";
import { ImageCopies } from "../../../lib/daemon/images/copies";
import { ImageOffer } from "../../../lib/daemon/images/offer";
import { FakeDocker, type FakeImages } from "../../../lib/docker/fake";
import type { PullContext } from "../../../lib/daemon/forming/images";
import type { CertifiedKey } from "../../../lib/pki";
import { sharedCa, sharedPeerCert } from "../../support/certificates";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { freePort } from "../../support/free-port";
import { quietApp } from "./api-support";
import { identityOf, specOf } from "./support";

/** The part of a daemon that copies images, on an address of its own. */
export class ImagePeer {
  private readonly docker = new FakeDocker("/nowhere");
  readonly images: FakeImages = this.docker.images;
  readonly offer = new ImageOffer(this.images);
  readonly told: string[] = [];
  readonly pulls: string[] = [];
  /** Replaces the download from the registry. If it rejects, the pull fails. */
  pull: (onProgress: (at: string) => void) => Promise<void> = async () => undefined;
  /** How long to wait for other peers. Can be changed at any time. @default - as in a real cluster */
  readonly limits: { beginMs?: number; stallTimeoutMs?: number } = {};
  copies!: ImageCopies;
  close!: () => Promise<void>;

  constructor(
    readonly name: string,
    private readonly spec: ClusterSpec,
  ) {
    const pulled = this.images.pull;
    this.images.pull = async (reference, auth, signal, onProgress) => {
      this.pulls.push(reference);
      await this.pull(onProgress);
      await pulled(reference, auth, signal, onProgress);
    };
  }

  async up(ca: CertifiedKey, address: string): Promise<void> {
    const { certPem: cert, keyPem: key } = await sharedPeerCert(ca, { name: this.name, address, days: 1 });
    const tls = { ca: ca.certPem, cert, key };
    const identity = { ...identityOf("/data", this.name), address };
    const { images: archives, offer, limits } = this;
    this.copies = new ImageCopies(Object.assign(limits, { archives, offer, identity, tls }));
    const port = this.spec.ports.daemon;
    this.close = await listen({ ...quietApp(), routes: imageRoutes(offer), tls, addresses: [address], port });
  }

  /** Context for the steps of this peer. */
  context(signal = new AbortController().signal): PullContext {
    return {
      spec: this.spec,
      signal,
      adapters: { docker: this.docker, imageCopies: this.copies },
    };
  }
}

/** Three daemons that speak TLS with each other on the loopback network. */
export async function imagePeers(
  dir: string,
): Promise<{ spec: ClusterSpec; peers: ImagePeer[]; caPem: string }> {
  const made = specOf(dir);
  const spec = {
    ...made,
    ports: { ...made.ports, daemon: await freePort() },
    peers: made.peers.map((peer, i) => ({ ...peer, address: `127.0.0.2${i + 1}` })),
  };
  const ca = await sharedCa("test");
  const peers = spec.peers.map(({ name }) => new ImagePeer(name, spec));
  await Promise.all(peers.map((peer, i) => peer.up(ca, spec.peers[i]!.address)));
  return { spec, peers, caPem: ca.certPem };
}
