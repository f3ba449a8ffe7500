/** Projects that runs leave the lists: they are deleted, get a new key, or are superseded by the retry of their caller. */
import { HAS_REMOVED_RUNS } from '../meta.ts';
import { type Removal, removalNote } from '../removed-runs.ts';
import { change } from '../statements.ts';
import type { Tables } from './tables.ts';

const FAILED_DESCENDANTS = `WITH RECURSIVE tree (key) AS (SELECT key FROM instance WHERE parent = ?1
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
