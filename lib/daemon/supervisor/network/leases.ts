import type { Store } from "../../../etcd/interface";
import { MILVUS_SESSIONS, endpointOf, type Sessions, sessionsAt } from "../../../milvus/sessions";
import { OWN_KEYS } from "../../store/keys";

/** Ends the sessions of Milvus' roles at an address, so that others take over at once. Returns how many there were. */
export async function endSessions(
  store: Pick<Store, "range" | "revokeLease" | "leaseKeys">,
  address: string,
): Promise<number> {
  const leases = await leasesAt(store, address);
  await endLeases(store, leases);
  return leases.length;
}

/** Leases of the sessions of Milvus' roles at an address; with `ports`, only of roles that listen on one of them; with `known`, only of those among them. */
export async function leasesAt(
  store: Pick<Store, "range">,
  address: string,
  ports?: readonly number[],
  known?: Sessions,
): Promise<string[]> {
  const { entries } = await store.range(MILVUS_SESSIONS);
  const sessions = Object.fromEntries(entries.map(({ key, value }) => [key, value]));
  const there = new Set(sessionsAt(sessions, address));
  const isWanted = (session: string): boolean => ports === undefined || ports.includes(portOf(session));
  const leases = entries.flatMap(({ key, value, lease }) =>
    lease && there.has(key) && isWanted(value) && (known ?? sessions)[key] === value ? [lease] : [],
  );
  return [...new Set(leases)];
}

/**
 * Ends sessions together with their leases: a role that still runs wouldn't notice if only its key were removed. A lease that also holds a
 * key of the daemons is left alone, because Milvus could put its session under any lease.
 */
export async function endLeases(
  store: Pick<Store, "revokeLease" | "leaseKeys">,
  leases: readonly string[],
): Promise<void> {
  const end = async (lease: string): Promise<void> => {
    const isOurs = (await store.leaseKeys(lease)).some((key) => key.startsWith(OWN_KEYS));
    if (!isOurs) await store.revokeLease(lease);
  };
  await Promise.all(leases.map(end));
}

function portOf(session: string): number {
  const place = endpointOf(session);
  return Number(place.slice(place.lastIndexOf(":") + 1));
}

/** Ends the lease under which a peer holds a key, so that others needn't wait until it expires. */
export async function endLease(
  store: Pick<Store, "range" | "revokeLease" | "leaseKeys">,
  key: string,
  holder: string,
): Promise<void> {
  const { entries } = await store.range(key);
  const held = entries.find((entry) => entry.key === key && entry.value === holder);
  if (!held?.lease) return;
  // Anybody else who can write this key could put it under a lease that holds more.
  const keys = await store.leaseKeys(held.lease);
  if (keys.every((other) => other === key)) await store.revokeLease(held.lease);
}
