import { X509Certificate } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Store } from "../../etcd/interface";
import { CERT_DAYS } from "../../pki/names";
import { isSamePeer } from "../../plan/turnover";
import { writeAtomic } from "../../util/files";
import { type Log, withoutRepeats } from "../../util/log";
import { messageOf } from "../../util/wait";
import { PeriodicTask, type PeriodicTaskOptions } from "../../util/periodic-task";
import type { DaemonConfig } from "../config";
import type { ClusterKeys } from "../store/keys";
import type { CertificateRecord, Records, Snapshot } from "../store/records";
import type { OwnCertificates } from "./certificates";
import { hasPlaceIn, keySha256 } from "./known-peers";

/**
 * How long records of expired certificates are kept: as long as a peer's certificate is valid. A leader's clock can't be further ahead, because
 * it would then refuse the certificates of all other peers, and lose its lead.
 */
const KEPT_MS = CERT_DAYS.peer * 86_400_000;
/** etcd takes at most 128 operations in one transaction (--max-txn-ops). */
const BATCH = 100;

export interface RevokedCertificatesOptions extends PeriodicTaskOptions {
  readonly config: Pick<DaemonConfig, "identity" | "configDir">;
  /** Distinguishes this VM from others that have had its name and address; see PeerSpec. */
  readonly instance: () => string | undefined;
  readonly certificates: Pick<OwnCertificates, "pems">;
  readonly keys: ClusterKeys;
  readonly store: Pick<Store, "commit">;
  readonly records: Pick<Records, "cached" | "commit">;
  readonly leads: () => boolean;
  readonly log: Pick<Log, "warn">;
}

/**
 * Keeps VMs that were removed or replaced out of etcd. Each daemon records its own certificates while it belongs to a peer. For the etcd on its VM, it
 * lists those that no longer belong to a peer.
 */
export class RevokedCertificates extends PeriodicTask<RevokedCertificatesOptions> {
  protected override readonly tickMs = 2_000;
  /** What the last tick compared. Parsing certificates again each time would take much of an idle daemon's CPU time. */
  private compared: readonly unknown[] = [];
  /** The same for the revocation list. */
  private listed: string | undefined;
  private readonly warn = withoutRepeats((problem) =>
    this.options.log.warn(`etcd's revocation list can't be kept up to date: ${problem}`),
  );

  async tick(): Promise<void> {
    const { config, records, leads } = this.options;
    const { cached } = records;
    try {
      await this.keepList(join(config.configDir, "tls", "revoked.crl"), cached && revokedSerials(cached));
      if (cached?.spec) await this.recordOwn(cached);
      if (cached && leads()) await this.forgetExpired(cached);
      this.warn();
    } catch (error) {
      this.warn(messageOf(error));
    }
  }

  private async keepList(path: string, serials: readonly string[] | undefined): Promise<void> {
    const state = async (): Promise<string> => {
      const { ino, size, mtimeMs } = (await stat(path).catch(() => undefined)) ?? {};
      return JSON.stringify([ino, size, mtimeMs, serials]);
    };
    if (this.listed === (await state())) return;
    await keepRevocationList(path, serials);
    this.listed = await state();
  }

  private async recordOwn(known: Snapshot): Promise<void> {
    const { serialOf } = await import("../../pki/index.js");
    const { config, instance, keys, store } = this.options;
    const { peer, milvus } = await this.options.certificates.pems();
    const found = [known, peer, milvus];
    if (found.every((part, i) => part === this.compared[i])) return;
    const own = new X509Certificate(peer);
    for (const certificate of milvus === undefined ? [own] : [own, new X509Certificate(milvus)]) {
      const serial = serialOf(certificate);
      const record: CertificateRecord = {
        peer: config.identity.name,
        address: config.identity.address,
        instance: instance(),
        keySha256: keySha256(own),
        end: new Date(certificate.validTo).toISOString(),
      };
      // The others would revoke a certificate for a new key until this peer has announced that key.
      if (!isPeers(record, known)) continue;
      const value = JSON.stringify(record);
      if (isDeepStrictEqual(known.certificates.get(serial)?.value, JSON.parse(value))) continue;
      await store.commit([{ key: keys.certificate(serial), value }]);
    }
    this.compared = found;
  }

  private async forgetExpired({ certificates }: Snapshot): Promise<void> {
    const expired = [...certificates].filter(([, { value }]) => Date.parse(value.end) + KEPT_MS < Date.now());
    if (expired.length === 0) return;
    const { keys, records } = this.options;
    const changes = expired.map(([serial]) => ({ key: keys.certificate(serial), value: undefined }));
    await records.commit(changes.slice(0, BATCH));
  }
}

/** Serial numbers of certificates that no longer belong to a peer. Undefined while it isn't known who the peers are. */
export function revokedSerials(known: Snapshot): string[] | undefined {
  if (!known.spec || known.hasNewerChange) return undefined;
  return [...known.certificates].filter(([, { value }]) => !isPeers(value, known)).map(([serial]) => serial);
}

/** Whether a certificate belongs to a peer. While a change lasts, those who join and those who leave are peers. */
function isPeers(
  { peer: name, address, instance, keySha256: key }: CertificateRecord,
  { spec, change, peers }: Snapshot,
): boolean {
  const specs = [spec?.value.spec, change?.value.spec];
  const announced = peers.get(name)?.value;
  if (hasPlaceIn(specs, { name, key, isAt: (at) => at === address }, announced)) return true;
  // A VM that is to replace this one announces itself first. The change may still be undone.
  const place = { name, address, instance };
  return (
    announced?.instance !== instance &&
    specs.some((wanted) => wanted?.peers.some((peer) => isSamePeer(peer, place)))
  );
}

/**
 * Writes etcd's revocation list with these serial numbers, or leaves it as it is if they are undefined. In any case it replaces a list that is missing
 * or damaged, because etcd would refuse everybody.
 */
export async function keepRevocationList(path: string, serials?: readonly string[]): Promise<void> {
  const { revocationList, revokedIn } = await import("../../pki/index.js");
  const found = await readFile(path).then(revokedIn, () => undefined);
  if (found && (!serials || isDeepStrictEqual(new Set(found), new Set(serials)))) return;
  await writeAtomic(path, await revocationList(serials ?? []), 0o644);
}
