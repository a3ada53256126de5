import { etcdPeers, etcdQuorum, hasEtcd } from "../etcd";
import { failover as schema } from "../schema/queue";
import type { ClusterSpec, Problem, PulsarSingletonQueue } from "../spec";
import { didYouMean } from "../suggest";
import { error, fieldErrors, warning } from "./problem";

const PATH = "queue.pulsarSingleton.failover";

/** What the automatic failover of Pulsar needs, and a warning of what it may lose. */
export function checkFailover({ host, failover }: PulsarSingletonQueue, spec: ClusterSpec): Problem[] {
  if (failover === undefined) return [];
  const problems = [
    ...otherHost(host, failover.host, spec),
    ...fieldErrors(schema, failover, PATH),
    ...survivors(host, spec),
    ...(spec.dataDirs.pulsar === undefined
      ? []
      : [error(PATH, "dataDirs.pulsar is only prepared on Pulsar's host; remove one of the two")]),
  ];
  return problems.length > 0 ? problems : [cost(host, failover)];
}

function otherHost(host: string, next: string, { peers }: ClusterSpec): Problem[] {
  const names = peers.map(({ name }) => name);
  const at = `${PATH}.host`;
  if (next === host) return [error(at, `"${host}" is Pulsar's own host; choose another peer`)];
  return names.includes(next)
    ? []
    : [error(at, `"${next}" is not a peer of this cluster${didYouMean(next, names)}`)];
}

/** etcd decides about the failover, so it needs a majority without the host. */
function survivors(host: string, spec: ClusterSpec): Problem[] {
  const members = etcdPeers(spec).length;
  const left = members - Number(hasEtcd(spec, { name: host }));
  if (left >= etcdQuorum(spec)) return [];
  const message = `without ${host}, ${left} of ${members} etcd members are left, which is not a majority; use at least three peers`;
  return [error(PATH, message)];
}

function cost(
  host: string,
  { host: next, afterSeconds }: NonNullable<PulsarSingletonQueue["failover"]>,
): Problem {
  return warning(
    PATH,
    `if ${host} is gone for ${afterSeconds} s, an empty Pulsar starts on ${next} automatically: writes that were acknowledged but not yet flushed ` +
      "to the object store are lost",
  );
}
