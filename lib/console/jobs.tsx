import type { VNode } from "preact";
import type { CONSOLE_JOBS } from "../api/observability";
import type { Job, JobLogLine, JobPage as Page, JobStepReport } from "../api/wire";
import { duration } from "../cli/format";
import { post } from "./api";
import { useNow, useResource, useStream } from "./hooks";
import { LogView } from "./logs";
import { Action, Ago, Badge, Card, Live, Problem, Table, utc } from "./parts";

const STARTS: Readonly<Record<(typeof CONSOLE_JOBS)[number], readonly [label: string, question: string]>> = {
  "create-backup": ["Start backup", "Back up all databases now? This adds load to Milvus."],
  "drill-backup": ["Start drill", "Restore the backup into a scratch database? This needs memory in Milvus."],
  smoke: ["Start smoke test", "Create, search and drop a test collection?"],
};

export function StartJob({ type, name }: { type: keyof typeof STARTS; name?: string }): VNode {
  const [label, question] = STARTS[type];
  const run = async (): Promise<void> => {
    const { id } = await post<Job>("/console/jobs", {
      type,
      params: name === undefined ? undefined : { name },
    });
    location.hash = `#/jobs/${id}`;
  };
  return <Action {...{ label, question, run }} />;
}

export function Jobs({ mayOperate }: { mayOperate: boolean }): VNode {
  const page = useResource<Page>("/jobs?limit=100", 3_000);
  return (
    <Card title="Jobs">
      {mayOperate && (
        <div class="toolbar">
          <StartJob type="create-backup" />
          <StartJob type="drill-backup" />
          <StartJob type="smoke" />
        </div>
      )}
      <Live of={page}>
        {({ jobs }) =>
          jobs.length === 0 ? (
            <p class="muted">No jobs.</p>
          ) : (
            <Table head={["Job", "State", "Submitted", "Duration", "Detail"]}>{jobs.map(jobRow)}</Table>
          )
        }
      </Live>
    </Card>
  );
}

function jobRow(job: Job): VNode {
  return (
    <tr key={job.id}>
      <td class="nowrap">
        <a href={`#/jobs/${job.id}`}>{job.type}</a>
      </td>
      <td>
        <Badge text={job.state} />
      </td>
      <td class="nowrap">
        <Ago at={job.createdAt} />
      </td>
      <td class="nowrap">
        <Duration of={job} />
      </td>
      <td class="wide">{job.error ?? job.detail}</td>
    </tr>
  );
}

export function JobPage({ id, mayOperate }: { id: string; mayOperate: boolean }): VNode {
  const path = `/jobs/${encodeURIComponent(id)}`;
  const job = useResource<Job>(path, 1_000);
  const log = useStream(`${path}/log`, (line) => line === "event: end");
  const cancel = async (): Promise<void> => void (await post(`/console${path}/cancel`));
  return (
    <>
      <Live of={job}>
        {({ type, state, progress, detail, error, steps, endedAt, cancelRequested }) => (
          <Card title={`${type} ${id}`}>
            <div class="toolbar">
              <Badge text={state} />
              <progress max={100} value={progress} aria-label="Progress" />
              <span>{cancelRequested && !endedAt ? "It stops at its next safe point." : detail}</span>
              {mayOperate && !endedAt && !cancelRequested && (
                <Action label="Cancel job" question={`Cancel ${type} at its next safe point?`} run={cancel} />
              )}
            </div>
            {error && <Problem>{error}</Problem>}
            <Table head={["Step", "State", "Duration"]}>{steps.map(stepRow)}</Table>
          </Card>
        )}
      </Live>
      <Card title="Log">
        <LogView lines={log.lines.flatMap(logLine)} error={log.error} />
      </Card>
    </>
  );
}

function stepRow(step: JobStepReport): VNode {
  return (
    <tr>
      <td class="wide">{step.title}</td>
      <td>
        <Badge text={step.state} />
      </td>
      <td class="nowrap">
        <Duration of={step} />
      </td>
    </tr>
  );
}

function Duration({ of: { startedAt, endedAt } }: { of: Pick<Job, "startedAt" | "endedAt"> }): VNode {
  const nowMs = useNow();
  return <>{startedAt && duration((endedAt ? Date.parse(endedAt) : nowMs) - Date.parse(startedAt))}</>;
}

/** The daemon sends each event's data in one line. */
function logLine(line: string): string[] {
  const { at, level, text } = (
    line.startsWith("data: ") ? JSON.parse(line.slice(6)) : {}
  ) as Partial<JobLogLine>;
  return at === undefined ? [] : [`${utc(at)} ${level!.padEnd(5)} ${text}`];
}
