/**
 * The gRPC service millrace.v1.Statistics: grouped counts from the history, one page at a time. Only the first page waits until the history
 * has all confirmed writes.
 */
import * as wire from '@millrace/proto/v1/statistics';
import type { Durations } from '../../../summaries/durations.ts';
import { jobsByPhase } from '../../../summaries/job-counts.ts';
import { MESSAGE_CHARACTERS_MAX } from '../../downstream/read-model/queries/grouped-counts.ts';
import { service } from '../grpc/service.ts';
import { invalidRequest } from '../http/problem-document.ts';
import { type Members, searchOf } from '../rest/queries/ask.ts';
import { type Counter, counter, grouped, pageOf, sumOf } from '../rest/queries/statistic-page.ts';
import { type HistoryMethod, historyCall } from './history-call.ts';
import { incidents, processInstances, subscriptions } from './searches.ts';
import { limitOf } from './typed-collection.ts';

interface Paged {
  readonly pageSize: number;
  readonly pageToken: string;
}

/** Builds a method that sorts and pages groups. `order` must tell all groups apart, because a page token holds the values of its fields. */
function paged<Request extends Paged, Group extends Members, Message>(
  groupsOf: (request: Request, count: Counter) => Promise<readonly Group[]>,
  order: { readonly [Field in keyof NoInfer<Group>]?: 'ASC' | 'DESC' },
  messageOf: (group: Group) => Message,
): HistoryMethod<Request, { items: Message[]; nextPageToken: string }> {
  return historyCall(
    ({ pageToken }) => (pageToken === '' ? 'all' : 'none'),
    async (request, ...call) => {
      const range = { limit: limitOf(request.pageSize), from: 0, after: request.pageToken };
      const { items, page } = pageOf(await groupsOf(request, counter(...call)), Object.entries(order) as [string, string][], range);
      return { items: items.map(messageOf), nextPageToken: items.length === range.limit ? (page.endCursor ?? '') : '' };
    },
  );
}

/** Returns these members as bigints, which is how the messages hold keys and counts. */
function int64s<Name extends string>(group: Readonly<Record<NoInfer<Name>, number | string>>, ...names: Name[]): Record<Name, bigint> {
  return Object.fromEntries(names.map((name) => [name, BigInt(group[name])])) as Record<Name, bigint>;
}

function msOf(date: string): bigint {
  return BigInt(Date.parse(date));
}

function spanOf({ startTimeMs, endTimeMs }: Record<'startTimeMs' | 'endTimeMs', bigint>): Record<'from' | 'to', string> {
  const [from, to] = [new Date(Number(startTimeMs)), new Date(Number(endTimeMs))];
  if (startTimeMs >= 0n && from <= to && to.getUTCFullYear() <= 9999) return { from: from.toISOString(), to: to.toISOString() };
  throw invalidRequest(
    `the time from ${startTimeMs} to ${endTimeMs} ms is not valid: use a start before the end, in the years 1970 to 9999`,
  );
}

function ofTenant<Group extends { readonly tenantId: string }>(tenantId: string, groups: readonly Group[]): readonly Group[] {
  return groups.filter((group) => tenantId === '' || group.tenantId === tenantId);
}

function quantilesOf({ p50Ms, p95Ms }: Durations): wire.DurationQuantiles | undefined {
  return p50Ms === null || p95Ms === null ? undefined : { medianMs: BigInt(p50Ms), highMs: BigInt(p95Ms) };
}

const countProcessInstances = paged(
  async ({ processDefinitionId, tenantId }: wire.CountProcessInstancesRequest, count: Counter) =>
    ofTenant(tenantId, await count('processInstances', { processDefinitionId })),
  { processDefinitionId: 'ASC', processDefinitionVersion: 'ASC', processDefinitionKey: 'ASC' },
  (group): wire.ProcessInstanceCounts => ({
    ...group,
    processDefinitionKey: BigInt(group.processDefinitionKey),
    active: BigInt(group.activeInstancesWithoutIncidentCount),
    withIncident: BigInt(group.activeInstancesWithIncidentCount),
    suspended: BigInt(group.suspendedInstancesCount),
  }),
);

const countElementInstances = paged(
  ({ processDefinitionKey, processInstanceKey, filter: given }: wire.CountElementInstancesRequest, count: Counter) => {
    if (processInstanceKey !== undefined && processDefinitionKey === undefined && given === undefined)
      return count('elements', { processInstanceKey: String(processInstanceKey) });
    if (processInstanceKey !== undefined || processDefinitionKey === undefined)
      throw invalidRequest("use either 'process_definition_key', which may have a filter, or 'process_instance_key'");
    const filter = given && searchOf<'processInstances'>({ filter: processInstances.filterOf(given) }).filter;
    return count('elements', { processDefinitionKey: String(processDefinitionKey), filter });
  },
  { elementId: 'ASC' },
  (group): wire.ElementCounts => ({
    elementId: group.elementId,
    ...int64s(group, 'active', 'completed', 'canceled', 'incidents'),
    totalDurationMs: BigInt(group.completedMs),
  }),
);

