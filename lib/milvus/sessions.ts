import type { ProcessSpec } from "../cluster/families";
import { withoutPort } from "../cluster/host";

/** Prefix of the sessions that Milvus' roles have in etcd. It begins with `etcd.rootPath`, by default by-dev. */
export const MILVUS_SESSIONS = "by-dev/meta/session/";

/** What `store.list(MILVUS_SESSIONS)` returns. */
export type Sessions = Readonly<Record<string, string>>;

const COORDINATORS = ["rootcoord", "datacoord", "querycoord", "mixcoord"];
/** End of a session's key, except an active coordinator's. The prefix also holds a counter and a version. */
const NUMBER = /-\d+$/;

/** Coordinators that are active at an address. */
export function activeCoordinators(sessions: Sessions, address: string): string[] {
  const active = COORDINATORS.filter((name) => isAt(sessions[`${MILVUS_SESSIONS}${name}`], address));
  // Since 2.6.8 an active mixcoord also holds the keys of the three that it replaces, so that no older coordinator starts beside it.
  return active.includes("mixcoord") ? ["mixcoord"] : active;
}

/**
 * Sessions that a proxy, or the coordinators in a role's process, should have and don't. Seen with Milvus 2.3.5: after a partition, such a
 * process can keep running, and report itself healthy. A standby forever tries to take over with its expired lease ("requested lease not
 * found"), and a proxy neither registers again nor exits. Only a restart helps.
 */
export function lostSessions(role: ProcessSpec, sessions: Sessions, address: string): string[] {
  const hasSession = (name: string): boolean =>
    Object.entries(sessions).some(
      ([key, session]) => key.startsWith(`${MILVUS_SESSIONS}${name}-`) && isAt(session, address),
    );
  if (role.name === "proxy") return hasSession(role.name) ? [] : [role.name];
  // During an upgrade to 2.6, one mixcoord runs while the committed spec still names three coordinators.
  if (hasSession("mixcoord")) return [];
  return role.activeStandby.map((section) => section.toLowerCase()).filter((name) => !hasSession(name));
}

/** Names of Milvus' roles that run at an address. A session ends seconds after its process. */
export function rolesAt(sessions: Sessions, address: string): string[] {
  const names = sessionsAt(sessions, address).map((key) => nameOf(key).replace(NUMBER, ""));
  return [...new Set(names)];
}

/** Keys of the sessions of an address. */
export function sessionsAt(sessions: Sessions, address: string): string[] {
  return Object.keys(sessions).filter((key) => {
    const name = nameOf(key);
    return (NUMBER.test(name) || COORDINATORS.includes(name)) && isAt(sessions[key], address);
  });
}

function nameOf(key: string): string {
  return key.slice(MILVUS_SESSIONS.length);
}

function isAt(session: string | undefined, address: string): boolean {
  return session !== undefined && withoutPort(endpointOf(session)) === address;
}

/** `host:port` of a session's process; empty if the value is not a session. */
export function endpointOf(session: string): string {
  try {
    return String((JSON.parse(session) as { Address?: unknown }).Address ?? "");
  } catch {
    return "";
  }
}
