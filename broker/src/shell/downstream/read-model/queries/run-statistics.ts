/** What the web page asks about runs again and again. It reads indexes and sums, and a limited number of rows. */

import { commonMessage, errorPattern } from '../../../../core/protocol/error-pattern.ts';
import { JOB_TASK_ID, JOB_VERSION_TAG } from '../../../../core/protocol/job-definition.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { RunState } from '../../../../core/protocol/values/run.ts';
import { BACKING_OFF, JOB_STATES, PARKED_JOB, UNPARKED_JOB } from '../collections.ts';
import { HAS_REMOVED_RUNS, readNumber } from '../meta.ts';
import type { QueryProblem, Statistics } from '../queries.ts';
import { runStateNumber } from '../run-collection.ts';
import { query, type SqlRow, type SqlValue, type Statements } from '../statements.ts';
import type { Condition, Items } from './grouped-counts.ts';
import { IS_LACKING_WORKER, IS_UNRETRIED_FAILURE } from './run-sql.ts';
import type { PartitionNumbers } from './values.ts';

/** Rows that are read for a count that no index has. */
const COUNTED_MAX = 20_000;
/** Errors that are told apart for one job type, and groups of an answer. */
const ERRORS_OF_TYPE_MAX = 10;
const GROUPS_MAX = 500;
/** The message of a group is what so many of its messages share, in their first characters. */
const SAMPLES = 10;
const MESSAGE_LENGTH_MAX = 1_000;

const POSTPONED = [JOB_STATES.indexOf('CREATED'), JOB_STATES.indexOf('TIMED_OUT'), UNPARKED_JOB].map((state) => state + BACKING_OFF);
const WITH_TASK = `LEFT JOIN element_count c ON c.definition = x.key AND c.element = '${JOB_TASK_ID}'`;
const PARKED = `(SELECT o.key, o.run_state FROM job o
  WHERE o.ended IS NULL AND o.type = x.name AND o.definition = x.key AND o.state = ${PARKED_JOB} LIMIT ${COUNTED_MAX}) p`;
const parkedIn = (state: RunState): string => `(SELECT count(*) FROM ${PARKED} WHERE p.run_state = ${runStateNumber(state)})`;
/** A job that was handed back is postponed, which the statistic `jobs` counts as a backoff. */
const LACKING_WORKER = `(SELECT count(*) FROM (SELECT ${IS_LACKING_WORKER} AS lacks FROM job o WHERE o.ended IS NULL AND o.type = x.name
  AND o.definition = x.key AND o.state IN (${POSTPONED.join()}) LIMIT ${COUNTED_MAX}) p WHERE lacks)`;
const TERMINATED = `SELECT x.definition, count(*) AS seen,
  count(CASE WHEN coalesce(r.failed, 0) = 0 AND coalesce(x.moved, r.retried_as) IS NULL AND x.end_unknown = 0 THEN 1 END) AS canceled
  FROM (SELECT x.key, x.definition, x.end_unknown, x.moved_to AS moved FROM instance x WHERE x.state = 2 ORDER BY x.started DESC LIMIT ${COUNTED_MAX}) x
  LEFT JOIN run r ON r.key = x.key GROUP BY x.definition`;

export function* runTypes(_numbers: PartitionNumbers, _about: Statistics['runTypes']['about'], condition: Condition): Items<'runTypes'> {
  const found = yield* condition('processDefinitions', { versionTag: JOB_VERSION_TAG });
  if (isProblem<QueryProblem>(found)) return found;
  const terminated = new Map((yield query(TERMINATED)).map((row) => [row['definition'], row]));
  const isCut = [...terminated.values()].reduce((sum, { seen }) => sum + Number(seen), 0) >= COUNTED_MAX;
  const sql = `SELECT x.key, x.name, x.tenant, c.completed, c.canceled, (SELECT count(*) FROM ${PARKED}) AS parked,
    ${parkedIn('DELAYED')} AS delayed, ${parkedIn('SLEEPING')} AS sleeping, ${parkedIn('RETRYING')} AS retrying,
    (SELECT count(*) FROM run r WHERE ${IS_UNRETRIED_FAILURE} AND r.definition = x.key) AS failed,
    ${LACKING_WORKER} AS lacking
    FROM definition x ${WITH_TASK} WHERE ${found.text}`;
  return (yield query(sql, found.parameters)).map((row) => ({
    type: String(row['name']),
    tenantId: String(row['tenant']),
    delayed: Number(row['delayed']),
    sleeping: Number(row['sleeping']),
    retryingStep: Number(row['retrying']),
    inLine: Number(row['parked']) - Number(row['delayed']) - Number(row['sleeping']) - Number(row['retrying']),
    hasMoreParked: Number(row['parked']) >= COUNTED_MAX,
    completed: Number(row['completed']),
    failed: Number(row['failed']),
    lackingWorker: Number(row['lacking']),
    canceled: Number(terminated.get(row['key'])?.['canceled'] ?? 0),
    hasMoreCanceled: isCut && Number(row['canceled']) > Number(row['failed']),
  }));
}

