/** Counts that are grouped. */

import { errorPattern } from '../../../../core/protocol/error-pattern.ts';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { ERROR_TYPES } from '../../../../core/protocol/values/incident.ts';
import { ELEMENT_TYPES } from '../../../../core/protocol/values/process-instance.ts';
import { BACKING_OFF, collections, JOB_STATES, PARKED_JOB } from '../collections.ts';
import type { QueryProblem, Statistics } from '../queries.ts';
import { runStateNumber } from '../run-collection.ts';
import { FAILURES_IN_A_ROW } from '../schema.ts';
import { query, type SqlRow, type SqlValue, type Statements } from '../statements.ts';
import { sources } from './columns.ts';
import { commonMessages } from './error-groups.ts';
import { batchInstances, type Condition, type Items, instancesByError, jobEvents, messageSubscriptions, runs } from './grouped-counts.ts';
import { overTime } from './over-time.ts';
import { lastRunChange, removedRuns } from './run-changes.ts';
import { expiredOutput, runErrors, runTypes } from './run-statistics.ts';
import { isTypeSuspended } from './suspension-sql.ts';
import { fromStored, invalid, type PartitionNumbers } from './values.ts';

/** Limits of groups in one answer. The largest groups come first. */
const GROUPS_MAX = 1_000;
/** Bodies of multi-instance activities are not counted beside the instances in them. */
const BODY = ELEMENT_TYPES.indexOf('MULTI_INSTANCE_BODY');

const instanceKey = { name: 'processInstances.processInstanceKey', field: collections.processInstances.processInstanceKey };
const definitionKey = { name: 'processInstances.processDefinitionKey', field: collections.processInstances.processDefinitionKey };

function dateOf(ms: SqlValue | undefined): string | null {
  return ms === null || ms === undefined ? null : new Date(Number(ms)).toISOString();
}

/** SQL for the number of rows of a group that meet a condition. */
function countOf(condition: string): string {
  return `count(CASE WHEN ${condition} THEN 1 END)`;
}

function textOf(value: SqlValue | undefined): string {
  return String(value ?? '');
}

/** For each statistic, the function that reads it from one database. */
export const statistics: {
  readonly [S in keyof Statistics]: (numbers: PartitionNumbers, about: Statistics[S]['about'], condition: Condition) => Items<S>;
} = {
  elements,
  reachedElements,
  processInstances,
  errors,
  jobs,
  jobQueues,
  retries,
  runs,
  runTypes,
  runErrors,
  lastRunChange,
  removedRuns,
  expiredOutput,
  callHierarchy,
  batchInstances,
  instancesByError,
  messageSubscriptions,
  jobEvents,
  overTime,
};

/** The element instance `e` has an incident, or something inside it has. */
const HAS_INCIDENT = `(e.incident IS NOT NULL OR (e.incidents > 0 AND e.type != ${BODY}))`;

const COUNTS = `${countOf('e.state = 0')} AS active, ${countOf('e.state = 1')} AS completed, ${countOf('e.state = 2')} AS canceled,
  ${countOf(HAS_INCIDENT)} AS incidents, sum(CASE WHEN e.state = 1 THEN e.ended - e.started ELSE 0 END) AS took,
  max(CASE WHEN e.state = 1 THEN e.ended END) AS last`;

