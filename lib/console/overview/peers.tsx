import type { VNode } from "preact";
import type { ComponentStatus, PeerStatus } from "../../api/wire";
import { bytesText } from "../../plan/text";
import { logsHref } from "../logs";
import { Badge, MARKS, Table, type Tone, TONES } from "../parts";

/** With more, those with a problem come first. */
const FEW = 8;

export function toneOf(peer: PeerStatus): Tone {
  const {
    reachable,
    components,
    service,
    disks = [],
    drives,
    error,
    pressure,
    probeError,
    firewallError,
  } = peer;
  if (!reachable) return "bad";
  const isFine =
    components.every(({ health }) => health === "healthy") &&
    disks.every(({ state }) => state === "ok") &&
    (!service || (service.reads.ok && service.writes.ok)) &&
    !(drives ?? error ?? pressure ?? probeError ?? firewallError);
  return isFine ? "good" : "warn";
}

export function Peers({
  peers,
  outOfService,
}: {
  peers: readonly PeerStatus[];
  outOfService?: string;
}): VNode {
  const names = [...new Set(peers.flatMap(({ components }) => components.map(({ name }) => name)))];
  const rank = (peer: PeerStatus): number =>
    peers.length > FEW
      ? ["bad", "warn", "good"].indexOf(peer.name === outOfService ? "bad" : toneOf(peer))
      : 0;
  return (
    <div class="matrix">
      <Table head={["Peer", ...names, "Memory", "Disk"]}>
        {peers
          .toSorted((a, b) => rank(a) - rank(b))
          .map((peer) => row(peer, names, peer.name === outOfService))}
      </Table>
    </div>
  );
}

function row(
  { name, address, reachable, error, components, memory, disks = [] }: PeerStatus,
  names: string[],
  isOut: boolean,
): VNode {
  const [disk] = disks.toSorted((a, b) => a.freeBytes / a.totalBytes - b.freeBytes / b.totalBytes);
  return (
    <tr key={name}>
      <th scope="row" title={address}>
        <a href={logsHref(name, "daemon")}>{name}</a>
        {isOut && (
          <div>
            <Badge text="out of service" tone="bad" />
          </div>
        )}
      </th>
      {error === undefined ? (
        <>
          {names.map((wanted) => (
            <td>{components.filter((c) => c.name === wanted).map((c) => cell(name, c))}</td>
          ))}
          <td>{memory && usage("Memory", memory.availableBytes, memory.totalBytes)}</td>
          <td>{disk && usage(disk.path, disk.freeBytes, disk.totalBytes)}</td>
        </>
      ) : (
        <td colSpan={names.length + 2} class="reason">
          <Badge text={reachable ? "error" : "unreachable"} tone="bad" /> {error}
        </td>
      )}
    </tr>
  );
}

function cell(peer: string, { name, health, detail }: ComponentStatus): VNode {
  const tone = health === "stopped" ? "bad" : (TONES[health] ?? "idle");
  const label = `${name} on ${peer} is ${health}${detail ? `: ${detail}` : ""}`;
  return (
    <a class={`mark ${tone}`} href={logsHref(peer, name)} title={label} aria-label={label}>
      {MARKS[tone]}
    </a>
  );
}

function usage(what: string, freeBytes: number, totalBytes: number): VNode {
  const percent = Math.round(100 - (100 * freeBytes) / totalBytes);
  return (
    <span class="nowrap" title={`${what}: ${bytesText(freeBytes)} of ${bytesText(totalBytes)} free`}>
      <meter max={100} low={80} high={90} optimum={0} value={percent} aria-label={what} /> {percent} %
    </span>
  );
}
