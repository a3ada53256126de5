import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { PeerStatus } from "../api/wire";
import { type Stream, useStream } from "./hooks";
import { Card, Filter, matches } from "./parts";

export const logsHref = (peer: string, component: string): string => `#/logs/${peer}/${component}`;

export function Logs(props: { peers: readonly PeerStatus[]; peer: string; component: string }): VNode {
  const { peers, peer, component } = props;
  const [filter, setFilter] = useState("");
  const components = peers.find(({ name }) => name === peer)?.components ?? [];
  return (
    <Card title="Logs">
      <div class="toolbar">
        <Choice label="Peer" value={peer} others={peers} href={(name) => logsHref(name, component)} />
        <Choice
          label="Component"
          value={component}
          others={[{ name: "daemon" }, ...components]}
          href={(name) => logsHref(peer, name)}
        />
        <Filter value={filter} onInput={setFilter} />
      </div>
      <Follow key={logsHref(peer, component)} {...{ peer, component, filter }} />
    </Card>
  );
}

function Choice(props: {
  label: string;
  value: string;
  others: readonly { name: string }[];
  href: (name: string) => string;
}): VNode {
  const { label, value, others, href } = props;
  return (
    <label>
      {label}{" "}
      <select value={value} onChange={(event) => (location.hash = href(event.currentTarget.value))}>
        {[...new Set([...others.map(({ name }) => name), value])].map((name) => (
          <option value={name}>{name}</option>
        ))}
      </select>
    </label>
  );
}

function Follow({ peer, component, filter }: Record<"peer" | "component" | "filter", string>): VNode {
  const query = new URLSearchParams({ peer, tail: "1000", follow: "true" });
  const { lines, error } = useStream(`/logs/${encodeURIComponent(component)}?${query}`);
  return <LogView lines={lines.filter((line) => matches(line, filter))} error={error} />;
}

/** Follows new lines, unless the reader has scrolled up. */
export function LogView({ lines, error }: Stream): VNode {
  const view = useRef<HTMLPreElement>(null);
  const follows = useRef(true);
  useLayoutEffect(() => {
    if (follows.current) view.current?.scrollTo(0, view.current.scrollHeight);
  });
  const onScroll = (): void => {
    const { scrollTop, scrollHeight, clientHeight } = view.current!;
    follows.current = scrollHeight - scrollTop - clientHeight < 20;
  };
  return (
    <>
      {error && (
        <p class="notice stale-notice" role="status">
          <strong>Disconnected:</strong> {error}. Reconnecting…
        </p>
      )}
      <pre
        ref={view}
        class={error ? "log stale" : "log"}
        role="log"
        aria-live="off"
        tabIndex={0}
        onScroll={onScroll}
      >
        {lines.join("\n")}
      </pre>
    </>
  );
}
