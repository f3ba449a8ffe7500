/** Projects the deletion of an instance, and an erasure. */
import { BATCH_OPERATION_TYPES } from '../../../../core/protocol/values/batch-operation.ts';
import { INSTANCE_STATES } from '../collections.ts';
import { type Dialect, isAmong } from '../dialect.ts';
import { releaseLongValues } from '../long-values.ts';
import { NEEDS_REWRITE, remember } from '../meta.ts';
import { TABLES_OF_INSTANCE } from '../schema.ts';
import { change, type Statement } from '../statements.ts';
import { deletePacks, hasPacks } from '../variable-packs.ts';
import type { Projection } from './projection.ts';
import { noteRemoved } from './removals.ts';

/** A finished instance, and all that it called. */
const FINISHED_TREE = `WITH RECURSIVE tree (key) AS (SELECT key FROM instance WHERE key = ?1 AND state != ${INSTANCE_STATES.indexOf('ACTIVE')}
  UNION ALL SELECT c.key FROM tree JOIN instance c ON c.parent = tree.key) SELECT key FROM tree`;

/** Stands in for a text that an erasure has removed. */
const ERASED = '(erased)';
/** The last member of a plan that has it. */
const VARIABLES = '"variables":';

export const historyDeletions: Projection<'HISTORY_DELETION'> = {
  DELETED(tables, record) {
    const { processInstanceKey } = record.value;
    noteRemoved(tables, record, processInstanceKey, FINISHED_TREE);
    tables.add(releaseLongValues({ text: `instance IN (${FINISHED_TREE})`, parameters: [processInstanceKey] }));
    tables.addFor((dialect) =>
      hasPacks(dialect, tables.marks) ? deletePacks({ text: FINISHED_TREE, parameters: [processInstanceKey] }) : [],
    );
    for (const table of [...TABLES_OF_INSTANCE, 'suspension'])
      tables.add(change(`DELETE FROM ${table} WHERE instance IN (${FINISHED_TREE})`, [processInstanceKey]));
    tables.add(change(`DELETE FROM instance WHERE key IN (${FINISHED_TREE})`, [processInstanceKey]));
  },
  ERASED(tables, { value: { erasedMessages, erasedRefusals, erasedItems, erasedEvaluations, rewritesHistory } }) {
    for (const key of erasedMessages) tables.messages.delete(key);
    for (const position of erasedRefusals) tables.auditEntries.change(position, { refusal: ERASED });
    if (erasedItems.length > 0) tables.addFor((dialect) => forgetItems(dialect, erasedItems));
    if (erasedEvaluations.length > 0)
      tables.addFor((dialect) => [
        change(`DELETE FROM evaluation WHERE instance IS NULL AND ${isAmong(dialect, 'evaluation')}`, [JSON.stringify(erasedEvaluations)]),
      ]);
    if (!rewritesHistory) return;
    tables.add(remember(NEEDS_REWRITE, 1));
    tables.marks.add(NEEDS_REWRITE);
  },
};

/** An operation that has set variables has them in its plan, and the error of an item can quote them. */
function forgetItems({ items, indexOf }: Dialect, instanceKeys: readonly bigint[]): readonly Statement[] {
  const keys = [JSON.stringify(instanceKeys.map(String))];
  const isErased = `instance IN (SELECT m.value FROM ${items('?')})`;
  const start = `${indexOf}(plan, '${VARIABLES}')`;
  return [
    change(
      `UPDATE batch_operation SET plan = substr(plan, 1, ${start} - 1) || '${VARIABLES}"{}"}'
        WHERE type = ${BATCH_OPERATION_TYPES.indexOf('ADD_VARIABLE')} AND ${start} > 0
        AND key IN (SELECT operation FROM batch_item WHERE ${isErased})`,
      keys,
    ),
    change(`UPDATE batch_item SET error = '${ERASED}' WHERE error IS NOT NULL AND ${isErased}`, keys),
  ];
}
