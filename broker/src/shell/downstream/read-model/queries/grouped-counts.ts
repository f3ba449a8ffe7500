/**
 * Statistics of one partition that return all their groups, or fail if there are too many. They cannot be truncated here, because the
 * groups of all partitions are added up, sorted and paged later.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { BATCH_ITEMS_MAX } from '../../../../core/protocol/values/batch-operation.ts';
import { RUN_STATES, type RunState } from '../../../../core/protocol/values/run.ts';
import { type CollectionName, collections, JOB_STATES } from '../collections.ts';
import { dateMs } from '../date-text.ts';
import type { QueryProblem, Statistics } from '../queries.ts';
import { query, type Sql, type SqlRow, type SqlValue, type Statements } from '../statements.ts';
import { sources } from './columns.ts';
import { isObject, type LooseFilter } from './conditions.ts';
import { RUN_TABLES } from './run-sql.ts';
import { fromStored, invalid, type PartitionNumbers } from './values.ts';

/** Returns the condition of a filter, together with what the caller may see. */
export type Condition = (collection: CollectionName, filter: LooseFilter | undefined) => Statements<Sql | QueryProblem>;
export type Items<S extends keyof Statistics> = Statements<readonly Statistics[S]['item'][] | QueryProblem>;
type About<S extends keyof Statistics> = Statistics[S]['about'];

/** Groups of one partition. */
const GROUPS_MAX = 20_000;
/** Characters of the error message of a group. */
export const MESSAGE_CHARACTERS_MAX = 500;
const definitionKey = { name: 'processInstances.processDefinitionKey', field: collections.processInstances.processDefinitionKey };

/** `remedy`: what to do about too many groups. */
function* groups(text: string, parameters: readonly SqlValue[], remedy: string): Statements<readonly SqlRow[] | QueryProblem> {
  const rows = yield query(`${text} LIMIT ${GROUPS_MAX + 1}`, parameters);
  return rows.length > GROUPS_MAX ? invalid(`the statistic has more than ${GROUPS_MAX} groups: ${remedy}`) : rows;
}

export function* batchInstances(
  _numbers: PartitionNumbers,
  { batchOperationKey }: About<'batchInstances'>,
  condition: Condition,
): Items<'batchInstances'> {
  const found = yield* condition('batchOperationItems', { batchOperationKey });
  if (isProblem<QueryProblem>(found)) return found;
  const sql = `SELECT DISTINCT x.instance FROM ${sources.batchOperationItems.from} WHERE ${found.text} LIMIT ${BATCH_ITEMS_MAX + 1}`;
  return (yield query(sql, found.parameters)).map(({ instance }) => ({ processInstanceKey: String(instance) }));
}

export function* instancesByError(
  numbers: PartitionNumbers,
  { errorHashCode }: About<'instancesByError'>,
  condition: Condition,
): Items<'instancesByError'> {
  const found = yield* condition('incidents', { state: 'ACTIVE', errorHashCode });
  if (isProblem<QueryProblem>(found)) return found;
  const sql = `SELECT x.hash, x.definition, d.process, d.name, d.version, d.tenant, count(DISTINCT x.instance) AS instances,
    min(substr(x.message, 1, ${MESSAGE_CHARACTERS_MAX})) AS message FROM ${sources.incidents.from} WHERE ${found.text}
    GROUP BY x.hash, x.definition, d.process, d.name, d.version, d.tenant`;
  const rows = yield* groups(sql, found.parameters, 'search the incidents');
  if (isProblem<QueryProblem>(rows)) return rows;
  return rows.map((row) => ({
    errorHashCode: Number(row['hash']),
    errorMessage: String(row['message']),
    processDefinitionId: String(row['process']),
    processDefinitionKey: String(fromStored(definitionKey, row['definition'], numbers)),
    processDefinitionName: String(row['name'] ?? row['process']),
    processDefinitionVersion: Number(row['version']),
    tenantId: String(row['tenant']),
    activeInstancesWithErrorCount: Number(row['instances']),
  }));
}

export function* runs(_numbers: PartitionNumbers, { filter }: About<'runs'>, condition: Condition): Items<'runs'> {
  const found = yield* condition('runs', filter);
  if (isProblem<QueryProblem>(found)) return found;
  const { from, columns } = sources.runs;
  const tables = /\bj\./.test(found.text) ? from : RUN_TABLES;
  const sql = `SELECT d.name, ${columns.state} AS run_state, count(*) AS count FROM ${tables} WHERE ${found.text} GROUP BY 1, 2`;
  const rows = yield* groups(sql, found.parameters, 'use a filter');
  if (isProblem<QueryProblem>(rows)) return rows;
  return rows.map((row) => ({
    type: String(row['name']),
    state: RUN_STATES[Number(row['run_state'])] as RunState,
    count: Number(row['count']),
  }));
}

const DELETED = collections.messageSubscriptions.messageSubscriptionState.enumValues.indexOf('DELETED');

