/** Reads and changes schedules, which start a job or a process at set times. A *run* is the instance that one such time has started. */
import { signal } from '@preact/signals';
import { link } from './address.ts';
import { type Item, ownCommand, read, search } from './api.ts';
import { failedAmong } from './runs/queries.ts';

/** Schedules on one page. Each needs a query for its runs, and one request can have at most 50 queries. */
const PAGE_SIZE = 25;

export interface Schedule {
  readonly id: string;
  readonly tenantId: string;
  readonly jobType?: string;
  readonly processDefinitionId?: string;
  readonly cron?: string;
  readonly timeZone?: string;
  readonly everyMs?: number;
  readonly overlap: 'auto' | 'skip' | 'allow' | 'queue' | 'replace';
  readonly missed: 'once' | 'skip' | 'all';
  readonly isPaused: boolean;
  /** The run whose failure has paused it. */
  readonly pausedByRunKey?: string;
  readonly startAt?: string;
  readonly endAt?: string;
  readonly nextRunAt?: string;
  readonly lastRun?: {
    readonly scheduledAt: string;
    readonly state: string;
    readonly error?: string;
    readonly failedAttempts?: number;
    readonly endedAsFailed?: boolean;
  };
  /** Times that wait for the end of a run. */
  readonly waiting: number;
  /** Times that were skipped since the last run began. */
  readonly skipped: number;
}

export interface StartTimer {
  readonly processDefinitionId: string;
  readonly tenantId: string;
  readonly elementId: string;
  readonly timer: string;
  readonly nextRunAt: string;
}

export type ScheduledRun = Item<'processInstances'> & { readonly hasFailed: boolean };

interface SchedulePage {
  readonly items: readonly Schedule[];
  readonly nextPageToken?: string;
  readonly startTimers: readonly StartTimer[];
  readonly gaps: readonly string[];
}

/** Counts this page's changes of schedules, so that views know when to ask again. The broker's change events do not cover schedules. */
export const scheduleChanges = signal(0);

export function schedulesOf(isFailing: boolean, pageToken: string | undefined): Promise<SchedulePage> {
  return read(link('/millrace/v1/schedules', { onlyFailing: String(isFailing), pageSize: String(PAGE_SIZE), pageToken }));
}

/** The latest runs, the newest first. A run that has moved to another partition is listed once, under its new key. */
export async function runsOf({ id, tenantId }: Schedule, limit: number): Promise<readonly ScheduledRun[]> {
  const runs = { businessId: `schedule:${id}`, parentProcessInstanceKey: { $exists: false }, movedToKey: { $exists: false } };
  const sort = [{ field: 'startDate', order: 'DESC' }] as const;
  const { items } = await search('processInstances', { filter: { ...runs, tenantId }, sort, page: { limit } });
  const failed = await failedAmong(items);
  return items.map((run) => ({ ...run, hasFailed: failed.has(run.processInstanceKey) }));
}

export async function changeSchedule(
  { id, tenantId }: Schedule,
  verb: 'pause' | 'resumption' | 'run' | 'backfill',
  more: object = {},
): Promise<Readonly<Record<string, unknown>>> {
  const answer = await ownCommand(`/schedules/${verb}`, { id, tenantId, ...more });
  scheduleChanges.value++;
  return answer;
}
