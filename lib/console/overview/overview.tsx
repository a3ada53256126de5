import type { ComponentChildren, VNode } from "preact";
import type { OpenAlert, SpecReply, StatusReply } from "../../api/wire";
import { DAEMON_ALERTS } from "../../cluster/monitoring/runbook";
import { bytesText, count } from "../../plan/text";
import { useResource } from "../hooks";
import { Advice, Ago, Badge, Card, MARKS, type Tone, TONES } from "../parts";
import { alertsOf, causesOf, verdictOf } from "./causes";
import { Latency } from "./latency";
import { Peers } from "./peers";
import { Topology } from "./topology";

const MAX_CAUSES = 6;

export function Overview({ status, self }: { status: StatusReply; self: string }): VNode {
  // An unreachable peer doesn't report its components.
  const queue = useResource<SpecReply>("/spec", 60_000).data?.spec.queue;
  const pulsarHost = queue?.kind === "pulsarSingleton" ? queue.host : undefined;
  const alerts = alertsOf(status);
  return (
    <>
      <Verdict status={status} self={self} causes={causesOf(status, pulsarHost)} />
      <Tiles status={status} pulsarHost={pulsarHost} />
      {alerts.length > 0 && <Alerts alerts={alerts} />}
      <div class="columns">
        <Card title="Links">
          <Topology status={status} />
        </Card>
        <div class="stack">
          <Card title={`Probe latency on ${self}, last hour`}>
            <Latency />
          </Card>
          <Card title="Peers">
            <Peers peers={status.peers} outOfService={status.outOfService?.peer} />
          </Card>
        </div>
      </div>
    </>
  );
}

function Verdict({
  status,
  self,
  causes,
}: {
  status: StatusReply;
  self: string;
  causes: readonly string[];
}): VNode {
  const tone = TONES[status.health] ?? "idle";
  const since = status.service?.writes.since ?? status.service?.reads.since;
  const isMinority = 2 * status.peers.filter(({ reachable }) => reachable).length <= status.peers.length;
  return (
    <section class={`verdict ${tone}`} aria-label="Health">
      <h1 aria-live="polite">
        <span aria-hidden="true">{MARKS[tone]}</span> {verdictOf(status)}
      </h1>
      {since && (
        <p>
          The last success was <Ago at={since} />.
        </p>
      )}
      {causes.length > 0 && (
        <ul>
          {causes.slice(0, MAX_CAUSES).map((cause) => (
            <li>{cause}</li>
          ))}
          {causes.length > MAX_CAUSES && <li>and {causes.length - MAX_CAUSES} more: see the peers below</li>}
        </ul>
      )}
      {isMinority && (
        <p>This is what {self} sees. If it is the one that is isolated, the other peers may be serving.</p>
      )}
    </section>
  );
}

function Tiles({ status, pulsarHost }: { status: StatusReply; pulsarHost: string | undefined }): VNode {
  const { tolerance, leader, virtualIp, capacity, peers, health } = status;
  const spare = tolerance && Math.max(0, Math.min(tolerance.etcd, tolerance.writes ?? Infinity));
  const leading = (component: string, detail: string): string =>
    peers
      .filter(({ components }) =>
        components.some((c) => c.name === component && c.detail?.startsWith(detail)),
      )
      .map(({ name }) => name)
      .join(", ") || "none";
  const hasCoordinators = peers.some(({ components }) => components.some(({ name }) => name === "coord"));
  const used = capacity && capacity.raw > 0 ? capacity.used / capacity.raw : 0;
  return (
    <div class="tiles">
      {spare !== undefined && ["ok", "degraded"].includes(health) && (
        <Tile title="Can still lose" value={count(spare, "VM")} tone={spare > 0 ? undefined : "warn"}>
          {spare === 0
            ? "the next failure can stop service"
            : pulsarHost
              ? `except ${pulsarHost}, which runs Pulsar`
              : "and keep serving"}
        </Tile>
      )}
      <Tile title="Leader" value={leader?.peer ?? "none"} tone={leader ? undefined : "bad"}>
        etcd: {leading("etcd", "leader")}
        {hasCoordinators && ` · coordinators: ${leading("coord", "active")}`}
      </Tile>
      {virtualIp && (
        <Tile
          title="Virtual IP"
          value={virtualIp.peer ?? "no holder"}
          tone={virtualIp.reachable === false ? "bad" : undefined}
        >
          {virtualIp.address.split("/")[0]}
          {virtualIp.reachable === false && " is unreachable"}
        </Tile>
      )}
      {capacity && (
        <Tile title="Object storage" value={`${Math.round(100 * used)} % used`}>
          of {bytesText(capacity.usable)} usable
        </Tile>
      )}
    </div>
  );
}

function Tile(props: { title: string; value: string; tone?: Tone; children: ComponentChildren }): VNode {
  return (
    <Card title={props.title}>
      <div class={`figure ${props.tone ?? ""}`}>{props.value}</div>
      <div class="muted">{props.children}</div>
    </Card>
  );
}

/** Alerts of one name share their advice. */
function Alerts({ alerts }: { alerts: readonly OpenAlert[] }): VNode {
  return (
    <Card title="Open alerts">
      {[...new Set(alerts.map(({ name }) => name))].map((name) => (
        <div class="alert" key={name}>
          {alerts
            .filter((alert) => alert.name === name)
            .map(({ severity, summary, since }) => (
              <div>
                <Badge text={severity} /> <strong>{summary}</strong>{" "}
                <span class="muted nowrap">
                  began <Ago at={since} />
                </span>
              </div>
            ))}
          <Advice text={DAEMON_ALERTS[name]?.advice ?? `See ${name} in docs/guides/alerts.md.`} />
        </div>
      ))}
    </Card>
  );
}