function* elements(numbers: PartitionNumbers, about: Statistics['elements']['about'], condition: Condition): Items<'elements'> {
  const item = (row: SqlRow): Statistics['elements']['item'] => ({
    elementId: textOf(row['element']),
    active: Number(row['active']),
    completed: Number(row['completed']),
    canceled: Number(row['canceled']),
    incidents: Number(row['incidents']),
    ...(Number(row['bodies']) > 0 && { bodyIncidents: Number(row['bodies']) }),
    completedMs: Number(row['took']),
    lastCompletionTime: dateOf(row['last']),
  });
  if (!('processInstanceKey' in about) && about.filter === undefined) {
    const found = yield* condition('processDefinitions', { processDefinitionKey: about.processDefinitionKey });
    if (isProblem<QueryProblem>(found)) return found;
    const incidentCount = `SELECT count(*) FROM element e WHERE e.definition = c.definition AND e.element = c.element AND e.state = 0 AND ${HAS_INCIDENT}`;
    const sql = `SELECT c.element, activated - completed - canceled AS active, completed, canceled, (${incidentCount}) AS incidents,
      CASE WHEN EXISTS (SELECT 1 FROM incident n WHERE n.state = 0) THEN (${incidentCount} AND e.type = ${BODY}) ELSE 0 END AS bodies,
      completed_ms AS took, last_completed AS last FROM element_count c JOIN definition x ON x.key = c.definition WHERE ${found.text}
      ORDER BY c.element`;
    return (yield query(sql, found.parameters)).map(item);
  }
  const filter = 'processInstanceKey' in about ? about : { $and: [about.filter], processDefinitionKey: about.processDefinitionKey };
  const found = yield* condition('processInstances', filter);
  if (isProblem<QueryProblem>(found)) return found;
  const sql = `SELECT e.element, ${COUNTS} FROM ${sources.processInstances.from} JOIN element e ON e.instance = x.key
    WHERE ${found.text} AND e.type != ${BODY} GROUP BY e.element ORDER BY e.element`;
  return (yield query(sql, found.parameters)).map(item);
}

function* reachedElements(
  _numbers: PartitionNumbers,
  { processDefinitionId }: Statistics['reachedElements']['about'],
  condition: Condition,
): Items<'reachedElements'> {
  const found = yield* condition('processDefinitions', processDefinitionId === undefined ? {} : { processDefinitionId });
  if (isProblem<QueryProblem>(found)) return found;
  const sql = `SELECT DISTINCT x.process, c.element, coalesce(n.name, c.element) AS name FROM element_count c
    JOIN definition x ON x.key = c.definition LEFT JOIN element_name n ON n.definition = c.definition AND n.element = c.element
    WHERE ${found.text} ORDER BY x.process, c.element, name`;
  const rows = yield query(sql, found.parameters);
  return rows.map((row) => ({
    processDefinitionId: textOf(row['process']),
    elementId: textOf(row['element']),
    elementName: textOf(row['name']),
  }));
}

function* processInstances(
  numbers: PartitionNumbers,
  { processDefinitionId }: Statistics['processInstances']['about'],
  condition: Condition,
): Items<'processInstances'> {
  const found = yield* condition('processDefinitions', processDefinitionId === undefined ? {} : { processDefinitionId });
  if (isProblem<QueryProblem>(found)) return found;
  // To count the entries of an index for each definition costs a tenth of what it costs to group all instances.
  const countWith = (condition: string): string =>
    `(SELECT count(*) FROM instance i WHERE i.state = 0 AND i.definition = x.key AND ${condition})`;
  const sql = `SELECT x.key, x.process, x.name, x.version, x.tenant, ${countWith('TRUE')} AS count,
    ${countWith('i.incidents > 0 AND NOT :instanceIsSuspended')} AS troubled, ${countWith(':instanceIsSuspended')} AS suspended
    FROM definition x WHERE ${found.text} ORDER BY x.process, x.version`;
  const rows = yield query(sql, found.parameters);
  return rows.map((row) => ({
    processDefinitionId: textOf(row['process']),
    processDefinitionKey: String(fromStored(definitionKey, row['key'], numbers)),
    processDefinitionName: row['name'] === null ? null : textOf(row['name']),
    processDefinitionVersion: Number(row['version']),
    tenantId: textOf(row['tenant']),
    activeInstancesWithIncidentCount: Number(row['troubled']),
    activeInstancesWithoutIncidentCount: Number(row['count']) - Number(row['troubled']) - Number(row['suspended']),
    suspendedInstancesCount: Number(row['suspended']),
  }));
}

