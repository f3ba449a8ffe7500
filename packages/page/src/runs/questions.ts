/** Reads runs from the history. */

import { signal } from '@preact/signals';
import { isJobDefinition, jobProcessId } from '../../../../broker/src/core/protocol/job-definition.ts';
import { type Item, type Page, Refusal, read, type Statistics, search, statistics } from '../api.ts';
import { brokerNowMs } from '../broker-clock.ts';
import { countsOf } from '../job-types.ts';
import { type Run, type RunState, type Selection, searchFilters } from './selection.ts';

export type RunError = Statistics['runErrors']['item'];

export interface TypeCounts {
  readonly type: string;
  readonly tenantId: string;
  readonly counts: Readonly<Record<RunState, number>>;
  /** The states that may have more runs than were counted. */
  readonly capped: readonly RunState[];
}

/** How long runs that have ended as failed need attention although their job type works again, ms. */
const ATTENTION_MS = 24 * 3_600_000;

/** The broker has said that its cluster has the feature level of runs. */
export const knowsRuns = signal(false);

/** Rejects while older brokers, which know no runs, may be in the cluster. */
async function requireRuns(): Promise<void> {
  if (knowsRuns.peek()) return;
  const { runsProblem } = await read<{ readonly runsProblem?: string | null }>('/millrace/v1/page-settings');
  if (runsProblem !== null) throw new Refusal(runsProblem);
  knowsRuns.value = true;
}

/** For views that must also work below the feature level of runs. */
function none(error: unknown): readonly never[] {
  if (error instanceof Refusal) return [];
  throw error;
}

export async function listRuns({ type, find, ...others }: Selection, limit: number): Promise<Page<'runs'>> {
  await requireRuns();
  // With the process, SQLite would choose its index and not those of the search.
  const which = find === undefined ? { processDefinitionId: type && jobProcessId(type) } : { type, $or: searchFilters(find) };
  const filter = { ...others, ...which, nextKey: { $exists: false }, isEndUnknown: false };
  return await search('runs', { filter, sort: [{ field: 'startDate', order: 'DESC' }], page: { limit } });
}

/** The runs that these instances are. */
export async function runsAmong(instances: readonly Item<'processInstances'>[]): Promise<readonly Run[]> {
  const $in = instances
    .filter((one) => isJobDefinition({ versionTag: one.processDefinitionVersionTag }))
    .map((one) => one.processInstanceKey);
  if ($in.length === 0) return [];
  return await requireRuns()
    .then(async () => (await search('runs', { filter: { processInstanceKey: { $in } }, page: { limit: $in.length } })).items)
    .catch(none);
}

/** The keys of those that have ended as failed runs. Their instances only say that they were terminated. */
export async function failedAmong(instances: readonly Item<'processInstances'>[]): Promise<ReadonlySet<string>> {
  const runs = await runsAmong(instances.filter(({ state }) => state === 'TERMINATED'));
  return new Set(runs.filter(({ state }) => state === 'FAILED').map(({ processInstanceKey }) => processInstanceKey));
}

export async function countRuns(): Promise<readonly TypeCounts[]> {
  await requireRuns();
  const [types, jobs] = await Promise.all([statistics('runTypes', {}), statistics('jobs', { withLeases: true })]);
  const jobsOf = Map.groupBy(jobs, ({ tenantId, processDefinitionId }) => `${tenantId} ${processDefinitionId}`);
  return types
    .toSorted((one, other) => (one.type < other.type ? -1 : 1))
    .map(({ type, tenantId, ...own }): TypeCounts => {
      const open = countsOf(jobsOf.get(`${tenantId} ${jobProcessId(type)}`) ?? []);
      const counts = {
        DELAYED: own.delayed,
        WAITING: open.waiting + open.suspended + own.inLine,
        RUNNING: open.running,
        SLEEPING: own.sleeping,
        RETRYING: open.backingOff + own.retryingStep,
        FAILED: open.stopped + own.failed,
        COMPLETED: own.completed,
        CANCELED: own.canceled,
      };
      const capped: RunState[] = own.hasMoreParked ? ['DELAYED', 'WAITING', 'SLEEPING', 'RETRYING'] : [];
      return { type, tenantId, counts, capped: own.hasMoreCanceled ? [...capped, 'CANCELED'] : capped };
    });
}

/** The largest group comes first. */
export async function runErrors(about: Statistics['runErrors']['about']): Promise<readonly RunError[]> {
  await requireRuns();
  return (await statistics('runErrors', about)).toSorted((one, other) => other.count - one.count);
}

/** Nobody has to retry a run that has ended, so its error needs attention only for a time once its job type works again. */
export async function urgentRunErrors(): Promise<readonly RunError[]> {
  return (await runErrors({}).catch(none)).filter(
    ({ incidentCount, isRetriable, lastFailureTime, lastCompletionTime }) =>
      incidentCount > 0 ||
      (lastCompletionTime ?? '') <= lastFailureTime ||
      (isRetriable && brokerNowMs() - Date.parse(lastFailureTime) < ATTENTION_MS),
  );
}
