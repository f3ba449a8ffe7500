/** Parts stay apart when positions and keys have jumped. */
import { expect, test } from 'vitest';
import type { RecordOf } from '../../../core/protocol/record.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { BATCH_ITEMS_MAX } from '../../../core/protocol/values/batch-operation.ts';
import { SqlDatabase } from './database.ts';
import { PARTS_MAX, partKey, partKeySql } from './part-keys.ts';
import { batchOperations } from './projection/batch-operations.ts';
import { evaluations } from './projection/definitions.ts';
import { Tables } from './projection/tables.ts';

const AFTER_RESTORE = 2 ** 46 + 5;

test('each decision of an evaluation has a row after a restore', () => {
  const evaluatedDecisions = ['risk', 'price'].map((decisionId) => ({ decisionId, decisionOutput: '1' }));
  const value = { ...valueTypes.DECISION_EVALUATION.codec.initial, evaluatedDecisions };
  const tables = new Tables(1);
  evaluations.EVALUATED?.(tables, { key: 1, position: AFTER_RESTORE, value } as unknown as RecordOf<'DECISION_EVALUATION'>);
  expect([...tables.evaluations.createdRows()].map((row) => row['decision_id'])).toEqual(['risk', 'price']);
});

test.each([7, AFTER_RESTORE, 2 ** 51 - 1])('the last part of %d has the same safe key in SQL', async (number) => {
  const database = new SqlDatabase(':memory:');
  const key = database.get(`SELECT ${partKeySql(String(number), String(PARTS_MAX - 1))} AS part`)?.['part'];
  await database.close();
  expect([key, Number.isSafeInteger(key)]).toEqual([partKey(number, PARTS_MAX - 1), true]);
});

test.each([7, AFTER_RESTORE, 2 ** 51 - 2])(
  'each item of the batch operation %d, and of the next one, has a row with its index',
  (first) => {
    const places = [0, 1, BATCH_ITEMS_MAX - 1];
    const value = { items: places.map((place) => ({ place, itemKey: 1n, processInstanceKey: 1n, error: `error ${place}` })) };
    const tables = new Tables(1);
    for (const key of [first, first + 1])
      for (const project of [batchOperations.ITEMS_ADDED, batchOperations.ADVANCED])
        project?.(tables, { key, value } as unknown as RecordOf<'BATCH_OPERATION'>);
    const rows = [...tables.batchItems.createdRows()].map(({ key, error }) => [Number(key) % BATCH_ITEMS_MAX, error]);
    expect(rows).toEqual([...places, ...places].map((place) => [place, `error ${place}`]));
  },
);