function* errors(numbers: PartitionNumbers, { filter }: Statistics['errors']['about'], condition: Condition): Items<'errors'> {
  const found = yield* condition('incidents', filter);
  if (isProblem<QueryProblem>(found)) return found;
  const sql = `SELECT x.definition, d.process, x.element, x.type, x.hash, min(x.message) AS lowest, max(x.message) AS highest,
    count(*) AS count, count(DISTINCT x.instance) AS instances, min(x.created) AS first, max(x.created) AS last, c.last_completed
    FROM ${sources.incidents.from} LEFT JOIN element_count c ON c.definition = x.definition AND c.element = x.element
    WHERE x.state = 0 AND ${found.text} GROUP BY x.definition, d.process, x.element, x.type, x.hash, c.last_completed
    ORDER BY count DESC LIMIT ${GROUPS_MAX}`;
  const rows = yield query(sql, found.parameters);
  const common = yield* commonMessages(rows, found, condition);
  return rows.map((row, at) => ({
    processDefinitionId: textOf(row['process']),
    processDefinitionKey: String(fromStored(definitionKey, row['definition'], numbers)),
    elementId: textOf(row['element']),
    errorType: ERROR_TYPES[Number(row['type'])] ?? 'UNKNOWN',
    incidentCount: Number(row['count']),
    processInstanceCount: Number(row['instances']),
    firstCreationTime: dateOf(row['first']) ?? '',
    lastCreationTime: dateOf(row['last']) ?? '',
    lastCompletionTime: dateOf(row['last_completed']),
    errorHashCode: Number(row['hash']),
    errorPattern: errorPattern(textOf(row['lowest'])),
    commonErrorMessage: common[at] ?? '',
    errorMessage: textOf(row['lowest']),
    lastErrorMessage: textOf(row['highest']),
  }));
}

const FAILED = JOB_STATES.indexOf('FAILED');
/** Columns that are equal in all jobs of a kind, in the order of their index. */
const KIND = ['type', 'definition', 'state', 'retries'] as const;

/** SQL for the open jobs `n` that have the first columns of a kind in common with the job `j`. */
function alike(columns: number): string {
  return `FROM job n WHERE n.ended IS NULL${KIND.slice(0, columns)
    .map((column) => ` AND n.${column} = j.${column}`)
    .join('')}`;
}

/** SQL for the key of a job of the kind behind that of the job `j`. */
const NEXT_KIND = `coalesce(${KIND.map(
  (column, index) => `(SELECT n.key ${alike(index)} AND n.${column} > j.${column} ORDER BY ${KIND.slice(index).join(', ')} LIMIT 1)`,
)
  .reverse()
  .join(', ')})`;

/**
 * SQL for the jobs that an incident stops although they have retries: they have lost their leases, are too large, or were given
 * retries before the incident is resolved. Nothing in their own rows says so.
 */
const STOPPED = `SELECT DISTINCT n.key, n.instance, ${KIND.map((column) => `n.${column}`).join(', ')} FROM incident c CROSS JOIN job n
  WHERE c.state = 0 AND n.key = c.job AND n.ended IS NULL AND NOT (n.state = ${FAILED} AND n.retries <= 0)`;

/** SQL for their number in each kind, and how many of them are suspended, too. */
const STOPPED_KINDS = `SELECT ${KIND.join(', ')}, count(*) AS jobs, sum(CASE WHEN :jobIsSuspended THEN 1 ELSE 0 END) AS held
  FROM stopped n GROUP BY ${KIND.join(', ')}`;

/** Leases are looked for among so many of the oldest jobs of a kind, because no index has them. Old jobs are activated first. */
const LEASES_LOOKED_AT_MAX = 10_000;

/** SQL: whether the jobs of the kind of the job `j` sleep or back off. */
const IS_PAUSED = `j.state = ${PARKED_JOB} OR j.state >= ${BACKING_OFF}`;

