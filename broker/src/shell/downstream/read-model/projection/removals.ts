/** Projects that runs leave the lists: they are deleted, get a new key, or are superseded by the retry of their caller. */
import { markOf } from '../../../../core/protocol/entry-values.ts';
import { ENTRY_KINDS } from '../../../../core/protocol/values/journal.ts';
import { ENTRY_STATES } from '../journal-collection.ts';
import { HAS_REMOVED_RUNS } from '../meta.ts';
import { type Removal, removalNote } from '../removed-runs.ts';
import { change } from '../statements.ts';
import type { Tables } from './tables.ts';

/** The highest value of a column among the finished steps, sleeps and waits of the caller. */
const lastFinished = (column: string): string => `(SELECT coalesce(max(+e.${column}), -1) FROM journal_entry e
  WHERE e.instance = ?1 AND e.place IS NOT NULL AND e.kind != ${ENTRY_KINDS.indexOf('CALL')}
  AND e.state = ${ENTRY_STATES.indexOf('COMPLETED')})`;

/** The caller has gone on after the end of the child `i`, so a retry keeps that outcome, unless the caller was undone. */
const IS_HANDLED = `i.key < ${lastFinished('key')} AND i.ended <= ${lastFinished('started')}
  AND NOT EXISTS (SELECT 1 FROM journal_entry e WHERE e.instance = ?1 AND e.correlation = '${markOf('UNDOING')}')`;

const FAILED_DESCENDANTS = `WITH RECURSIVE tree (key) AS (SELECT i.key FROM instance i WHERE i.parent = ?1 AND NOT (${IS_HANDLED})
  UNION ALL SELECT c.key FROM tree JOIN instance c ON c.parent = tree.key)
  SELECT key FROM tree WHERE EXISTS (SELECT 1 FROM run r WHERE r.key = tree.key AND +r.failed = 1 AND r.retried_as IS NULL)`;

/** `keys`: SQL that selects the runs by the parameter `?1`, which is `key`. */
export function noteRemoved(tables: Tables, removal: Removal, key: number, keys = '?1'): void {
  if (tables.marks.has(HAS_REMOVED_RUNS)) tables.add(removalNote('removal', { text: keys, parameters: [key] }, removal));
}

/** A child cannot be retried itself, so its failure ends with the retry of a caller. Its next key is then empty. */
export function supersedeFailedDescendants(tables: Tables, removal: Removal, callerKey: number): void {
  if (!tables.marks.has(HAS_REMOVED_RUNS)) return;
  noteRemoved(tables, removal, callerKey, FAILED_DESCENDANTS);
  tables.add(change(`UPDATE run SET retried_as = '' WHERE key IN (${FAILED_DESCENDANTS})`, [callerKey]));
}
