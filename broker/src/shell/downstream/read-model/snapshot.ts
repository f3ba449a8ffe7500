/**
 * Brings the history's database in line with a snapshot of the engine's state, when records are missing from the log. Whatever is open in
 * the database and absent from the snapshot has ended, but nobody knows when and how.
 */

import { BATCH_OPERATION_STATES } from '../../../core/protocol/values/batch-operation.ts';
import { ELEMENT_TYPES } from '../../../core/protocol/values/process-instance.ts';
import { BATCH_ITEM_STATES } from './collections.ts';
import type { Dialect } from './dialect.ts';
import { ENTRY_STATES } from './journal-collection.ts';
import { change, type Statements } from './statements.ts';

/** Bodies of multi-instance activities are left out of the counts of elements, which count the instances inside them. */
const BODY = ELEMENT_TYPES.indexOf('MULTI_INSTANCE_BODY');
const ITEM_DONE = BATCH_ITEM_STATES.indexOf('COMPLETED');
const WITHDRAWN = ENTRY_STATES.indexOf('WITHDRAWN');
const OPERATION_DONE = BATCH_OPERATION_STATES.indexOf('COMPLETED');

/** A called instance takes its root from its caller, but in a snapshot the caller may come later. */
const SET_ROOTS = `WITH RECURSIVE tree (key, root) AS (
    SELECT c.key, r.key FROM instance c JOIN instance r ON r.key = c.parent WHERE c.state = 0 AND r.parent IS NULL
    UNION ALL SELECT c.key, tree.root FROM tree JOIN instance c ON c.parent = tree.key)
  UPDATE instance SET root = tree.root FROM tree WHERE instance.key = tree.key AND instance.root != tree.root`;

/** Clears what may have changed unseen: incident counts, timers, suspensions and batch operations. The snapshot writes it again. */
export function* beginSnapshot({ definition, temporary }: Dialect, nowMs: number): Statements<void> {
  yield change(definition(`CREATE ${temporary}TABLE IF NOT EXISTS present (key INTEGER PRIMARY KEY)`));
  yield change('DELETE FROM present');
  yield change('UPDATE instance SET incidents = 0 WHERE incidents > 0');
  yield change('UPDATE element SET incidents = 0, incident = NULL WHERE state = 0 AND incidents > 0');
  yield change('DELETE FROM timer');
  yield change('DELETE FROM suspension WHERE ended IS NULL');
  // The snapshot begins those again that still run.
  const open = '(SELECT key FROM batch_operation WHERE ended IS NULL)';
  yield change(`UPDATE batch_item SET state = ?, ended = ? WHERE ended IS NULL AND operation IN ${open}`, [ITEM_DONE, nowMs]);
  yield change('UPDATE batch_operation SET state = ?, ended = ?, completed = total - failed WHERE ended IS NULL', [OPERATION_DONE, nowMs]);
}

/** Remembers what the snapshot has. */
export function* keepPresent({ items }: Dialect, keys: Iterable<number>): Statements<void> {
  const text = `INSERT INTO present SELECT CAST(m.value AS BIGINT) FROM ${items('?')} WHERE TRUE ON CONFLICT DO NOTHING`;
  yield change(text, [JSON.stringify([...keys])]);
}

/** Ends everything that is open and not in the snapshot. */
export function* endSnapshot(nowMs: number): Statements<void> {
  const isGone = (table: string): string => `NOT EXISTS (SELECT 1 FROM present p WHERE p.key = ${table}.key)`;
  yield change(`UPDATE instance SET state = 1, ended = ?, end_unknown = 1, incidents = 0 WHERE state = 0 AND ${isGone('instance')}`, [
    nowMs,
  ]);
  yield change(SET_ROOTS);
  yield change(`UPDATE element SET state = 1, ended = ?, incidents = 0, incident = NULL WHERE state = 0 AND ${isGone('element')}`, [nowMs]);
  yield change(`UPDATE incident SET state = 1, resolved = ? WHERE state = 0 AND ${isGone('incident')}`, [nowMs]);
  yield change(`UPDATE job SET state = 1, ended = ? WHERE ended IS NULL AND ${isGone('job')}`, [nowMs]);
  yield change(`UPDATE journal_entry SET state = ${WITHDRAWN}, ended = ? WHERE state = 0 AND ${isGone('journal_entry')}`, [nowMs]);
  yield change(`UPDATE user_task SET state = 5, ended = ? WHERE ended IS NULL AND ${isGone('user_task')}`, [nowMs]);
  yield change(`UPDATE message SET state = 1 WHERE state = 0 AND ${isGone('message')}`);
  yield change(`UPDATE subscription SET state = 2, updated = ? WHERE state != 2 AND consumed IS NULL AND ${isGone('subscription')}`, [
    nowMs,
  ]);
  yield change(`UPDATE element_count SET activated = completed + canceled + (SELECT count(*) FROM element
    WHERE element.definition = element_count.definition AND element.element = element_count.element AND state = 0 AND type != ${BODY})`);
  yield change('DELETE FROM present');
}