const SUMS = 'sum(runs) AS runs, sum(incidents) AS incidents, min(first) AS first, max(last) AS last, min(one) AS one, max(other) AS other';
const ERRORS = `SELECT definition, hash, ${SUMS}, row_number() OVER (PARTITION BY definition ORDER BY sum(runs) DESC, hash) AS place FROM (
  SELECT r.definition, r.error_hash AS hash, count(*) AS runs, 0 AS incidents, min(r.ended) AS first, max(r.ended) AS last,
    CAST(NULL AS TEXT) AS one, CAST(NULL AS TEXT) AS other FROM run r WHERE ${IS_UNRETRIED_FAILURE} GROUP BY r.definition, r.error_hash
  UNION ALL SELECT definition, hash, count(*), count(*), min(created), max(created), min(message), max(message)
    FROM incident WHERE state = 0 AND element = '${JOB_TASK_ID}' GROUP BY definition, hash) u GROUP BY definition, hash`;
const LATEST = `SELECT substr(j.error_message, 1, ${MESSAGE_LENGTH_MAX}) AS message FROM (SELECT r.key FROM run r
  WHERE ${IS_UNRETRIED_FAILURE} AND r.definition = ? AND r.error_hash = ? ORDER BY r.ended DESC LIMIT ${SAMPLES}) s
  JOIN job j ON j.key = (SELECT max(o.key) FROM job o WHERE o.instance = s.key)`;

/** Of the latest runs with an error, so many are looked at for one that no other has called. */
const ROOTS_LOOKED_FOR_MAX = 1_000;
const ANY_ROOT = `SELECT 1 FROM (SELECT r.key FROM run r WHERE ${IS_UNRETRIED_FAILURE} AND r.definition = ? AND r.error_hash = ?
  ORDER BY r.ended DESC LIMIT ${ROOTS_LOOKED_FOR_MAX}) s JOIN instance i ON i.key = s.key WHERE i.parent IS NULL LIMIT 1`;

export function* runErrors(
  _numbers: PartitionNumbers,
  { type, tenantId }: Statistics['runErrors']['about'],
  condition: Condition,
): Items<'runErrors'> {
  const found = yield* condition('processDefinitions', { versionTag: JOB_VERSION_TAG, name: type, tenantId });
  if (isProblem<QueryProblem>(found)) return found;
  const sql = `SELECT x.key, x.name, x.tenant, c.last_completed, CASE WHEN place <= ${ERRORS_OF_TYPE_MAX} THEN hash END AS code, ${SUMS}
    FROM (${ERRORS}) g JOIN definition x ON x.key = g.definition ${WITH_TASK} WHERE ${found.text}
    GROUP BY 1, 2, 3, 4, 5 ORDER BY min(place) LIMIT ${GROUPS_MAX}`;
  const groups: Statistics['runErrors']['item'][] = [];
  for (const row of yield query(sql, found.parameters)) groups.push(yield* groupOf(row));
  return groups;
}

function* groupOf({ key = null, code = null, ...row }: SqlRow): Statements<Statistics['runErrors']['item']> {
  const dateOf = (ms: SqlValue | undefined): string => new Date(Number(ms)).toISOString();
  const latest = code === null ? [] : yield query(LATEST, [key, code]);
  const messages = [row['one'], row['other'], ...latest.map(({ message }) => message)].filter((text) => typeof text === 'string');
  const [first = '', ...others] = code === null ? [] : messages.map((text) => text.slice(0, MESSAGE_LENGTH_MAX));
  return {
    type: String(row['name']),
    tenantId: String(row['tenant']),
    errorHashCode: code === null ? null : Number(code),
    errorPattern: errorPattern(first),
    commonErrorMessage: others.reduce(commonMessage, first),
    count: Number(row['runs']),
    incidentCount: Number(row['incidents']),
    isRetriable: latest.length === 0 || (yield query(ANY_ROOT, [key, code])).length > 0,
    firstFailureTime: dateOf(row['first']),
    lastFailureTime: dateOf(row['last']),
    lastCompletionTime: row['last_completed'] === null ? null : dateOf(row['last_completed']),
  };
}

export function* expiredOutput(_numbers: PartitionNumbers, { counter }: Statistics['expiredOutput']['about']): Items<'expiredOutput'> {
  if ((yield* readNumber(HAS_REMOVED_RUNS)) === undefined) return [];
  return (yield query('SELECT key FROM run WHERE key = ? AND output_expired = 1', [counter])).map(() => ({ counter }));
}
