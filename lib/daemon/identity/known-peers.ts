import { createHash, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { peerNameIn } from "../../api/peer-certificate";
import type { PeerIdentity } from "../../cluster/identity";
import type { ClusterSpec } from "../../cluster/spec";
import type { DaemonState } from "../state";
import { Cached } from "../../util/cached";
import { Conflict } from "../../util/errors";
import type { PeerRecord, Records, Snapshot } from "../store/records";

export interface KnownPeersOptions {
  /** Certificate of this peer (PEM). */
  readonly own: () => string;
  readonly state: () => Pick<DaemonState, "state" | "spec">;
  /** Undefined outside of any cluster. */
  readonly records: () => Pick<Records, "cached" | "read"> | undefined;
}

/** Knows which certificates belong to the cluster's peers. The daemons refuse those of VMs that were removed or replaced. */
export class KnownPeers {
  private readonly latest = new Cached(async () => this.options.records()?.read());

  constructor(private readonly options: KnownPeersOptions) {}

  /** Asks etcd before it refuses anybody, because this daemon's cache may be behind. */
  async isMember(certificate: X509Certificate): Promise<boolean> {
    if (this.isKnown(certificate, this.options.records()?.cached)) return true;
    const latest = await this.latest.get().catch(() => undefined);
    return latest !== undefined && this.isKnown(certificate, latest);
  }

  private isKnown(certificate: X509Certificate, found: Snapshot | undefined): boolean {
    const key = keySha256(certificate);
    if (key === keySha256(new X509Certificate(this.options.own()))) return true;
    const { state, spec } = this.options.state();
    // A VM that is about to join, or has just left, doesn't know the peers.
    if (state !== "member" && state !== "forming") return true;
    const name = peerNameIn(certificate);
    const specs = [found?.spec?.value.spec ?? spec, found?.change?.value.spec];
    const isAt = (address: string): boolean => isFor(certificate, address);
    return hasPlaceIn(specs, { name, key, isAt }, found?.peers.get(name!)?.value);
  }
}

/** The VM that a certificate belongs to. */
interface Holder {
  readonly name: string | undefined;
  /** See keySha256. */
  readonly key: string;
  readonly isAt: (address: string) => boolean;
}

/** Whether a VM is a peer in one of the specs. Not if another VM has `announced` itself with the same name and address. */
export function hasPlaceIn(
  specs: readonly (ClusterSpec | undefined)[],
  { name, key, isAt }: Holder,
  announced: PeerRecord | undefined,
): boolean {
  const places = specs.flatMap((spec) => spec?.peers.filter((peer) => peer.name === name) ?? []);
  const { keySha256: known, address: at } = announced ?? {};
  return places.some(
    ({ address }) => isAt(address) && (known === undefined || known === key || at !== address),
  );
}

/** SHA-256 (hex) of a certificate's public key: it stays the same when the certificate is renewed. */
export function keySha256({ publicKey }: X509Certificate): string {
  return createHash("sha256")
    .update(publicKey.export({ type: "spki", format: "der" }))
    .digest("hex");
}

function isFor(certificate: X509Certificate, address: string): boolean {
  const found = isIP(address) === 0 ? certificate.checkHost(address) : certificate.checkIP(address);
  return found !== undefined;
}

/** Whether a spec has a peer with this name and address. */
export function hasPlace({ peers }: Pick<ClusterSpec, "peers">, { name, address }: PeerIdentity): boolean {
  return peers.some((peer) => peer.name === name && peer.address === address);
}

/** Throws Conflict unless a spec has this peer, with the name and address that are in its certificate. */
export function refuseOtherPlace(spec: ClusterSpec, identity: PeerIdentity): void {
  const { dataRoot } = spec;
  if (!hasPlace(spec, identity)) {
    throw new Conflict(
      `the spec has no peer "${identity.name}" at ${identity.address}: this daemon was prepared under that name and address`,
    );
  }
  if (dataRoot !== identity.dataRoot)
    throw new Conflict(`the spec keeps data in ${dataRoot}, this daemon in ${identity.dataRoot}`);
}
