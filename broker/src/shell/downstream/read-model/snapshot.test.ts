/** A history that begins with a snapshot of the state, whose rows come in no order. */
import { expect, test } from 'vitest';
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { ReadModelWriter } from './read-model-writer.ts';
import { query } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

/** Instance 1 has called 2, which has called 3, and so on. */
function running(key: number): AnyRecord {
  const draft = { processInstanceKey: key, flowScopeKey: -1, parentProcessInstanceKey: key === 1 ? -1 : key - 1 };
  const event = { recordType: 'EVENT', valueType: 'PROCESS_INSTANCE', intent: 'ELEMENT_ACTIVATED', rejectionType: 'NULL_VAL' };
  const value = valueTypes.PROCESS_INSTANCE.codec.complete(draft);
  return { ...event, position: 5, sourcePosition: -1, timestampMs: 1, key, value } as AnyRecord;
}

test('called instances get their root, also if they come before their callers', async () => {
  const database = await open();
  const writer = await ReadModelWriter.open(database, 1);
  const range = { term: 0, firstPosition: 5, lastPosition: 5 };
  const write = (snapshot: 'part' | 'end', keys: readonly number[]) => {
    const out = new BatchWriter();
    for (const key of keys) out.add(running(key), '');
    return writer?.write({ ...range, snapshot, packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] });
  };
  await write('part', [4]);
  await write('end', [3, 2, 1]);
  const rows = await database.read(inOrder(query('SELECT root FROM instance ORDER BY key')));
  expect(rows.map(({ root }) => root)).toEqual([null, 1, 1, 1]);
  await database.close();
});
