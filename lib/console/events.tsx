import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { EventsReply, Job, JobPage } from "../api/wire";
import { useResource } from "./hooks";
import { Badge, Card, Filter, Live, matches, Problem, Table, type Tone, TONES, utc } from "./parts";

const INTERVAL_MS = 5_000;
const MAX_ROWS = 500;

interface Entry {
  readonly at: string;
  readonly kind: string;
  readonly tone: Tone;
  readonly peer: string;
  readonly text: string;
  readonly href?: string;
}

export function Events(): VNode {
  const events = useResource<EventsReply>("/events", INTERVAL_MS);
  const jobs = useResource<JobPage>("/jobs?limit=100", INTERVAL_MS);
  const [filter, setFilter] = useState("");
  const rows = (reply: EventsReply): Entry[] =>
    timeline(reply, jobs.data?.jobs ?? []).filter((e) =>
      matches(`${utc(e.at)} ${e.kind} ${e.peer} ${e.text}`, filter),
    );
  return (
    <Card title="Events">
      <div class="toolbar">
        <Filter value={filter} onInput={setFilter} />
      </div>
      {jobs.error && <Problem>Jobs may be missing: {jobs.error}</Problem>}
      <Live of={events}>
        {(reply) => (
          <>
            {reply.missing.map(({ peer, reason }) => (
              <p class="notice warn">
                The events of {peer} are missing: {reason}
              </p>
            ))}
            <Timeline entries={rows(reply)} />
          </>
        )}
      </Live>
    </Card>
  );
}

function Timeline({ entries }: { entries: readonly Entry[] }): VNode {
  if (entries.length === 0) return <p class="muted">No events.</p>;
  return (
    <>
      <Table head={["Time (UTC)", "Kind", "Reported by", "Event"]}>
        {entries.slice(0, MAX_ROWS).map(({ at, kind, tone, peer, text, href }) => (
          <tr>
            <td class="nowrap">{utc(at)}</td>
            <td>
              <Badge text={kind} tone={tone} />
            </td>
            <td class="nowrap">{peer}</td>
            <td class="wide">{href ? <a href={href}>{text}</a> : text}</td>
          </tr>
        ))}
      </Table>
      {entries.length > MAX_ROWS && <p class="muted">Filter, for example by date, to see older events.</p>}
    </>
  );
}

/** Newest first. */
function timeline({ events, alerts = [] }: EventsReply, jobs: readonly Job[]): Entry[] {
  return [
    ...events.map(({ at, peer, action, target, reason }): Entry => {
      return { at, peer, kind: "action", tone: "idle", text: `${action} ${target}: ${reason}` };
    }),
    ...alerts.map(({ at, peer, severity, summary: text, resolves }): Entry => {
      return {
        at,
        peer,
        text,
        kind: resolves ? "resolved" : "alert",
        tone: resolves ? "good" : (TONES[severity] ?? "idle"),
      };
    }),
    ...jobs.flatMap(jobEntries),
  ].sort((a, b) => b.at.localeCompare(a.at));
}

function jobEntries({ id, type, state, owner, createdAt, endedAt, error }: Job): Entry[] {
  const job = { kind: "job", peer: owner?.peer ?? "", href: `#/jobs/${id}` };
  const submitted: Entry = { ...job, at: createdAt, tone: "idle", text: `${type} submitted` };
  const text = `${type} ${state}${error ? `: ${error}` : ""}`;
  return endedAt ? [{ ...job, at: endedAt, tone: TONES[state] ?? "idle", text }, submitted] : [submitted];
}
