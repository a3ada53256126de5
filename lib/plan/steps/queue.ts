import { namesOf } from "../../cluster/host";
import { pulsarHost } from "../../cluster/queue";
import { rolesIn } from "../../cluster/roles";
import { withoutData } from "../lost";
import { changesLog, lostPulsarHost, lostWord, movesPulsar, presentPeers, pulsarSources } from "../queue";
import { stepOf, type ChangeStep } from "../step";
import type { Transition } from "../transition";
import { staying } from "../turnover";

/**
 * Starts Pulsar elsewhere, before peers join or leave: each of those steps ends with a test of reads and writes. All of Milvus' roles
 * restart at once, so that none of them meets a Pulsar that doesn't know its topics.
 */
export function beginPulsarStep(t: Transition): ChangeStep | undefined {
  const [lost, target] = [lostPulsarHost(t), pulsarHost(t.to)];
  if (lost === undefined || target === undefined) return undefined;
  const present = presentPeers(t);
  return stepOf({
    name: "begin pulsar",
    kind: "beginPulsar",
    title:
      `start Pulsar empty on ${target}, in place of the lost ${lost.name} (${lost.address}): stop Milvus' roles, ` +
      "set their positions to its beginning, start it there, and start them again",
    why: [`queue.pulsarSingleton.host: ${lost.name} → ${target}`, lostWord(lost.name)],
    peers: namesOf(staying(t.from, t.to)).filter((name) => present.includes(name)),
    services: namesOf(rolesIn(t.to)),
    impact: {
      reads: "stop",
      writes: "stop",
      detail: "all Milvus roles restart, about 60 to 120 s, and load their collections again",
    },
    irreversible: `acknowledged writes that were only in Pulsar on ${lost.name}`,
  });
}

/** Only Pulsar's host has its data. If that is gone, Milvus must read from the beginning of the new, empty one. */
export function emptyPulsarStep(t: Transition): ChangeStep | undefined {
  const host = pulsarHost(t.to);
  const lost = namesOf(withoutData("pulsar", t.to, t.drift)).some((name) => name === host);
  if (!lost || movesPulsar(t)) return undefined;
  return stepOf({
    name: "empty pulsar",
    kind: "emptyPulsar",
    title: `start Pulsar empty on ${host}, because its data is gone: stop Milvus' roles, set their positions to its beginning, and start them again`,
    why: [`what Pulsar held on ${host} is gone`],
    peers: namesOf(t.to.peers),
    services: namesOf(rolesIn(t.to)),
    impact: {
      reads: "stop",
      writes: "stop",
      detail: "all Milvus roles start again, about 60 to 120 s, and load their collections again",
    },
    irreversible: "acknowledged but unflushed writes, which were only in that data",
  });
}

/**
 * Pulsar's data is copied, so Milvus' positions in it stay valid, and messages that are only there are not lost. Milvus reaches Pulsar at
 * the same loopback address as before, so none of its roles restarts.
 */
export function movePulsarStep(t: Transition): ChangeStep | undefined {
  const [sources, target] = [pulsarSources(t), pulsarHost(t.to)];
  if (sources.length === 0 || target === undefined || lostPulsarHost(t) !== undefined) return undefined;
  return stepOf({
    name: "move pulsar",
    kind: "movePulsar",
    title:
      `move Pulsar from ${sources.join(" or ")} to ${target}: stop it, copy its data, start it there, ` +
      "and point nginx to it on every peer",
    why: sources.map((source) => `queue.pulsarSingleton.host: ${source} → ${target}`),
    peers: namesOf(t.to.peers),
    service: "pulsar",
    impact: {
      reads: "stall",
      writes: "stop",
      detail:
        "no write is accepted, and reads that are not eventually consistent wait, while its data is copied and until it is back, " +
        "about 30 to 120 s more than the copy takes; no acknowledged write is lost",
    },
  });
}

export function changeLogStep({ from, to }: Transition): ChangeStep | undefined {
  if (!changesLog({ from, to })) return undefined;
  const old = from.queue.kind === "externalKafka" ? "Kafka" : "Pulsar";
  return stepOf({
    kind: "changeLog",
    title: `have Milvus write to its own log, Woodpecker, instead of ${old}`,
    why: [`queue: ${from.queue.kind} → woodpecker`],
    peers: namesOf(to.peers),
    impact: {
      reads: "stop",
      writes: "stop",
      detail:
        "writes are down until every channel has flushed and switched, 10 s or more; " +
        "collections with several replicas can't be read until the next step has ended",
    },
    irreversible: `the use of ${old}: what is written from then on is in the new log alone`,
  });
}
