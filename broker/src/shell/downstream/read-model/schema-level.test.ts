/** Upgrades of the history wait for the feature level. */
import { expect, test } from 'vitest';
import type { Engine } from '../../../core/engine/engine.ts';
import { definitionRecords } from '../../../core/engine/state/state-records.ts';
import { EngineCluster } from '../../../core/engine/testing/engine-cluster.suite.ts';
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import { featureLevels } from '../../../core/protocol/levels.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { valueTypes } from '../../../core/protocol/value-types.ts';
import { type Batch, ReadModelWriter } from './read-model-writer.ts';
import { UPGRADES } from './schema.ts';
import { query } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();
const newer = [...UPGRADES, { level: 90, script: 'ALTER TABLE definition ADD COLUMN colour TEXT' }];

/** Returns an engine with a process, and its records up to the one that names this level. */
function engineAt(level: number): { readonly engine: Engine; readonly records: readonly AnyRecord[] } {
  const cluster = new EngineCluster(1, undefined, featureLevels({ min: 1, max: 90 }));
  cluster.deploy('service-task');
  cluster.run(1, { valueType: 'PARTITION', intent: 'RAISE_LEVEL', key: -1, value: valueTypes.PARTITION.codec.complete({ level }) });
  const [engine] = cluster.engines;
  if (engine === undefined) throw new Error('Expected an engine');
  return { engine, records: cluster.records.map(({ record }) => record) };
}

function batchOf(records: Iterable<AnyRecord>, position: number, snapshot: Batch['snapshot'] = 'no'): Batch {
  const out = new BatchWriter();
  for (const record of records) out.add(record, '');
  const range = { term: 1, firstPosition: position, lastPosition: position };
  return { ...range, snapshot, packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] };
}

test('an older build opens the history of a newer one until the level rises, and then leaves it as it is', async () => {
  const database = await open();
  await (await ReadModelWriter.open(database, 1, newer))?.write(batchOf(engineAt(89).records, 1));
  expect((await ReadModelWriter.open(database, 1))?.position).toBe(1);
  await (await ReadModelWriter.open(database, 1, newer))?.write(batchOf(engineAt(90).records.slice(-1), 2));
  expect(await ReadModelWriter.open(database, 1)).toBeUndefined();
  expect((await ReadModelWriter.open(database, 1, newer))?.position).toBe(2);
  expect(await database.read(inOrder(query('SELECT process, colour FROM definition')))).toEqual([
    { process: 'service-task', colour: null },
  ]);
  await database.close();
});

test('a history that begins with a snapshot gets the tables of its level', async () => {
  const database = await open();
  const records = definitionRecords(engineAt(90).engine.state, { position: 5, timestampMs: 1 });
  await (await ReadModelWriter.open(database, 1, newer))?.write(batchOf(records, 5, 'end'));
  expect(await database.read(inOrder(query('SELECT colour FROM definition')))).toEqual([{ colour: null }]);
  await database.close();
});
