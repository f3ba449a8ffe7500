/** Journals and parked jobs, from the engine to the answers of the history. */
import { expect, onTestFinished, test } from 'vitest';
import { definitionRecords, instanceRecords } from '../../../core/engine/state-records.ts';
import { asChild, call, JournalCluster, ONE_TASK, sleep, step, wait } from '../../../core/engine/testing/journal.suite.ts';
import { between, file, serviceTask } from '../../../core/model/testing/bpmn-xml.ts';
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { PartitionQuestions } from './questions/partition-questions.ts';
import type { Question } from './questions/thread-messages.ts';
import { ReadModelWriter } from './read-model-writer.ts';
import { UPGRADES } from './schema.ts';
import { testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

const FILES = [ONE_TASK, asChild(file(between('inner', serviceTask('inner'))))];

/** The history of one partition. */
async function started({ upgrades = UPGRADES, cluster = new JournalCluster(FILES), id = 1 } = {}) {
  const database = await open();
  onTestFinished(() => database.close());
  const writer = (await ReadModelWriter.open(database, id, upgrades)) as ReadModelWriter;
  const questions = new PartitionQuestions({ number: id, partitionId: id, deploymentPartition: 1 }, database.dialect);
  const write = async (records: readonly AnyRecord[], snapshot: 'no' | 'end'): Promise<void> => {
    const out = new BatchWriter();
    const range = { term: 1, firstPosition: writer.position + 1, lastPosition: cluster.records.length };
    for (const [index, record] of records.entries()) out.add({ ...record, position: range.firstPosition + index }, '');
    if (records.length > 0) await writer.write({ ...range, snapshot, packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] });
  };
  const ask = async (question: Question, visible?: readonly { processIds: string[] }[]): Promise<unknown> => {
    await write(
      cluster.records.slice(Math.max(0, writer.position)).flatMap(({ partitionId, record }) => (partitionId === id ? [record] : [])),
      'no',
    );
    return (await database.read(questions.ask(question, visible))).answer;
  };
  const found = async (collection: 'jobs' | 'journalEntries', visible?: readonly { processIds: string[] }[]) =>
    ((await ask({ kind: 'search', collection, search: {} }, visible)) as { items: { item: object }[] }).items.map(({ item }) => item);
  const moment = { position: 1, timestampMs: 1 };
  const skipToSnapshot = () => write([...definitionRecords(cluster.state, moment), ...instanceRecords(cluster.state, moment)], 'end');
  return { cluster, found, skipToSnapshot, counts: () => ask({ kind: 'statistics', name: 'jobs', about: { type: 'work' } }) };
}

test.each([true, false])('the history has each entry with its end (written in between: %s)', async (isSplit) => {
  const { cluster, found } = await started();
  const job = cluster.attempt();
  const failure = { isFailed: true, failureType: 'Error', failureMessage: 'no', failureCode: 'E' };
  const steps = [step('long', `"${'x'.repeat(998)}😀"`, { durationMs: 250 }), step('bad', '', failure), sleep('none', 0)];
  cluster.write(job, [...steps, sleep('nap', 2_000), wait('late', 1_000, 'b'), wait('paid'), call('sub'), sleep('left', 60_000)]);
  if (isSplit) expect((await found('journalEntries')).slice(3)).toMatchObject(Array(5).fill({ state: 'OPEN', order: null, endTime: null }));
  cluster.pass(2);
  cluster.publish('{"n":1}');
  cluster.ask('JOB', 'COMPLETE', cluster.attempt('inner').key, { variables: '{"n":2}' });
  cluster.ask('JOB', 'COMPLETE', job.key);
  const at = (ms: number): string => new Date(ms).toISOString();
  expect(await found('journalEntries')).toMatchObject([
    {
      kind: 'STEP',
      state: 'COMPLETED',
      order: 1,
      startTime: at(750),
      endTime: at(1_000),
      value: `"${'x'.repeat(998)}\ufffd`,
      isValueCut: true,
    },
    { name: 'bad', state: 'FAILED', failureType: 'Error', failureMessage: 'no', failureCode: 'E', value: null },
    { name: 'none', state: 'COMPLETED' },
    { name: 'nap', state: 'COMPLETED', order: 5, dueDate: at(3_000), endTime: at(3_000) },
    { name: 'late', state: 'TIMED_OUT', order: 4, target: 'paid', correlationKey: 'b' },
    { name: 'paid', state: 'COMPLETED', value: '{"n":1}' },
    { kind: 'CALL', state: 'COMPLETED', value: '{"n":2}', target: 'child', calledInstanceKey: expect.any(String) },
    { name: 'left', state: 'WITHDRAWN', order: null, endTime: at(3_000) },
  ]);
  expect(await found('journalEntries', [{ processIds: ['child'] }])).toEqual([]);
});

