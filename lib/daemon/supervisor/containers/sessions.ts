import { roleOf } from "../../../cluster/roles";
import type { ClusterSpec } from "../../../cluster/spec";
import type { Component } from "../../../docker/interface";
import { lostSessions, type Sessions } from "../../../milvus/sessions";

/** A coordinator or proxy without its sessions in etcd is unhealthy, whatever its health check says. */
export function withSessions(found: Component, sessions: Sessions, spec: ClusterSpec, at: string): Component {
  const role = roleOf(spec, found.service);
  const lost = role && found.health === "healthy" ? lostSessions(role, sessions, at) : [];
  if (lost.length === 0) return found;
  const detail = `no session in etcd: ${lost.join(", ")}`;
  return { ...found, health: "unhealthy", sessionLost: true, detail };
}
