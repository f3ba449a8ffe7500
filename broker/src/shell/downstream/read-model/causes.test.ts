/** Stack traces and the conditions of gateways, from the engine to the answers of the history. */
import { expect, test } from 'vitest';
import { ControlledCluster } from '../../../core/engine/testing/suspension.suite.ts';
import { file, flow, path, serviceTask, tag } from '../../../core/model/testing/bpmn-xml.ts';
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import { PartitionQueries } from './queries/partition-queries.ts';
import { ReadModelWriter } from './read-model-writer.ts';
import { testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

const xml = file([
  tag('bpmn:startEvent', { id: 's' }),
  serviceTask('work'),
  tag('bpmn:exclusiveGateway', { id: 'g' }),
  path('s', 'work', 'g'),
  ...['a', 'b'].flatMap((id) => [tag('bpmn:endEvent', { id }), flow('g', id, `=way = "${id}"`)]),
]);

test('a history answers without causes, and then with the last trace and the conditions', async () => {
  const cluster = new ControlledCluster([xml]);
  const database = await open();
  let written = 0;
  const write = async (): Promise<void> => {
    const writer = await ReadModelWriter.open(database, 1);
    const out = new BatchWriter();
    for (const { record } of cluster.records.slice(written)) out.add({ ...record, position: ++written }, '');
    const range = { term: 1, firstPosition: (writer?.position ?? 0) + 1, lastPosition: written };
    await writer?.write({ ...range, snapshot: 'no', packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] });
  };
  const queries = new PartitionQueries({ number: 1, partitionId: 1, deploymentPartition: 1 }, database.dialect);
  const found = async (collection: 'stackTraces' | 'gatewayConditions', visible?: readonly { processIds: string[] }[]) => {
    const { answer } = await database.read(queries.ask({ kind: 'search', collection, search: {} }, visible));
    return (answer as { readonly items: readonly { readonly item: object }[] }).items.map(({ item }) => item);
  };
  const fail = (stackTrace: string) => cluster.ask('JOB', 'FAIL', cluster.take('work'), { retries: 1, stackTrace });

  cluster.create();
  await write();
  expect([await found('stackTraces'), await found('gatewayConditions')]).toEqual([[], []]);

  fail('at first');
  fail('at second');
  await write();
  expect(await found('stackTraces')).toMatchObject([{ stackTrace: 'at second' }]);
  expect(await found('stackTraces', [{ processIds: ['other'] }])).toEqual([]);

  const [job] = cluster.activate('work');
  expect(job?.stackTrace).toBe('');
  cluster.ask('JOB', 'FAIL', job?.key ?? -1, { retries: 1 });
  cluster.ask('JOB', 'COMPLETE', cluster.take('work'), { variables: '{"way":"c"}' });
  await write();
  expect(await found('stackTraces')).toEqual([]);
  const conditions = expect.stringContaining('"values":[{"name":"way","value":"\\"c\\""}]');
  expect(await found('gatewayConditions')).toMatchObject([{ conditions }]);
  await database.close();
});
