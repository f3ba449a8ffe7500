/**
 * Deletes old process instances. An instance is deleted together with all that it called, and only
 * when the one that nobody called has ended.
 */

import { RUN_KEEP_MS_MIN } from '../../../core/protocol/values/job-options.ts';
import { type Dialect, isAmong } from './dialect.ts';
import { releaseLongValues } from './long-values.ts';
import { COMPLETE_SINCE, HAS_REMOVED_RUNS, POSITION, readNumber, remember, remembered } from './meta.ts';
import { RELEASES_KEPT_MS } from './object-releases.ts';
import type { OpenSize } from './open-size.ts';
import { OUTDATED_NOTES, removalNote } from './removed-runs.ts';
import { TABLES_OF_INSTANCE } from './schema.ts';
import { change, query, type SqlRow, type Statement, type Statements } from './statements.ts';
import { deletePacks, hasPacks } from './variable-packs.ts';

/** How much history is kept. */
export interface Retention {
  /** What has ended is deleted after this time, in milliseconds. */
  readonly keepMs: number;
  /** The oldest of it is deleted before when it is larger in all partitions together, in bytes. Open instances do not count. */
  readonly keepBytes: number;
  /** The same for the whole history, with the open instances: what the disk has room for. Default: no limit. */
  readonly roomBytes?: number;
}

/** Instances that one transaction deletes: some milliseconds of work. */
const INSTANCES_PER_SLICE = 200;
/** Messages that do not belong to an instance, the same. */
const MESSAGES_PER_SLICE = 1000;
/** Evaluated decisions that do not belong to an instance, the same. */
const EVALUATIONS_PER_SLICE = 1000;
/** Failures of jobs, the same. */
const FAILURES_PER_SLICE = 1000;
/** Items of batch operations, the same. */
const BATCH_ITEMS_PER_SLICE = 1000;
/** Ends of references to objects, the same. */
const RELEASES_PER_SLICE = 1000;
/** Notes of removed runs, the same. */
const NOTES_PER_SLICE = 1000;

/**
 * Deletes some of what is too old or too much, in one transaction. Returns whether there may be more: then
 * call it again after other work. `partitions`: how many share the size, if they have a database each.
 */
export function* deleteSlice(
  dialect: Dialect,
  retention: Retention,
  nowMs: number,
  partitions: number,
  open: OpenSize,
): Statements<boolean> {
  const { keepMs, keepBytes, roomBytes = Number.POSITIVE_INFINITY } = retention;
  const [used] = yield query(dialect.usedBytes);
  const [bytes, shares] = [Number(used?.['bytes']), Math.max(partitions, Number(used?.['partitions']))];
  const openBytes = bytes > keepBytes / shares ? yield* open.measure(dialect, nowMs) : 0;
  const isLarge = bytes > roomBytes / shares || (openBytes !== undefined && bytes - openBytes > keepBytes / shares);
  const until = nowMs - (isLarge ? Math.min(keepMs, RUN_KEEP_MS_MIN) : keepMs);
  const hasMessages = yield* deleteMessages(dialect, until);
  const hasEvaluations = yield* deleteEvaluations(dialect, until);
  yield change('DELETE FROM deed WHERE at < ?', [nowMs - keepMs]);
  const hasBatches = yield* deleteBatchItems(dialect, nowMs - keepMs);
  const hasInstances = yield* deleteInstances(dialect, until, nowMs);
  const hasRuns = yield* deleteExpiredRuns(dialect, nowMs);
  const hasFailures = yield* deleteJobFailures(dialect, until);
  const hasReleases = yield* deleteReleases(dialect, nowMs - RELEASES_KEPT_MS);
  const hasNotes = yield* deleteRemovalNotes(dialect, nowMs);
  const found = [hasReleases, hasFailures, hasMessages, hasEvaluations, hasBatches, hasInstances, hasRuns, hasNotes];
  return openBytes === undefined || found.includes(true);
}

function* deleteRemovalNotes(dialect: Dialect, nowMs: number): Statements<boolean> {
  if ((yield* readNumber(HAS_REMOVED_RUNS)) === undefined) return false;
  const found = yield query(`${OUTDATED_NOTES} LIMIT ?`, [nowMs, NOTES_PER_SLICE]);
  if (found.length > 0) yield deleteRows(dialect, 'removed_run', 'key', keysOf(found));
  return found.length > 0;
}

