/**
 * The history's table `object_release`. A client's payload codec can store large payloads as objects outside the broker, and leave only a
 * reference in a variable. This table has the last time at which the engine's state dropped a reference to each object. A backup from
 * before that time still needs the object, so the clean-up of objects reads this table, and its rows outlive their instances.
 *
 * An object is identified by its prefix: the first 12 hexadecimal digits of its id, as a number.
 */
import type { Dialect } from './dialect.ts';
import { date, integer } from './field.ts';
import { change, type Statement } from './statements.ts';

/** How long a row is kept, in milliseconds. It covers a yearly backup. */
export const RELEASES_KEPT_MS = 400 * 86_400_000;
/** The prefix that stands for all objects: records are missing, so a reference to any object may have been dropped at that time. */
export const ANY_OBJECT = -1;

/** The fields by which queries read the table. */
export const objectReleases = { prefix: integer, releaseTime: date } as const;

export const objectReleaseSource = {
  from: 'object_release x',
  key: 'x.key',
  tenant: 'CAST(NULL AS TEXT)',
  // The parentheses make this an ordinary column for sorting. The bare key would be sorted partition by partition, not by value.
  columns: { prefix: '(x.key)', releaseTime: 'x.at' },
};

/** Sets the release time of some objects, unless they have a later one. `prefixes` must have no duplicates. `condition` is SQL. */
export function noteReleases({ items }: Dialect, prefixes: readonly number[], atMs: number, condition = 'TRUE'): Statement {
  const text = `INSERT INTO object_release SELECT CAST(m.value AS BIGINT), CAST(? AS BIGINT) FROM ${items('?')} WHERE ${condition}
    ON CONFLICT (key) DO UPDATE SET at = excluded.at WHERE excluded.at > object_release.at`;
  return change(text, [atMs, JSON.stringify(prefixes)]);
}
