import { Cron } from "croner";
import type { BackupsSpec } from "./spec";

type Schedule = Required<Pick<BackupsSpec, "schedule" | "timeZone">>;

/** What is wrong with a schedule or its time zone. */
export function scheduleProblem({ schedule, timeZone }: Schedule): string | undefined {
  try {
    new Intl.DateTimeFormat("en", { timeZone });
  } catch {
    return `"${timeZone}" is not a time zone: use the IANA name, e.g. "Europe/Berlin"`;
  }
  try {
    if (cron({ schedule, timeZone }).nextRun(new Date(0)) !== null) return undefined;
    return `"${schedule}" is never due`;
  } catch (error) {
    return `"${schedule}" is not a valid schedule (${(error as Error).message}): use the five cron fields, e.g. "30 2 * * *"`;
  }
}

/** The last two times at which the schedule was due, newest first. */
export function lastDue(schedule: Schedule, at: Date): Date[] {
  // croner only returns earlier times, and one that is due right now counts, too.
  return cron(schedule).previousRuns(2, new Date(at.getTime() + 1));
}

function cron({ schedule, timeZone }: Schedule): Cron {
  return new Cron(schedule, { timezone: timeZone, mode: "5-part", paused: true });
}