function* deleteReleases(dialect: Dialect, until: number): Statements<boolean> {
  const found = yield query('SELECT key FROM object_release WHERE at < ? LIMIT ?', [until, RELEASES_PER_SLICE]);
  if (found.length > 0) yield deleteRows(dialect, 'object_release', 'key', keysOf(found));
  return found.length > 0;
}

/** Deletes the oldest messages that have expired and were published before a time. */
function* deleteMessages(dialect: Dialect, until: number): Statements<boolean> {
  const found = yield query('SELECT key FROM message WHERE state = 1 AND published < ? ORDER BY published LIMIT ?', [
    until,
    MESSAGES_PER_SLICE,
  ]);
  yield deleteRows(dialect, 'message', 'key', keysOf(found));
  return found.length > 0;
}

/** Deletes the oldest evaluated decisions that a client asked for, and no instance. */
function* deleteEvaluations(dialect: Dialect, until: number): Statements<boolean> {
  const found = yield query('SELECT key FROM evaluation WHERE instance IS NULL AND evaluated < ? ORDER BY evaluated LIMIT ?', [
    until,
    EVALUATIONS_PER_SLICE,
  ]);
  yield deleteRows(dialect, 'evaluation', 'key', keysOf(found));
  return found.length > 0;
}

/** Deletes the oldest failures of jobs, also of running instances: a job can fail without end. */
function* deleteJobFailures(dialect: Dialect, until: number): Statements<boolean> {
  const found = yield query('SELECT key FROM job_failure WHERE at < ? ORDER BY at LIMIT ?', [until, FAILURES_PER_SLICE]);
  yield deleteRows(dialect, 'job_failure', 'key', keysOf(found));
  return found.length > 0;
}

/** Deletes items of the oldest batch operation that ended before a time, and the operation with the last of them. */
function* deleteBatchItems(dialect: Dialect, until: number): Statements<boolean> {
  const [oldest] = yield query('SELECT key FROM batch_operation WHERE ended < ? ORDER BY ended LIMIT 1', [until]);
  if (oldest === undefined) return false;
  const key = Number(oldest['key']);
  const items = yield query('SELECT key FROM batch_item WHERE operation = ? LIMIT ?', [key, BATCH_ITEMS_PER_SLICE]);
  yield deleteRows(dialect, 'batch_item', 'key', keysOf(items));
  if (items.length < BATCH_ITEMS_PER_SLICE) yield deleteRows(dialect, 'batch_operation', 'key', [key]);
  return true;
}

/** Deletes the oldest instances that ended before a time. */
function* deleteInstances(dialect: Dialect, until: number, nowMs: number): Statements<boolean> {
  const roots = yield query(
    `SELECT key, ended, (SELECT 1 FROM instance c WHERE c.root = i.key LIMIT 1) AS calls
      FROM instance i WHERE root IS NULL AND ended < ? ORDER BY ended LIMIT ?`,
    [until, INSTANCES_PER_SLICE],
  );
  const lastEndedMs = yield* deleteTrees(dialect, roots, nowMs);
  if (lastEndedMs > ((yield* readNumber(COMPLETE_SINCE)) ?? 0)) yield remember(COMPLETE_SINCE, lastEndedMs);
  return roots.length > 0;
}

/** Deletes runs whose option `keep` is over. */
function* deleteExpiredRuns(dialect: Dialect, nowMs: number): Statements<boolean> {
  const roots = yield query(
    `SELECT i.key, i.ended, (SELECT 1 FROM instance c WHERE c.root = i.key LIMIT 1) AS calls
      FROM run r JOIN instance i ON i.key = r.key WHERE r.expires < ? AND +i.ended IS NOT NULL ORDER BY r.expires LIMIT ?`,
    [nowMs, INSTANCES_PER_SLICE],
  );
  if (roots.length === 0) return false;
  for (const statement of supersedeEarlierRuns(dialect, keysOf(roots))) yield statement;
  yield* deleteTrees(dialect, roots, nowMs);
  return true;
}

