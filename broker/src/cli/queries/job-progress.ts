/** The part of `millrace show` about the attempts, the progress and the logs of an instance's jobs. */
import {
  type Client,
  type JobFailures,
  type JobLogLine,
  type JobProgress,
  type JobState,
  MillraceError,
  type ProcessInstance,
} from '@millrace/client';
import { print } from '../output.ts';
import { firstPage, ownItems } from './first-page.ts';
import { clockTime, count } from './text.ts';

/** Log lines that are shown without --logs. */
const LINES_SHOWN = 20;
/** Most jobs and lines that are read. */
const ITEMS_MAX = 10_000;

/** What the handlers of an instance have reported. */
export interface JobReports {
  readonly progress: readonly JobProgress[];
  /** The latest lines, oldest first. */
  readonly logs: readonly JobLogLine[];
  readonly hasEarlierLogs: boolean;
  /** Why they could not be read. */
  readonly problem?: string;
}

const NONE: JobReports = { progress: [], logs: [], hasEarlierLogs: false };

/** Does not retry or fail if the reports cannot be read, so that the rest of the instance is shown at once. */
export async function jobReportsOf(client: Client, instance: ProcessInstance, isAll: boolean): Promise<JobReports> {
  try {
    return await readReports(client.with({ retry: false }), instance, isAll);
  } catch (error) {
    if (!MillraceError.is(error)) throw error;
    return { ...NONE, problem: error.message };
  }
}

async function readReports(client: Client, { processInstanceKey }: ProcessInstance, isAll: boolean): Promise<JobReports> {
  const filter = { processInstanceKey };
  const progress = await ownItems(firstPage(client.jobProgress.search({ filter, pageSize: ITEMS_MAX })));
  if (progress.length === 0) return NONE;
  const sort = [{ field: 'lineKey', order: 'DESC' }] as const;
  const { items, totalItems } = await firstPage(client.jobLogs.search({ filter, sort, pageSize: isAll ? ITEMS_MAX : LINES_SHOWN }));
  return { progress, logs: items.toReversed(), hasEarlierLogs: totalItems > items.length };
}

/** Prints each job that is past its first attempt or has reported something. */
export function printJobReports(jobs: readonly JobState[], failures: readonly JobFailures[], reports: JobReports): void {
  const attempts = new Map(failures.map(({ jobKey, attempt }) => [jobKey, attempt]));
  const progresses = new Map(reports.progress.map((one) => [one.jobKey, one]));
  const logs = new Map(reports.progress.map(({ jobKey }) => [jobKey, [] as JobLogLine[]]));
  for (const line of reports.logs) logs.get(line.jobKey)?.push(line);
  const shown = jobs.filter(({ jobKey }) => progresses.has(jobKey) || (attempts.get(jobKey) ?? 1) > 1);
  for (const job of shown) {
    const attempt = attempts.get(job.jobKey) ?? 1;
    const facts = [attemptText(job, attempt), ...progressTexts(progresses.get(job.jobKey))].filter((text) => text !== '');
    print(`Job ${job.type} ${job.jobKey}: ${facts.join('; ')}`);
    for (const line of logs.get(job.jobKey) ?? []) printLine(line, attempt > 1);
  }
  if (reports.hasEarlierLogs)
    print(`These are the last ${count(reports.logs.length, 'log line')}.${reports.logs.length > LINES_SHOWN ? '' : ' More: --logs'}`);
  if (reports.problem !== undefined) print(`The progress and the logs of its jobs cannot be read: ${reports.problem}`);
  if (shown.length > 0 || reports.problem !== undefined) print('');
}

/** While no worker holds a job, `attempt` is the number of its next attempt, so the text counts the earlier ones. */
function attemptText({ state, deadline }: JobState, attempt: number): string {
  const isNext = attempt > 1 && state !== 'COMPLETED' && (deadline === null || state === 'ERROR_THROWN');
  return isNext ? `after ${count(attempt - 1, 'attempt')}` : `attempt ${attempt}`;
}

function progressTexts(progress: JobProgress | undefined): readonly string[] {
  if (progress === undefined) return [];
  const { done, of, message, reportTime, droppedLineCount } = progress;
  const whole = of === null ? '' : ` of ${of} (${Math.floor((100 * (done ?? 0)) / of)} %)`;
  return [
    done === null ? '' : `done ${done}${whole}`,
    message ?? '',
    `reported at ${clockTime(reportTime)}`,
    droppedLineCount === 0 ? '' : `${count(droppedLineCount, 'log line')} dropped`,
  ];
}

/** A line break in the message is escaped like any control character, so no part of it can pass for a line of this command. */
function printLine({ time, level, attempt, message }: JobLogLine, namesAttempt: boolean): void {
  print(`  ${clockTime(time)}  ${namesAttempt ? `#${attempt}  ` : ''}${level.toLowerCase().padEnd('error'.length)}  ${message}`);
}