/** SQL for the number of leased jobs among those of the kind of the job `j` that meet a condition. */
function leasedSql(condition: string): string {
  return `CASE WHEN ${IS_PAUSED} THEN 0 ELSE (SELECT count(o.deadline) FROM (SELECT n.deadline ${alike(KIND.length)} AND ${condition}
    ORDER BY n.created LIMIT ${LEASES_LOOKED_AT_MAX}) o) END`;
}

const FREE_JOBS = `${alike(KIND.length)} AND n.deadline IS NULL AND NOT :jobIsSuspended
  AND n.key NOT IN (SELECT key FROM stopped) ORDER BY n.created`;

/** Of the jobs of a kind that were offered again, so many of the oldest are looked at for the longest wait. */
const WAITS_LOOKED_AT_MAX = 1_000;

/** SQL for the time since which the jobs of the kind of the job `j` wait. The time for which one ran, slept or backed off does not count. */
const OLDEST = `CASE WHEN ${IS_PAUSED} OR j.state = ${FAILED} AND j.retries <= 0 THEN NULL
  WHEN j.state = ${JOB_STATES.indexOf('CREATED')} THEN (SELECT n.created ${FREE_JOBS} LIMIT 1)
  ELSE (SELECT min(o.updated) FROM (SELECT n.updated ${FREE_JOBS} LIMIT ${WAITS_LOOKED_AT_MAX}) o) END`;

/** SQL: whether the job `j` has failed repeatedly, and none of its task has completed since. It stands for its kind. */
const KEEPS_FAILING = `j.state % ${BACKING_OFF} = ${FAILED} AND j.retries > 0 AND j.failures >= ${FAILURES_IN_A_ROW}
  AND NOT EXISTS (SELECT 1 FROM element_count c WHERE c.definition = j.definition AND c.element = j.element AND c.last_completed >= j.updated)`;

const FAILING = `SELECT f.type, x.process, x.tenant, sum(f.jobs) AS jobs, max(coalesce(j.error_message, '')) AS error
  FROM (SELECT definition, type, count(*) AS jobs, max(key) AS newest FROM job
    WHERE ended IS NULL AND failing >= ${FAILURES_IN_A_ROW} AND run_state != ${runStateNumber('FAILED')} GROUP BY definition, type) f
  JOIN job j ON j.key = f.newest JOIN definition x ON x.key = f.definition GROUP BY f.type, x.process, x.tenant`;

/** Finds the jobs of a group that fail again and again. */
function* failingJobs(): Statements<(group: SqlRow) => Pick<Statistics['jobs']['item'], 'failing' | 'failingError'>> {
  const nameOf = ({ type, process, tenant }: SqlRow): string => JSON.stringify([type, process, tenant]);
  const found = new Map((yield query(FAILING)).map((row) => [nameOf(row), row]));
  return (group) => {
    const { jobs: count, error = null } = found.get(nameOf(group)) ?? {};
    return error === null ? {} : { failing: Number(count), failingError: textOf(error) };
  };
}

