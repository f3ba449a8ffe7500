/**
 * The state of a run is in the row of its job, and to read that is too slow for each of a million. These conditions follow from a filter,
 * so they change no answer, and let indexes rule out most runs first.
 */
import type { RunState } from '../../../../core/protocol/values/run.ts';
import { BACKING_OFF, PARKED_JOB } from '../collections.ts';
import type { Dialect } from '../dialect.ts';
import { HAS_RUNS, readNumber } from '../meta.ts';
import { query, type Sql, type Statements } from '../statements.ts';
import { ALL, among, isObject, joined, type LooseFilter } from './conditions.ts';
import { IS_UNRETRIED_FAILURE } from './run-sql.ts';

/** So many candidates are named by their keys. */
const LOOKED_UP_MAX = 2_000;
/** So many are kept as a set, while an index gives the order. Of more, only the first and the last key are used. */
const COLLECTED_MAX = 100_000;

const TAGGED = 'SELECT instance AS key FROM run_tag WHERE tag = ?';
const OPEN = 'x.state = 0';
const openJobs = (condition: string): string => `SELECT o.instance AS key FROM definition f CROSS JOIN job o
  WHERE o.ended IS NULL AND o.type = f.name AND o.definition = f.key AND ${condition}`;

/** What the row of the instance says in each state, and a SELECT of at least the keys of its runs that were not retried. */
const STATES: Readonly<Record<RunState, { readonly row: string; readonly keys?: string }>> = {
  DELAYED: { row: OPEN, keys: 'SELECT instance AS key FROM timer WHERE instance IS NOT NULL' },
  WAITING: { row: OPEN },
  RUNNING: { row: OPEN, keys: 'SELECT instance AS key FROM job WHERE ended IS NULL AND deadline IS NOT NULL' },
  SLEEPING: { row: OPEN, keys: openJobs(`o.state = ${PARKED_JOB}`) },
  RETRYING: { row: OPEN, keys: openJobs(`(o.state >= ${BACKING_OFF} OR o.state = ${PARKED_JOB})`) },
  COMPLETED: { row: 'x.state = 1' },
  FAILED: {
    row: 'x.state != 1',
    keys: `SELECT r.key FROM :runRows r WHERE ${IS_UNRETRIED_FAILURE} UNION ALL SELECT instance FROM incident WHERE state = 0`,
  },
  CANCELED: { row: 'x.state = 2', keys: 'SELECT key FROM instance WHERE state = 2' },
};

const plain = (text: string): Sql => ({ text, parameters: [] });

/** `own`: the condition of the filter. Its SELECT of keys is left out, because that has other instances than runs, too. */
export function* withRunCandidates(dialect: Dialect, own: Sql, filter: LooseFilter = {}): Statements<Sql> {
  const { text, parameters } = joined('AND', [yield* candidates(dialect, filter), own]);
  return { text, parameters };
}

function* candidates(dialect: Dialect, filter: LooseFilter): Statements<Sql> {
  const { state, tags, nextKey, processInstanceKey } = filter;
  if (processInstanceKey !== undefined) return ALL;
  const words = [isObject(state) ? state['$in'] : state].flat();
  const isKnown = words.every((word) => typeof word === 'string' && Object.hasOwn(STATES, word));
  const states = isKnown ? [...new Set(words)].map((word) => STATES[word as RunState]) : [];
  const ofTags = yield* withTags(dialect, [tags ?? []].flat().map(String));
  if (states.length === 0) return ofTags;
  const rows = joined('OR', [...new Set(states.map(({ row }) => row))].map(plain));
  const hasKeys = isObject(nextKey) && nextKey['$exists'] === false && states.every(({ keys }) => keys !== undefined);
  const keys = hasKeys ? yield* amongKeys(dialect, plain(states.map((one) => one.keys).join(' UNION ALL '))) : ALL;
  return joined('AND', [keys, rows, ofTags]);
}

/** The rarest tag names the candidates. */
function* withTags(dialect: Dialect, tags: readonly string[]): Statements<Sql> {
  // To look for a text costs much less than to parse the list.
  const texts = tags.map((tag) => ({ text: `${dialect.indexOf}(x.tags, ?) > 0`, parameters: [JSON.stringify(tag)] }));
  if (tags.length === 0 || (yield* readNumber(HAS_RUNS)) === undefined) return joined('AND', texts);
  let rarest = { tag: '', count: COLLECTED_MAX + 1 };
  for (const tag of new Set(tags)) {
    const [found] = yield query(`SELECT count(*) AS count FROM (${TAGGED} LIMIT ?) c`, [tag, rarest.count]);
    const count = Number(found?.['count']);
    if (tag === tags[0] || count < rarest.count) rarest = { tag, count };
  }
  return joined('AND', [yield* amongKeys(dialect, { text: TAGGED, parameters: [rarest.tag] }), ...texts]);
}

/** A plus keeps SQLite to the index that gives the order. */
function* amongKeys(dialect: Dialect, { text: select, parameters }: Sql): Statements<Sql> {
  const keys = (yield query(`${select} LIMIT ${LOOKED_UP_MAX + 1}`, parameters)).map(({ key }) => Number(key));
  if (keys.length <= LOOKED_UP_MAX) return yield* withTimes(among(dialect, 'x.key', keys));
  const [all = {}] = yield query(`SELECT count(*) AS count, min(c.key) AS first, max(c.key) AS last FROM (${select}) c`, parameters);
  if (Number(all['count']) <= COLLECTED_MAX)
    return yield* withTimes({ text: `x.key IN (${select})`, parameters }, { text: `(+x.key) IN (${select})`, parameters });
  return { text: '+x.key BETWEEN ? AND ?', parameters: [Number(all['first']), Number(all['last'])] };
}

/** The runs of an outage are close in time, so little of an index by time is read. */
function* withTimes(lookup: Sql, condition = lookup): Statements<Sql> {
  const [times = {}] = yield query(
    `SELECT min(x.started) AS first, max(x.started) AS last FROM instance x WHERE ${lookup.text}`,
    lookup.parameters,
  );
  return joined('AND', [{ text: 'x.started BETWEEN ? AND ?', parameters: [Number(times['first']), Number(times['last'])] }, condition]);
}
