import { render, type VNode } from "preact";
import { useEffect } from "preact/hooks";
import type { ConsoleSession } from "../api/observability";
import type { StatusReply } from "../api/wire";
import { logOut, storedSession } from "./api";
import { Backups } from "./backups";
import { Events } from "./events";
import { type Resource, useIsStale, useResource, useWindow } from "./hooks";
import { JobPage, Jobs } from "./jobs";
import { Login } from "./login";
import { Logs } from "./logs";
import { Overview } from "./overview/overview";
import { Badge, Live } from "./parts";
import { Runbook } from "./runbook";
import "./style.css";

const STATUS_MS = 2_000;
const PAGES = ["overview", "events", "jobs", "backups", "logs"];

function App(): VNode {
  const session = useWindow("storage", storedSession);
  const hash = useWindow("hashchange", () => location.hash);
  const [, page = "overview", ...args] = hash.split("/");
  if (page === "runbook") return <Runbook rule={args[0]} />;
  const code = /^#code=(.*)/.exec(hash)?.[1];
  if (!session || code !== undefined) return <Login code={code} />;
  return <Console key={session.csrfToken} {...{ session, page, args }} />;
}

interface Place {
  readonly session: ConsoleSession;
  readonly page: string;
  readonly args: readonly string[];
}

function Console(place: Place): VNode {
  const { session, page } = place;
  const status = useResource<StatusReply>("/status", STATUS_MS);
  const { cluster, health = "unknown" } = status.data ?? {};
  const shown = useIsStale(status) ? "unknown" : health;
  useEffect(() => void (document.title = `${shown} · ${cluster?.name ?? "Milvus"}`), [shown, cluster?.name]);
  return (
    <>
      <header>
        <strong class="name">{cluster?.name ?? "Milvus"}</strong>
        <Badge text={shown} />
        <nav aria-label="Pages">
          {PAGES.map((name) => (
            <a href={`#/${name}`} aria-current={name === page ? "page" : undefined}>
              {name[0]!.toUpperCase() + name.slice(1)}
            </a>
          ))}
        </nav>
        <span class="muted">
          {cluster && `Milvus ${cluster.version} · `}served by {session.peer}
          {session.role === "read" && " · read-only"}
        </span>
        {/* The session is forgotten here even if the daemon is unreachable. */}
        <button onClick={() => void logOut().catch(() => undefined)}>Log out</button>
      </header>
      <main class="stack">{content(place, status)}</main>
    </>
  );
}

function content({ session, page, args }: Place, status: Resource<StatusReply>): VNode {
  const mayOperate = session.role === "operate";
  if (page === "events") return <Events />;
  if (page === "backups") return <Backups mayOperate={mayOperate} />;
  if (page === "jobs")
    return args[0] ? (
      <JobPage key={args[0]} id={args[0]} mayOperate={mayOperate} />
    ) : (
      <Jobs mayOperate={mayOperate} />
    );
  const [peer = session.peer, component = "daemon"] = args;
  if (page === "logs") return <Logs peers={status.data?.peers ?? []} {...{ peer, component }} />;
  return <Live of={status}>{(data) => <Overview status={data} self={session.peer} />}</Live>;
}

render(<App />, document.body);
