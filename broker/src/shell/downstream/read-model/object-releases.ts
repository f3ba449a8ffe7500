/** When the state has last dropped a reference to each object of the codec. It outlives instances, because backups do. */
import type { Dialect } from './dialect.ts';
import { date, integer } from './field.ts';
import { change, type Statement } from './statements.ts';

/** In milliseconds. It covers a yearly backup. */
export const RELEASES_KEPT_MS = 400 * 86_400_000;
/** In place of a prefix: records are lost, so a reference to any object may have ended at that time. */
export const ANY_OBJECT = -1;

/** See the value type OBJECT_REFERENCE. */
export const objectReleases = { prefix: integer, releaseTime: date } as const;

export const objectReleaseSource = {
  from: 'object_release x',
  key: 'x.key',
  tenant: 'CAST(NULL AS TEXT)',
  // A sort by the bare key goes partition by partition.
  columns: { prefix: '(x.key)', releaseTime: 'x.at' },
};

/** `prefixes` has none twice. `condition` is SQL. */
export function noteReleases({ items }: Dialect, prefixes: readonly number[], atMs: number, condition = 'TRUE'): Statement {
  const text = `INSERT INTO object_release SELECT CAST(m.value AS BIGINT), CAST(? AS BIGINT) FROM ${items('?')} WHERE ${condition}
    ON CONFLICT (key) DO UPDATE SET at = excluded.at WHERE excluded.at > object_release.at`;
  return change(text, [atMs, JSON.stringify(prefixes)]);
}
