/** Rows of ended instances are written before their transaction ends. The history must be the same as without that. */

import { expect, onTestFinished, test } from 'vitest';
import { BatchWriter } from '../../../../core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import { LONG_VALUE_MIN, wholeValueSql } from '../long-values.ts';
import { forget, HAS_VARIABLE_PACKS } from '../meta.ts';
import { ReadModelWriter } from '../read-model-writer.ts';
import { query } from '../statements.ts';
import { event, inOrder, testDatabase } from '../test-database.suite.ts';
import { project } from './all-projections.ts';
import { ENDED_INSTANCES_MAX, Tables } from './tables.ts';

const { open } = testDatabase();
const CALLER = 10;
const keys = Array.from({ length: ENDED_INSTANCES_MAX }, (_, index) => 100 + 10 * index);

const instance = (intent: string, key: number, caller = -1) =>
  event('PROCESS_INSTANCE', intent, key, { processInstanceKey: key, parentProcessInstanceKey: caller });
const task = (intent: string, key: number) =>
  event('PROCESS_INSTANCE', intent, key + 1, { processInstanceKey: key, flowScopeKey: key, elementId: 'pay' });
const job = (intent: string, key: number) => event('JOB', intent, key + 2, { processInstanceKey: key, worker: intent });
const variable = (intent: string, key: number, value: string) =>
  event('VARIABLE', intent, key + 3, { processInstanceKey: key, scopeKey: key, name: 'data', value });
const started = (key: number, caller = -1) => [
  event('PROCESS_INSTANCE_CREATION', 'CREATED', key, { processInstanceKey: key, businessId: key % 20 === 0 ? '' : `order-${key}` }),
  variable('CREATED', key, key % 30 === 0 ? '[1.0]' : `"${'x'.repeat(LONG_VALUE_MIN)}"`),
  instance('ELEMENT_ACTIVATING', key, caller),
  task('ELEMENT_ACTIVATING', key),
  job('CREATED', key),
  job('FAILED', key),
];
const ended = (key: number) => [job('COMPLETED', key), task('ELEMENT_COMPLETED', key), instance('ELEMENT_COMPLETED', key)];
const callerWithEndedChildren = [...started(CALLER), ...keys.flatMap((key) => [...started(key, CALLER), ...ended(key)])];

/** Each list becomes a piece of the log, from position 2 on. */
function pack(pieces: readonly (readonly AnyRecord[])[]) {
  let position = 1;
  return pieces.map((records) => {
    const out = new BatchWriter();
    const firstPosition = position + 1;
    for (const record of records) out.add({ ...record, position: ++position, timestampMs: position }, '');
    return { term: 1, firstPosition, lastPosition: position, bytes: new Uint8Array(out.take()), start: 0 };
  });
}

async function openWriter() {
  const writer = (await ReadModelWriter.open(await open(), 1)) as ReadModelWriter;
  onTestFinished(() => writer.close());
  // Which variables share a pack depends on the size of a transaction.
  await writer.database.transaction(forget(HAS_VARIABLE_PACKS));
  const packed = pack([[event('PARTITION', 'CONFIGURED', -1, { level: 5 })]]);
  await writer.write({ term: 1, firstPosition: 1, lastPosition: 1, snapshot: 'no', packed });
  return writer;
}

async function rowsOf({ database }: ReadModelWriter) {
  const selects = ['instance', 'element', 'job', 'element_count'].map((table) => `* FROM ${table}`);
  selects.push(`key, plain, digest, ${wholeValueSql('v')} AS whole FROM variable v`, 'value FROM long_value');
  return Promise.all(selects.map((select) => database.read(inOrder(query(`SELECT ${select} ORDER BY 1`)))));
}

test('only the rows of ended instances are written early', async () => {
  const writer = await openWriter();
  const tables = new Tables(1);
  for (const piece of pack([callerWithEndedChildren])) project(tables, piece, false);
  await writer.database.transaction(tables.writeEnded(writer.database.dialect));
  expect((await rowsOf(writer)).map((rows) => rows.length)).toEqual([keys.length, keys.length, keys.length, 0, keys.length, 1]);
  expect([...tables.jobs.createdKeys(), ...tables.variables.createdKeys()]).toEqual([CALLER + 2, CALLER + 3]);
});

test('the history is that of small transactions, also if such rows change again or the transaction is repeated', async () => {
  const later = [
    job('CANCELED', 100),
    variable('UPDATED', 110, '2'),
    event('HISTORY_DELETION', 'DELETED', 120, { processInstanceKey: 120 }),
    ...started(90_000, 130),
    ...ended(CALLER),
  ];
  const packed = pack([callerWithEndedChildren.slice(0, 1_000), callerWithEndedChildren.slice(1_000), later]);
  const [small, large] = [await openWriter(), await openWriter()];
  for (const piece of packed) await small.write({ ...piece, snapshot: 'no', packed: [piece] });
  const batch = { term: 1, firstPosition: 2, lastPosition: small.position, snapshot: 'no' } as const;
  await expect(large.write({ ...batch, packed: [...packed, { ...batch, bytes: Uint8Array.of(1), start: 0 }] })).rejects.toThrow(RangeError);
  await large.write({ ...batch, packed });
  expect(await rowsOf(large)).toEqual(await rowsOf(small));
});
