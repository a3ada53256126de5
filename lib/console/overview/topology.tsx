import type { VNode } from "preact";
import type { PeerStatus, StatusReply } from "../../api/wire";
import { linkText } from "../../plan/text";
import { MARKS } from "../parts";
import { toneOf } from "./peers";

/** With more peers, good links and the names of healthy peers would hide the rest. */
const FEW = 8;
const RADIUS = 100;

/** The peers on a circle. */
export function Topology({ status }: { status: StatusReply }): VNode {
  const { peers, brokenLinks = [], outOfService, leader, virtualIp } = status;
  const isFew = peers.length <= FEW;
  const at = (name: string): { x: number; y: number } => {
    const angle = (2 * Math.PI * peers.findIndex((peer) => peer.name === name)) / peers.length;
    return { x: RADIUS * Math.sin(angle), y: -RADIUS * Math.cos(angle) };
  };
  const link = (a: PeerStatus, b: PeerStatus): VNode | undefined => {
    const broken = brokenLinks.find(({ from, to }) =>
      [a, b].every(({ name }) => name === from || name === to),
    );
    if (!broken && !isFew) return undefined;
    const [from, to] = [at(a.name), at(b.name)];
    // Between neighbours on a full circle, a straight line would be hidden. So it bends towards the centre.
    const bend = isFew ? 1 : 0;
    const via = { x: (bend * (from.x + to.x)) / 2, y: (bend * (from.y + to.y)) / 2 };
    return (
      <g class={`link ${broken ? "bad" : a.reachable && b.reachable ? "good" : "idle"}`}>
        <path d={`M${from.x} ${from.y} Q${via.x} ${via.y} ${to.x} ${to.y}`} />
        {broken && (
          <text x={(from.x + to.x) / 4 + via.x / 2} y={(from.y + to.y) / 4 + via.y / 2}>
            {broken.lossPercent < 100 ? `${broken.lossPercent} % loss` : "down"}
          </text>
        )}
      </g>
    );
  };
  const node = (peer: PeerStatus): VNode => {
    const { name } = peer;
    const isOut = outOfService?.peer === name;
    const tone = isOut ? "bad" : toneOf(peer);
    const isLinkEnd = brokenLinks.some(({ from, to }) => name === from || name === to);
    const roles = [
      leader?.peer === name && "leader",
      virtualIp?.peer === name && "virtual IP",
      isOut && "out of service",
    ];
    const { x, y } = at(name);
    const label = isFew ? { x, y: y + (y < 0 ? -44 : 33) } : { x: 1.43 * x, y: 1.24 * y };
    return (
      <g class={`node ${tone}`}>
        <title>{`${name} (${peer.address})`}</title>
        <circle cx={x} cy={y} r={isFew ? 20 : Math.min(12, 270 / peers.length)} />
        <text x={x} y={y} class="symbol">
          {(isFew || peers.length < 40) && MARKS[tone]}
        </text>
        <text {...label}>{(isFew || tone !== "good" || isLinkEnd) && name}</text>
        <text x={label.x} y={label.y + 14} class="roles">
          {isFew && roles.filter(Boolean).join(", ")}
        </text>
      </g>
    );
  };
  const description = brokenLinks.map(linkText).join("; ") || "No link between reachable peers is broken";
  return (
    <>
      <svg
        class="topology"
        viewBox={`-165 -158 330 ${peers.length === 3 ? 270 : 316}`}
        role="img"
        aria-label={description}
      >
        {peers.flatMap((a, i) => peers.slice(0, i).map((b) => link(a, b)))}
        {peers.map(node)}
      </svg>
      {!isFew && <p class="muted">{peers.length} peers. Only broken links are drawn.</p>}
    </>
  );
}