test('a parked job is no backlog, and waits only since it was offered again', async () => {
  const { cluster, found, counts } = await started();
  cluster.park(sleep('nap', 5_000));
  expect(await found('jobs')).toMatchObject([{ state: 'CREATED', isParked: true, deadline: null }]);
  expect(await counts()).toMatchObject([{ waiting: 0, suspended: 0, parked: 1, oldestCreationTime: null }]);
  cluster.pass(5);
  expect(await found('jobs')).toMatchObject([{ state: 'CREATED', isParked: false }]);
  expect(await counts()).toMatchObject([{ waiting: 1, oldestCreationTime: new Date(6_000).toISOString() }]);
});

test.each([true, false])('new retries leave a job parked (written in between: %s)', async (isSplit) => {
  const { cluster, found } = await started();
  const parked = cluster.park(sleep('nap', 5_000));
  cluster.create();
  const other = cluster.attempt();
  if (isSplit) await found('jobs');
  for (const { key } of [parked, other]) cluster.ask('JOB', 'UPDATE_RETRIES', key, { retries: 9 });
  expect(await found('jobs')).toMatchObject([
    { state: 'CREATED', isParked: true, retries: 9 },
    { state: 'RETRIES_UPDATED', isParked: false, retries: 9 },
  ]);
  cluster.ask('JOB', 'UPDATE_RETRIES', other.key, { retries: 8 });
  cluster.ask('JOB', 'COMPLETE', other.key);
  expect(await found('jobs')).toMatchObject([{ isParked: true }, { state: 'COMPLETED' }]);
});

test('a snapshot tells the journals, and ends the entries that it does not have', async () => {
  const { cluster, found, skipToSnapshot } = await started();
  const gone = cluster.park(sleep('gone', 60_000));
  await found('journalEntries');
  cluster.ask('JOB', 'COMPLETE', gone.key);
  cluster.create();
  cluster.park(sleep('short', 1_000));
  cluster.pass(1);
  cluster.park(sleep('long', 60_000));
  await skipToSnapshot();
  expect(await found('journalEntries')).toMatchObject([{ state: 'WITHDRAWN' }, { state: 'COMPLETED' }, { state: 'OPEN' }]);
  expect(await found('jobs')).toMatchObject([{ isParked: false }, { isParked: true }]);
});

test('after a move, only the history of the target has the journal', async () => {
  const cluster = new JournalCluster(FILES, 2);
  const [source, target] = [await started({ cluster }), await started({ cluster, id: 2 })];
  cluster.write(cluster.attempt(), [step('first', '1')]);
  cluster.pass(11);
  cluster.park(call('sub'));
  expect(await source.found('journalEntries')).toHaveLength(2);
  cluster.ask('INSTANCE_MOVE', 'MOVE', cluster.instanceKey, { clusterId: 0 });
  cluster.pass(2);
  expect(await source.found('journalEntries')).toEqual([]);
  expect(await target.found('journalEntries')).toMatchObject([{ value: '1' }, { state: 'OPEN', calledInstanceKey: expect.any(String) }]);
  expect(await target.found('jobs')).toMatchObject([{ isParked: true }, { type: 'inner' }]);
});

test('a history below the level of journals has none', async () => {
  const { found } = await started({ upgrades: UPGRADES.filter(({ level }) => level < 3) });
  expect(await found('journalEntries')).toEqual([]);
});
