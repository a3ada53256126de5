import type { VNode } from "preact";
import type { BackupList, BackupSummary, Job, JobPage } from "../api/wire";
import { bytesText } from "../plan/text";
import { useResource } from "./hooks";
import { StartJob } from "./jobs";
import { Ago, Badge, Card, Live, Table } from "./parts";

/** Listing reads every manifest. */
const INTERVAL_MS = 60_000;

export function Backups({ mayOperate }: { mayOperate: boolean }): VNode {
  const list = useResource<BackupList>("/backups", INTERVAL_MS);
  const drills = useResource<JobPage>("/jobs?type=drill-backup&limit=500", 10_000).data?.jobs;
  const row = (backup: BackupSummary): VNode => (
    <tr key={backup.name}>
      <th scope="row">{backup.name}</th>
      <td>
        <Badge
          text={backup.state}
          tone={backup.state === "complete" && caveats(backup).length > 0 ? "warn" : undefined}
        />
        {caveats(backup).map((text) => (
          <div class="caveat">{text}</div>
        ))}
      </td>
      <td class="nowrap">{backup.createdAt && <Ago at={backup.createdAt} />}</td>
      <td class="nowrap">{bytesText(backup.bytes)}</td>
      <td>{backup.rows?.toLocaleString("en")}</td>
      <td class="nowrap">{drills && <LastDrill of={backup} drills={drills} />}</td>
      <td>
        {mayOperate && backup.state === "complete" && backup.engine === "portable" && (
          <StartJob type="drill-backup" name={backup.name} />
        )}
      </td>
    </tr>
  );
  return (
    <Card title="Backups">
      <div class="toolbar">
        {mayOperate && <StartJob type="create-backup" />}
        <span class="muted">{list.data?.target}</span>
      </div>
      <Live of={list}>
        {({ backups }) =>
          backups.length === 0 ? (
            <p class="notice warn">There are no backups.</p>
          ) : (
            <Table head={["Name", "State", "Age", "Size", "Rows", "Last drill", ""]}>
              {backups.map(row)}
            </Table>
          )
        }
      </Live>
    </Card>
  );
}

function caveats({ state, problem, warnings = [], checked, unencrypted }: BackupSummary): string[] {
  const isUnchecked = state === "complete" && !checked;
  return [
    problem,
    ...warnings,
    isUnchecked && "completeness not checked",
    unencrypted && "not encrypted",
  ].filter((text) => typeof text === "string");
}

/** An earlier backup may have had the same name. */
function LastDrill({
  of: { name, createdAt = "" },
  drills,
}: {
  of: BackupSummary;
  drills: readonly Job[];
}): VNode {
  const last = drills.find(
    (job) => (job.result?.name ?? job.params.name) === name && job.createdAt >= createdAt,
  );
  if (!last) return <span class="muted">none on record</span>;
  return (
    <a href={`#/jobs/${last.id}`}>
      <Badge text={last.state} /> <Ago at={last.endedAt ?? last.createdAt} />
    </a>
  );
}