/** In the column `superseded` of a run: a later run with its id was deleted. For `work`, that one had completed or failed. */
const SUPERSEDED_IN = { work: 1, id: 2 } as const;

/**
 * Marks the run that would otherwise become the newest with the id of one of these, and the same among those that were not canceled.
 * A called run has only its caller's id.
 */
export function supersedeEarlierRuns(dialect: Dialect, keys: readonly number[]): Statement[] {
  const { work, id } = SUPERSEDED_IN;
  const standsForWork = (run: string): string =>
    `(+${run}.state = 1 OR EXISTS (SELECT 1 FROM run r WHERE r.key = ${run}.key AND (r.failed = 1 OR r.superseded = ${work})))`;
  const mark = (value: number, counts: (run: string) => string): Statement =>
    change(
      markSuperseded(
        value,
        `SELECT (SELECT o.key FROM instance o WHERE o.business = i.business AND o.key < i.key
          AND +o.definition = i.definition AND +o.root IS NULL AND +o.ended IS NOT NULL AND ${counts('o')} ORDER BY o.key DESC LIMIT 1)
        FROM instance i WHERE ${isAmong(dialect, 'i.key')} AND +i.root IS NULL AND ${counts('i')}`,
      ),
      [JSON.stringify(keys)],
    );
  return [mark(id, () => '1 = 1'), mark(work, standsForWork)];
}

/** The same for one run, whose successor is in another partition. */
export function supersedeRun(key: number, isOutdated: boolean): Statement {
  return change(markSuperseded(SUPERSEDED_IN[isOutdated ? 'work' : 'id'], '?'), [key]);
}

function markSuperseded(value: number, keys: string): string {
  const { work } = SUPERSEDED_IN;
  return `INSERT INTO run (key, instance, superseded) SELECT key, key, ${value} FROM instance WHERE key IN (${keys})
    ON CONFLICT (key) DO UPDATE SET superseded = CASE WHEN run.superseded = ${work} THEN ${work} ELSE ${value} END`;
}

/** Deletes one slice of instances with what they have called. Returns when the last root that is gone had ended; 0 if none is. */
function* deleteTrees(dialect: Dialect, roots: readonly SqlRow[], nowMs: number): Statements<number> {
  const deleted: number[] = [];
  let lastEndedMs = 0;
  for (const { key = null, ended, calls } of roots) {
    // Called instances go first. A large tree needs several slices, and its root the last one.
    const room = INSTANCES_PER_SLICE - deleted.length;
    if (calls !== null)
      deleted.push(...keysOf(yield query('SELECT key FROM instance WHERE root = ? ORDER BY key DESC LIMIT ?', [key, room])));
    if (deleted.length >= INSTANCES_PER_SLICE) break;
    deleted.push(Number(key));
    lastEndedMs = Number(ended);
  }
  const marks = yield* remembered();
  if (deleted.length > 0 && marks.has(HAS_REMOVED_RUNS)) {
    const keys = { text: `SELECT CAST(m.value AS BIGINT) FROM ${dialect.items('?1')}`, parameters: [JSON.stringify(deleted)] };
    yield removalNote('expiry', keys, { position: Number(marks.get(POSITION) ?? 0), timestampMs: nowMs });
  }
  yield releaseLongValues({ text: isAmong(dialect, 'instance'), parameters: [JSON.stringify(deleted)] });
  if (hasPacks(dialect, marks))
    yield* deletePacks({ text: `SELECT m.value FROM ${dialect.items('?')}`, parameters: [JSON.stringify(deleted)] });
  for (const table of TABLES_OF_INSTANCE) yield deleteRows(dialect, table, 'instance', deleted);
  yield deleteRows(dialect, 'instance', 'key', deleted);
  return lastEndedMs;
}

function deleteRows(dialect: Dialect, table: string, column: string, values: readonly number[]): Statement {
  return change(`DELETE FROM ${table} WHERE ${isAmong(dialect, column)}`, [JSON.stringify(values)]);
}

function keysOf(rows: readonly SqlRow[]): readonly number[] {
  return rows.map(({ key }) => Number(key));
}
