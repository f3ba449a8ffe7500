/**
 * Speeds up searches of runs (enqueued jobs) in the history. A run's state is in its job's row, which is too slow to read for each of a
 * million instances. So this adds conditions that the filter implies: they change no answer, but let indexes select few candidates first.
 */
import { SEQUENCE_PREFIX } from '../../../../core/protocol/job-definition.ts';
import type { RunState } from '../../../../core/protocol/values/run.ts';
import { BACKING_OFF, PARKED_JOB } from '../collections.ts';
import type { Dialect } from '../dialect.ts';
import { query, type Sql, type Statements } from '../statements.ts';
import { ALL, among, isObject, joined, type LooseFilter } from './conditions.ts';
import { changedBetween } from './run-changes.ts';
import { IS_UNRETRIED_FAILURE } from './run-sql.ts';

/** Up to so many candidates are fetched, and listed in the query by their keys. */
const LOOKED_UP_MAX = 2_000;
/** Up to so many candidates form a set that a scan in sort order is tested against. Of more, only the range of their keys is used. */
const COLLECTED_MAX = 100_000;
/** The factor by which a count's limit grows. Two steps lead from `LOOKED_UP_MAX` almost to `COLLECTED_MAX`. */
const LIMIT_GROWTH = 7;

const TAGGED = 'SELECT instance AS key FROM run_tag WHERE tag = ?';
const QUEUED = 'SELECT r.key FROM run r WHERE r.queue = ?';
const OPEN = 'x.state = 0';
const openJobs = (condition: string): string => `SELECT o.instance AS key FROM definition f CROSS JOIN job o
  WHERE o.ended IS NULL AND o.type = f.name AND o.definition = f.key AND ${condition}`;

/** For each state of a run: a condition on its instance's row, and a SELECT of at least the keys of such runs that were not retried. */
const STATES: Readonly<Record<RunState, { readonly row: string; readonly keys?: string }>> = {
  DELAYED: { row: OPEN, keys: 'SELECT instance AS key FROM timer WHERE instance IS NOT NULL' },
  WAITING: { row: OPEN },
  RUNNING: { row: OPEN, keys: 'SELECT instance AS key FROM job WHERE ended IS NULL AND deadline IS NOT NULL' },
  SLEEPING: { row: OPEN, keys: openJobs(`o.state = ${PARKED_JOB}`) },
  RETRYING: { row: OPEN, keys: openJobs(`(o.state >= ${BACKING_OFF} OR o.state = ${PARKED_JOB})`) },
  COMPLETED: { row: 'x.state = 1' },
  FAILED: {
    row: 'x.state != 1',
    keys: `SELECT r.key FROM run r WHERE ${IS_UNRETRIED_FAILURE} UNION ALL SELECT instance FROM incident WHERE state = 0`,
  },
  CANCELED: { row: 'x.state = 2', keys: 'SELECT key FROM instance WHERE state = 2' },
};

const plain = (text: string): Sql => ({ text, parameters: [] });
const OPEN_INSTANCES = plain(`SELECT x.key FROM instance x WHERE ${OPEN}`);

/** What follows from a part of a filter. */
interface Candidates {
  /** Selects at least the keys of the matching runs. */
  readonly keys?: Sql | undefined;
  /** A cheap condition on the row of the instance. */
  readonly row?: Sql;
}

/**
 * Adds the narrowing conditions to `own`, the filter's condition. The SELECT of keys that `own` may have is dropped, because it includes
 * instances that are no runs. `isLaterPage`: a cursor says where to begin. Collecting all candidates for each page would make a list cost
 * the square of its length.
 */
export function* withRunCandidates(dialect: Dialect, own: Sql, filter: LooseFilter = {}, isLaterPage = false): Statements<Sql> {
  const isOne = filter['processInstanceKey'] !== undefined;
  const parts = isOne
    ? []
    : [
        ofChanges(filter),
        ofQueue(filter),
        ofSequences(dialect, filter),
        yield* ofTags(dialect, filter),
        ofStates(filter),
        yield* ofStart(filter),
      ];
  const { text, parameters } = joined('AND', [...parts.flatMap(({ row }) => row ?? []), own]);
  const selects = parts.flatMap(({ keys }) => keys ?? []);
  for (const select of selects) {
    const keys = (yield query(`${select.text} LIMIT ${LOOKED_UP_MAX + 1}`, select.parameters)).map(({ key }) => Number(key));
    // SQLite would prefer the index of a job type, unless a function hides the other conditions.
    if (keys.length <= LOOKED_UP_MAX)
      return joined('AND', [yield* withTimes(among(dialect, 'x.key', keys)), { text: `coalesce((${text}), FALSE)`, parameters }]);
  }
  const narrowed: Sql[] = [];
  const areOpen = filter['isOpen'] === true || statesOf(filter)?.every(({ row }) => row === OPEN) === true;
  for (const select of selects)
    narrowed.push(areOpen && (yield* outnumbersOpenRuns(select)) ? plain(OPEN) : yield* amongMany(select, isLaterPage));
  return joined('AND', [...narrowed, { text, parameters }]);
}

function ofQueue({ queue }: LooseFilter): Candidates {
  return typeof queue === 'string' ? { keys: { text: QUEUED, parameters: [queue] } } : {};
}