function* jobs(_numbers: PartitionNumbers, { type, withLeases }: Statistics['jobs']['about'], condition: Condition): Items<'jobs'> {
  const found = yield* condition('processDefinitions', {});
  if (isProblem<QueryProblem>(found)) return found;
  const isOfType = type === undefined ? '' : 'AND type = ?';
  // There are few kinds. To count the entries of an index for each costs a quarter of what it costs to group all jobs.
  const kinds = `WITH RECURSIVE kind (key) AS (
    SELECT f.key FROM (SELECT key FROM job WHERE ended IS NULL ${isOfType} ORDER BY ${KIND.join(', ')} LIMIT 1) f
    UNION ALL SELECT ${NEXT_KIND} FROM kind JOIN job j ON j.key = kind.key ${isOfType})`;
  const groups = `SELECT j.type, j.definition, j.state = ${FAILED} AND j.retries <= 0 AS is_failed,
    j.state % ${BACKING_OFF} = ${FAILED} AND j.retries > 0 AS is_retrying, j.state >= ${BACKING_OFF} AS is_backing_off,
    j.state = ${PARKED_JOB} AS is_parked, (SELECT count(*) ${alike(KIND.length)}) AS jobs, coalesce(s.jobs, 0) AS halted,
    (SELECT count(*) ${alike(KIND.length)} AND :jobIsSuspended) - coalesce(s.held, 0) AS held,
    ${OLDEST} AS oldest, CASE WHEN ${KEEPS_FAILING} THEN coalesce(j.error_message, '') END AS repeated_error,
    ${withLeases === true ? leasedSql('NOT :jobIsSuspended') : 0} AS leased, ${withLeases === true ? leasedSql(':jobIsSuspended') : 0} AS leased_held
    FROM kind JOIN job j ON j.key = kind.key ${type === undefined ? '' : 'AND j.type = ?'}
    LEFT JOIN (${STOPPED_KINDS}) s ON ${KIND.map((column) => `s.${column} = j.${column}`).join(' AND ')}`;
  const isStopped = isTypeSuspended('g.type', 'x.tenant');
  const free = `CASE WHEN is_failed OR is_parked OR ${isStopped} THEN 0 ELSE jobs - halted - held END`;
  // MATERIALIZED: otherwise each count is made again wherever it is named.
  const sql = `${kinds}, stopped AS MATERIALIZED (${STOPPED}), g AS MATERIALIZED (${groups})
    SELECT g.type, x.process, x.tenant, sum(${free}) AS waiting, sum(CASE WHEN is_backing_off THEN ${free} ELSE 0 END) AS backing_off,
    sum(CASE WHEN is_backing_off THEN jobs - halted - ${free} ELSE 0 END) AS backing_off_held,
    sum(CASE WHEN is_retrying THEN ${free} ELSE 0 END) AS retrying, sum(CASE WHEN is_failed THEN jobs ELSE halted END) AS failed,
    sum(CASE WHEN is_parked THEN jobs ELSE 0 END) AS parked, sum(jobs) AS jobs, min(CASE WHEN NOT is_failed AND NOT ${isStopped} THEN oldest END) AS oldest,
    sum(CASE WHEN is_failed OR ${isStopped} THEN 0 ELSE leased END) AS leased, sum(CASE WHEN is_failed THEN 0 ELSE leased + leased_held END) AS leases,
    max(CASE WHEN ${free} > 0 THEN repeated_error END) AS repeated_error
    FROM g JOIN definition x ON x.key = g.definition WHERE ${found.text} GROUP BY g.type, x.process, x.tenant ORDER BY oldest`;
  const rows = yield query(sql, [...(type === undefined ? [] : [type, type, type]), ...found.parameters]);
  const failingOf = yield* failingJobs();
  return rows.map((row) => ({
    type: textOf(row['type']),
    processDefinitionId: textOf(row['process']),
    tenantId: textOf(row['tenant']),
    waiting: Number(row['waiting']),
    retrying: Number(row['retrying']),
    failed: Number(row['failed']),
    suspended: Number(row['jobs']) - Number(row['failed']) - Number(row['waiting']) - Number(row['parked']),
    ...(Number(row['parked']) > 0 && { parked: Number(row['parked']) }),
    ...(Number(row['backing_off']) > 0 && { backingOff: Number(row['backing_off']) }),
    ...(Number(row['backing_off_held']) > 0 && { backingOffSuspended: Number(row['backing_off_held']) }),
    ...(row['repeated_error'] !== null && { repeatedError: textOf(row['repeated_error']) }),
    ...failingOf(row),
    oldestCreationTime: dateOf(row['oldest']),
    ...(withLeases === true && { leased: Number(row['leased']), leasedSuspended: Number(row['leases']) - Number(row['leased']) }),
  }));
}

/** No index has the queues of jobs, so each of these is read. */
const QUEUES_LOOKED_UP_MAX = 10_000;

