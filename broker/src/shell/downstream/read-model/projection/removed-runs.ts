/** Notes the instances that leave the lists without a change of their own, so that watches can report them. */
import { HAS_REMOVED_RUNS } from '../meta.ts';
import { change } from '../statements.ts';
import type { Tables } from './tables.ts';

/** A watch that was away for longer misses them. Milliseconds. */
const KEPT_MS = 24 * 3_600_000;
/** The oldest notes that each new one may replace. */
const REPLACED_MAX = 100;

const FORGET = `DELETE FROM removed_run WHERE at < ? AND key IN (SELECT key FROM removed_run ORDER BY position LIMIT ${REPLACED_MAX})`;

/** `keys`: SQL that selects them by the parameter `?1`, which is `key`. */
export function noteRemoved(
  tables: Tables,
  { position, timestampMs }: { readonly position: number; readonly timestampMs: number },
  key: number,
  keys = '?1',
): void {
  if (!tables.marks.has(HAS_REMOVED_RUNS)) return;
  const note = `INSERT INTO removed_run (key, definition, started, position, at)
    SELECT key, definition, started, CAST(?2 AS BIGINT), CAST(?3 AS BIGINT) FROM instance WHERE key IN (${keys}) AND state != 0
    ON CONFLICT (key) DO NOTHING`;
  tables.add(change(FORGET, [timestampMs - KEPT_MS]));
  tables.add(change(note, [key, position, timestampMs]));
}