/** Runs of a sequence have a prefix in their business id. A search for all of them uses that index, and not all runs of the job type. */
function ofSequences({ like }: Dialect, { businessId }: LooseFilter): Candidates {
  if (!isObject(businessId) || businessId['$like'] !== `${SEQUENCE_PREFIX}*`) return {};
  const { text, parameters } = like('business', `${SEQUENCE_PREFIX}*`);
  return { keys: { text: `SELECT key FROM instance WHERE business IS NOT NULL AND ${text}`, parameters } };
}

/** Undefined unless the filter lists states. */
function statesOf({ state }: LooseFilter): readonly (typeof STATES)[RunState][] | undefined {
  const enumValues = [isObject(state) ? state['$in'] : state].flat();
  if (enumValues.length === 0 || !enumValues.every((enumValue) => typeof enumValue === 'string' && Object.hasOwn(STATES, enumValue)))
    return undefined;
  return [...new Set(enumValues)].map((enumValue) => STATES[enumValue as RunState]);
}

function ofStates(filter: LooseFilter): Candidates {
  const [states, { nextKey }] = [statesOf(filter), filter];
  if (states === undefined) return {};
  const hasKeys = isObject(nextKey) && nextKey['$exists'] === false && states.every(({ keys }) => keys !== undefined);
  return {
    keys: hasKeys ? plain(states.map(({ keys }) => keys).join(' UNION ALL ')) : undefined,
    row: joined('OR', [...new Set(states.map(({ row }) => row))].map(plain)),
  };
}

function ofChanges({ changeDate }: LooseFilter): Candidates {
  const [fromMs, untilMs] = ['$gte', '$lte'].map((name) => (isObject(changeDate) ? Date.parse(String(changeDate[name])) : Number.NaN));
  if (fromMs === undefined || Number.isNaN(fromMs)) return {};
  return { keys: changedBetween(fromMs, untilMs || Number.MAX_SAFE_INTEGER) };
}

/** Bounds the row's start by the filter's. A run that has moved here has a row that begins later than the run, so the bound is widened. */
function* ofStart({ startDate }: LooseFilter): Statements<Candidates> {
  const beforeMs = isObject(startDate) ? Date.parse(String(startDate['$lt'])) : Number.NaN;
  if (Number.isNaN(beforeMs)) return {};
  const [moved = {}] = yield query('SELECT max(started) AS last FROM instance WHERE enqueued < ?', [beforeMs]);
  return { row: { text: 'x.started <= ?', parameters: [Math.max(beforeMs, Number(moved['last']))] } };
}

/** The rarest tag names the candidates. */
function* ofTags(dialect: Dialect, filter: LooseFilter): Statements<Candidates> {
  const tags = [...new Set([filter['tags'] ?? []].flat().map(String))];
  // To look for a text costs much less than to parse the list.
  const row = joined(
    'AND',
    tags.map((tag) => ({ text: `${dialect.indexOf}(x.tags, ?) > 0`, parameters: [JSON.stringify(tag)] })),
  );
  if (tags[0] === undefined) return { row };
  let rarest = { tag: tags[0], count: COLLECTED_MAX + 1 };
  for (const tag of tags.length > 1 ? tags : []) {
    const count = yield* countUpTo({ text: TAGGED, parameters: [tag] }, rarest.count);
    if (count < rarest.count) rarest = { tag, count };
  }
  return { row, keys: { text: TAGGED, parameters: [rarest.tag] } };
}

function* countUpTo({ text: select, parameters }: Sql, limit: number): Statements<number> {
  const [found] = yield query(`SELECT count(*) AS count FROM (${select} LIMIT ?) c`, [...parameters, limit]);
  return Number(found?.['count']);
}

/**
 * Whether there are fewer open instances than candidates, since a queue or a tag also selects all its ended runs. Both are counted with a
 * growing limit, so this costs about as much as the smaller number.
 */
function* outnumbersOpenRuns(select: Sql): Statements<boolean> {
  for (let limit = LOOKED_UP_MAX; limit <= COLLECTED_MAX; limit *= LIMIT_GROWTH) {
    const [open, selected] = [yield* countUpTo(OPEN_INSTANCES, limit), yield* countUpTo(select, limit)];
    if (Math.min(open, selected) < limit) return open < selected;
  }
  return false;
}

/** The condition for many candidates. The unary plus keeps SQLite on the index that gives the sort order. */
function* amongMany({ text: select, parameters }: Sql, isLaterPage: boolean): Statements<Sql> {
  const read = isLaterPage ? `${select} LIMIT ${COLLECTED_MAX + 1}` : select;
  const [all = {}] = yield query(`SELECT count(*) AS count, min(c.key) AS first, max(c.key) AS last FROM (${read}) c`, parameters);
  const areMany = Number(all['count']) > COLLECTED_MAX;
  if (isLaterPage && areMany) return ALL;
  if (!isLaterPage && !areMany)
    return yield* withTimes({ text: `x.key IN (${select})`, parameters }, { text: `(+x.key) IN (${select})`, parameters });
  return { text: '+x.key BETWEEN ? AND ?', parameters: [Number(all['first']), Number(all['last'])] };
}

/** Adds the range of the candidates' start times. The runs of one outage are close in time, so little of the index by time is read. */
function* withTimes(lookup: Sql, condition = lookup): Statements<Sql> {
  const [times = {}] = yield query(
    `SELECT min(x.started) AS first, max(x.started) AS last FROM instance x WHERE ${lookup.text}`,
    lookup.parameters,
  );
  return joined('AND', [{ text: 'x.started BETWEEN ? AND ?', parameters: [Number(times['first']), Number(times['last'])] }, condition]);
}