function* jobQueues(
  _numbers: PartitionNumbers,
  { type, tenantId }: Statistics['jobQueues']['about'],
  condition: Condition,
): Items<'jobQueues'> {
  const found = yield* condition('processDefinitions', { tenantId });
  if (isProblem<QueryProblem>(found)) return found;
  const sql = `WITH d AS MATERIALIZED (SELECT x.key, ${isTypeSuspended('?', 'x.tenant')} AS is_suspended FROM definition x WHERE ${found.text})
    SELECT r.queue, count(*) AS jobs, count(o.deadline) AS running FROM (SELECT n.instance, n.deadline FROM d CROSS JOIN job n
    WHERE n.ended IS NULL AND n.type = ? AND n.definition = d.key AND n.state != ${PARKED_JOB} AND n.state < ${BACKING_OFF}
      AND NOT (n.state = ${FAILED} AND n.retries <= 0) AND n.key NOT IN (SELECT s.key FROM (${STOPPED}) s)
      AND (n.deadline IS NOT NULL OR NOT (d.is_suspended OR :jobIsSuspended)) LIMIT ${QUEUES_LOOKED_UP_MAX}) o
    LEFT JOIN run r ON r.key = o.instance GROUP BY r.queue`;
  return (yield query(sql, [type, ...found.parameters, type])).map(({ queue, jobs: all, running }) => ({
    queue: queue === null ? null : textOf(queue),
    waiting: Number(all) - Number(running),
    running: Number(running),
  }));
}

function* retries(
  _numbers: PartitionNumbers,
  { batchOperationKey }: Statistics['retries']['about'],
  condition: Condition,
): Items<'retries'> {
  const found = yield* condition('incidents', {});
  if (isProblem<QueryProblem>(found)) return found;
  if (!/^\d{1,19}$/.test(batchOperationKey)) return invalid(`batchOperationKey is '${batchOperationKey}': use a key in decimal digits`);
  const sql = `SELECT ${countOf('e.state != 0')} AS gone, ${countOf('e.state = 0 AND e.incident IS NOT NULL')} AS failed,
    ${countOf('e.state = 0 AND e.incident IS NULL')} AS waiting
    FROM ${sources.incidents.from} JOIN element e ON e.key = x.element_instance WHERE x.operation = ? AND ${found.text}`;
  const rows = yield query(sql, [counterOfKey(BigInt(batchOperationKey)), ...found.parameters]);
  return rows.map((row) => ({ wentOn: Number(row['gone']), failedAgain: Number(row['failed']), waiting: Number(row['waiting']) }));
}

function* callHierarchy(
  numbers: PartitionNumbers,
  { processInstanceKey }: Statistics['callHierarchy']['about'],
  condition: Condition,
): Items<'callHierarchy'> {
  const found = yield* condition('processInstances', { processInstanceKey });
  if (isProblem<QueryProblem>(found)) return found;
  const visible = yield* condition('processDefinitions', {});
  if (isProblem<QueryProblem>(visible)) return visible;
  const sql = `WITH RECURSIVE calling (key, parent, depth) AS (
    SELECT x.key, x.parent, 0 FROM ${sources.processInstances.from} WHERE ${found.text}
    UNION ALL SELECT i.key, i.parent, depth + 1 FROM calling JOIN instance i ON i.key = calling.parent)
    SELECT i.key, i.definition, i.process, x.name FROM calling JOIN instance i ON i.key = calling.key JOIN definition x ON x.key = i.definition
    WHERE ${visible.text} ORDER BY depth DESC`;
  const rows = yield query(sql, [...found.parameters, ...visible.parameters]);
  return rows.map((row) => ({
    processInstanceKey: String(fromStored(instanceKey, row['key'], numbers)),
    processDefinitionKey: String(fromStored(definitionKey, row['definition'], numbers)),
    processDefinitionId: textOf(row['process']),
    processDefinitionName: row['name'] === null ? null : textOf(row['name']),
  }));
}