export function* messageSubscriptions(
  numbers: PartitionNumbers,
  { filter }: About<'messageSubscriptions'>,
  condition: Condition,
): Items<'messageSubscriptions'> {
  const found = yield* condition('messageSubscriptions', filter);
  if (isProblem<QueryProblem>(found)) return found;
  // The state says what happened last. A subscription that does not interrupt goes on waiting after a message.
  const isWaiting = `x.state != ${DELETED} AND x.consumed IS NULL AND i.state = 0`;
  const sql = `SELECT d.key, d.process, d.tenant, count(DISTINCT x.instance) AS instances, count(*) AS count
    FROM ${sources.messageSubscriptions.from} WHERE ${isWaiting} AND ${found.text} GROUP BY d.key, d.process, d.tenant`;
  const rows = yield* groups(sql, found.parameters, 'use a filter');
  if (isProblem<QueryProblem>(rows)) return rows;
  return rows.map((row) => ({
    processDefinitionId: String(row['process']),
    processDefinitionKey: String(fromStored(definitionKey, row['key'], numbers)),
    tenantId: String(row['tenant']),
    processInstancesWithActiveSubscriptions: Number(row['instances']),
    activeSubscriptions: Number(row['count']),
  }));
}

/** Where each event of jobs is. Both tables have the columns that jobs are filtered and grouped by here. */
const JOB_EVENTS = [
  { event: 'created', table: 'job', at: 'x.created', count: '1', where: 'TRUE' },
  { event: 'completed', table: 'job', at: 'x.ended', count: '1', where: `x.state = ${JOB_STATES.indexOf('COMPLETED')}` },
  { event: 'failed', table: 'job_failure', at: 'x.at', count: 'x.failures', where: 'TRUE' },
] as const;
const JOB_GROUPS = {
  type: { type: 'x.type' },
  worker: { worker: 'x.worker' },
  error: { code: "coalesce(x.error_code, '')", message: `coalesce(substr(x.error_message, 1, ${MESSAGE_CHARACTERS_MAX}), '')` },
};

export function* jobEvents(_numbers: PartitionNumbers, about: About<'jobEvents'>, condition: Condition): Items<'jobEvents'> {
  const { filter = {}, by, resolutionMs } = about;
  const problem = jobEventsProblem(about);
  if (problem !== undefined) return invalid(problem);
  const found = yield* condition('jobs', filter);
  if (isProblem<QueryProblem>(found)) return found;
  const parameters = [dateMs(about.from) ?? 0, dateMs(about.to) ?? 0, ...found.parameters];
  const items: Statistics['jobEvents']['item'][] = [];
  for (const { event, table, at, count, where } of JOB_EVENTS) {
    if (by.includes('error') && event !== 'failed') continue;
    const columns = [...new Set(by)].flatMap((name) => Object.entries(JOB_GROUPS[name]));
    if (resolutionMs !== undefined) columns.push(['bucket', `${at} - ${at} % ${resolutionMs}`]);
    const selected = [...columns.map(([name, sql]) => `${sql} AS ${name}`), `sum(${count}) AS count`, `max(${at}) AS last`];
    const sql = `SELECT ${selected.join(', ')} FROM ${table} x LEFT JOIN definition d ON d.key = x.definition
      WHERE ${where} AND ${at} BETWEEN ? AND ? AND ${found.text}
      ${columns.length === 0 ? '' : `GROUP BY ${columns.map(([, one]) => one).join(', ')}`}`;
    const rows = yield* groups(sql, parameters, 'use a shorter time, or a longer resolution');
    if (isProblem<QueryProblem>(rows)) return rows;
    for (const row of rows.filter(({ last }) => last !== null))
      items.push({
        event,
        jobType: String(row['type'] ?? ''),
        worker: String(row['worker'] ?? ''),
        errorCode: String(row['code'] ?? ''),
        errorMessage: String(row['message'] ?? ''),
        time: resolutionMs === undefined ? '' : new Date(Number(row['bucket'])).toISOString(),
        count: Number(row['count']),
        lastTime: new Date(Number(row['last'])).toISOString(),
      });
  }
  return items;
}

function jobEventsProblem({ from, to, filter = {}, by, resolutionMs = 1 }: About<'jobEvents'>): string | undefined {
  const [fromMs, toMs] = [dateMs(String(from)), dateMs(String(to))];
  if (fromMs === undefined || toMs === undefined)
    return `'${fromMs === undefined ? 'from' : 'to'}' is not a valid date: use one such as 2026-01-31T08:00:00Z`;
  if (fromMs > toMs) return "'from' is later than 'to': exchange them";
  if (!Array.isArray(by) || !by.every((name) => Object.hasOwn(JOB_GROUPS, String(name))))
    return "'by' is not a list of type, worker and error";
  if (!Number.isSafeInteger(resolutionMs) || resolutionMs < 1) return 'the resolution is not a positive whole number of milliseconds';
  const isKnown = isObject(filter) && Object.keys(filter).every((name) => ['type', 'errorCode', 'errorMessage'].includes(name));
  return isKnown ? undefined : 'the filter has other fields than type, errorCode and errorMessage';
}
