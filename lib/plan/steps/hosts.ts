import { namesOf } from "../../cluster/host";
import type { ClusterSpec } from "../../cluster/spec";
import { COMPOSE_FILE, peerImages } from "../../render";
import { NGINX_CONF } from "../../render/nginx";
import { driftText, endingCertificates } from "../drift";
import { recreateImpact, worst } from "../impact";
import { isLost, repairedServices } from "../lost";
import { presentPeers } from "../queue";
import { stepOf, UNNOTICED, type ChangeStep } from "../step";
import { fewOf, peersText } from "../text";
import type { Transition } from "../transition";
import { startsOf, staying } from "../turnover";

/** Comes first, on all peers at once: later steps need a healthy cluster. */
export function repairStep({ from, to, drift }: Transition): ChangeStep | undefined {
  const there = namesOf(staying(from, to));
  const lost = drift.filter((d) => isLost(d) && there.includes(d.peer));
  const peers = there.filter((name) => lost.some(({ peer }) => peer === name));
  if (peers.length === 0) return undefined;
  const names = lost.map(({ kind, name }) => (kind === "container" ? `the container of ${name}` : name));
  const services = new Set(peers.flatMap((peer) => repairedServices(from, peer, lost)));
  return stepOf({
    kind: "repair",
    title: `restore what is missing on ${peersText(peers, to)}: ${fewOf([...new Set(names)])}`,
    why: lost.map(driftText),
    peers,
    impact: worst([...services].map((service) => recreateImpact(from, service))),
  });
}

/** Nobody notices: all programs except Milvus read their certificates again, and Milvus' roles are recreated later. */
export function renewStep({ to, drift }: Transition): ChangeStep | undefined {
  const names = namesOf(to.peers);
  const ending = endingCertificates(drift).filter(({ peer }) => names.includes(peer));
  if (ending.length === 0) return undefined;
  const peers = names.filter((name) => ending.some(({ peer }) => peer === name));
  return stepOf({
    name: "renew certificates",
    kind: "renew",
    title: `renew the certificates of ${peersText(peers, to)} (${ending[0]!.found}${peers.length > 1 ? " and later" : ""})`,
    why: ending.map(({ peer, found }) => `${peer}: ${found}`),
    peers,
  });
}

/** All images are there before anything stops. */
export function pullStep(t: Transition): ChangeStep | undefined {
  const { to } = t;
  const present = presentPeers(t);
  const missing = to.peers.flatMap((peer) => {
    const there = t.peers.joined.includes(peer)
      ? []
      : startsOf(t).flatMap((spec) => imagesOn(spec, peer.name));
    const images = peerImages(to, peer).filter((image) => !there.includes(image));
    return present.includes(peer.name) && images.length > 0 ? [{ name: peer.name, images }] : [];
  });
  if (missing.length === 0) return undefined;
  const peers = namesOf(missing);
  const images = [...new Set(missing.flatMap((peer) => peer.images))];
  const title = `pull ${images.join(" and ")} on ${peersText(peers, to)}, before anything stops`;
  return stepOf({ kind: "pull", title, peers });
}

function imagesOn(spec: ClusterSpec, name: string): string[] {
  const peer = spec.peers.find((p) => p.name === name);
  return peer ? peerImages(spec, peer) : [];
}

/** Writes files where no container is recreated: a peer whose container is recreated gets its files just before. */
export function writeStep(
  { to, files }: Transition,
  recreates: readonly ChangeStep[],
): ChangeStep | undefined {
  // By then nginx has read its new file, and no peer joins or leaves in such a change.
  if (recreates.some(({ kind }) => kind === "movePulsar" || kind === "movePorts")) return undefined;
  const written = new Set(recreates.flatMap((step) => step.peers));
  const nginxReads = (peer: string): boolean => files.get(peer)?.includes(NGINX_CONF) ?? false;
  const peers = namesOf(to.peers).filter(
    (name) => files.has(name) && (!written.has(name) || nginxReads(name)),
  );
  if (peers.length === 0) return undefined;
  const names = new Set(peers.flatMap((peer) => files.get(peer)!));
  names.delete(COMPOSE_FILE);
  const what = names.size === 0 ? COMPOSE_FILE : [...names].join(" and ");
  const reload = peers.some(nginxReads);
  return stepOf({
    kind: "write",
    title: `write ${what} on ${peersText(peers, to)}${reload ? ", and reload nginx" : ""}`,
    peers,
    reload,
    impact: reload ? { ...UNNOTICED, detail: "existing connections stay open" } : UNNOTICED,
  });
}