const countIncidents = paged(
  ({ filter }: wire.CountIncidentsRequest, count: Counter) =>
    count('errors', { filter: searchOf<'incidents'>({ filter: filter && incidents.filterOf(filter) }).filter }),
  { incidentCount: 'DESC', processDefinitionKey: 'ASC', elementId: 'ASC', errorType: 'ASC', errorHashCode: 'ASC' },
  (group): wire.IncidentCounts => ({
    ...group,
    ...int64s(group, 'processDefinitionKey', 'errorHashCode'),
    errorMessage: group.errorMessage.slice(0, MESSAGE_CHARACTERS_MAX),
    incidents: BigInt(group.incidentCount),
    processInstances: BigInt(group.processInstanceCount),
    firstCreationTimeMs: msOf(group.firstCreationTime),
    lastCreationTimeMs: msOf(group.lastCreationTime),
  }),
);

const countMessageSubscriptions = paged(
  ({ filter }: wire.CountMessageSubscriptionsRequest, count: Counter) =>
    count('messageSubscriptions', {
      filter: searchOf<'messageSubscriptions'>({ filter: filter && subscriptions.filterOf(filter) }).filter,
    }),
  { processDefinitionKey: 'ASC' },
  (group): wire.MessageSubscriptionCounts => ({
    ...group,
    processDefinitionKey: BigInt(group.processDefinitionKey),
    subscriptions: BigInt(group.activeSubscriptions),
    processInstances: BigInt(group.processInstancesWithActiveSubscriptions),
  }),
);

const countOpenJobs = paged(
  async ({ type, tenantId }: wire.CountOpenJobsRequest, count: Counter) =>
    ofTenant(tenantId, await count('jobs', { type, withLeases: true })),
  { type: 'ASC', processDefinitionId: 'ASC', tenantId: 'ASC' },
  (group): wire.OpenJobCounts => ({
    ...group,
    ...int64s(jobsByPhase(group), 'waiting', 'running', 'sleeping', 'backingOff', 'suspended', 'stopped'),
    waitingSinceMs: group.oldestCreationTime === null ? undefined : msOf(group.oldestCreationTime),
  }),
);

const countJobEvents = paged(
  async (request: wire.CountJobEventsRequest, count: Counter) => {
    const isGrouped = { type: request.byType, worker: request.byWorker, error: request.byError };
    const events = await count('jobEvents', {
      ...spanOf(request),
      filter: { type: request.type },
      by: (['type', 'worker', 'error'] as const).filter((name) => isGrouped[name]),
      resolutionMs: request.resolutionMs === undefined ? undefined : Number(request.resolutionMs),
    });
    const groups = grouped(events, (one) => [one.time, one.jobType, one.worker, one.errorCode, one.errorMessage]);
    return groups.map((parts) => ({ ...parts[0], parts }));
  },
  { time: 'ASC', jobType: 'ASC', worker: 'ASC', errorCode: 'ASC', errorMessage: 'ASC' },
  ({ parts, ...group }): wire.JobEventCounts => {
    const total = (kind: typeof group.event): bigint => {
      const found = parts.filter(({ event }) => event === kind);
      return BigInt(sumOf(found, 'count'));
    };
    const startTimeMs = group.time === '' ? undefined : msOf(group.time);
    return {
      ...group,
      type: group.jobType,
      startTimeMs,
      created: total('created'),
      completed: total('completed'),
      failed: total('failed'),
    };
  },
);

const countOverTime = paged(
  ({ processDefinitionId, jobType, tenantId, resolutionMs, ...span }: wire.CountOverTimeRequest, count: Counter) =>
    count('overTime', {
      ...spanOf(span),
      resolutionMs: Number(resolutionMs),
      processDefinitionId,
      jobType,
      tenantId: tenantId || undefined,
    }),
  { time: 'ASC' },
  (group): wire.IntervalCounts => ({
    startTimeMs: msOf(group.time),
    ...int64s(group, 'startedInstances', 'completedInstances', 'canceledInstances', 'openInstances', 'incidents'),
    ...int64s(group, 'createdJobs', 'completedJobs', 'failedJobs', 'openJobs'),
    instanceDuration: quantilesOf(group.instanceDuration),
    jobWaiting: quantilesOf(group.jobWaiting),
    jobRunning: quantilesOf(group.jobRunning),
    isIncomplete: group.isIncomplete === true,
  }),
);

export const statisticsService = service(wire.StatisticsService, {
  countProcessInstances,
  countElementInstances,
  countIncidents,
  countMessageSubscriptions,
  countOpenJobs,
  countJobEvents,
  countOverTime,
});
