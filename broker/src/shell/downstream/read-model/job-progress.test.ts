/** The attempt, the progress and the log of a job, from the engine to the answers of the history. */
import { expect, onTestFinished, test } from 'vitest';
import { ControlledCluster } from '../../../core/engine/testing/suspension.suite.ts';
import { between, file, serviceTask } from '../../../core/model/testing/bpmn-xml.ts';
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import type { Value } from '../../../core/protocol/value-types.ts';
import { PartitionQueries } from './queries/partition-queries.ts';
import { ReadModelWriter } from './read-model-writer.ts';
import { testDatabase } from './test-database.suite.ts';

const { open } = testDatabase();

async function started() {
  const cluster = new ControlledCluster([file(between('work', serviceTask('work')))]);
  const database = await open();
  onTestFinished(() => database.close());
  const writer = (await ReadModelWriter.open(database, 1)) as ReadModelWriter;
  const queries = new PartitionQueries({ number: 1, partitionId: 1, deploymentPartition: 1 }, database.dialect);
  let written = 0;
  const found = async (collection: 'jobs' | 'jobProgress' | 'jobLogs', visible?: readonly { processIds: string[] }[]) => {
    const out = new BatchWriter();
    for (const { record } of cluster.records.slice(written)) out.add({ ...record, position: ++written }, '');
    const range = { term: 1, firstPosition: writer.position + 1, lastPosition: written };
    if (written > writer.position)
      await writer.write({ ...range, snapshot: 'no', packed: [{ ...range, bytes: new Uint8Array(out.take()), start: 0 }] });
    const { answer } = await database.read(queries.ask({ kind: 'search', collection, search: { page: { limit: 2_000 } } }, visible));
    return (answer as { readonly items: readonly { readonly item: object }[] }).items.map(({ item }) => item);
  };
  const take = () => {
    const [{ key, leaseToken } = { key: -1, leaseToken: '' }] = cluster.activate('work', { lostLeasesMax: 0, maxJobsToActivate: 1 });
    const report = (value: Partial<Value<'JOB_PROGRESS'>>) => cluster.ask('JOB_PROGRESS', 'REPORT', key, { leaseToken, ...value });
    return { key, report };
  };
  return { cluster, writer, found, take, instanceKey: cluster.create() };
}

const linesOf = (...messages: readonly string[]) => messages.map((message) => ({ level: 'INFO', message, ageMs: 0 }) as const);

test('the history has the latest progress, and the lines of each attempt that was the present one', async () => {
  const { cluster, found, take } = await started();
  const first = take();
  first.report({ hasProgress: true, done: 1, total: 4, message: 'reading', lines: linesOf('one') });
  cluster.pass(11);
  first.report({ lines: [{ level: 'WARN', message: 'late', ageMs: 0 }] });
  expect(await found('jobs')).toMatchObject([{ attempt: 2 }]);
  const second = take();
  expect(first.report({ lines: linesOf('stale') })).toMatchObject({ rejectionType: 'NOT_FOUND' });
  expect(await found('jobProgress')).toMatchObject([{ done: 1, of: 4, message: 'reading', droppedLineCount: 0 }]);
  second.report({ hasProgress: true, done: 2, lines: linesOf('two') });
  cluster.ask('JOB', 'FAIL', second.key, { retries: 1 });
  for (const leaseToken of [{}, { leaseToken: '' }]) expect(second.report(leaseToken)).toMatchObject({ rejectionType: 'NOT_FOUND' });
  expect(await found('jobs')).toMatchObject([{ attempt: 3 }]);
  expect(await found('jobProgress')).toMatchObject([{ done: 2, of: null, message: null }]);
  expect(await found('jobLogs')).toMatchObject([
    { attempt: 1, level: 'INFO', message: 'one' },
    { attempt: 1, level: 'WARN', message: 'late' },
    { attempt: 2, level: 'INFO', message: 'two' },
  ]);
  const other = [{ processIds: ['other'] }];
  expect([await found('jobProgress', other), await found('jobLogs', other)]).toEqual([[], []]);
});

test('a job keeps its last 1,000 lines and counts the others, which takes no line of another job', async () => {
  const { cluster, found, take } = await started();
  cluster.create();
  const [quiet, loud] = [take(), take()];
  quiet.report({ lines: linesOf('quiet') });
  for (let report = 0; report < 11; report++)
    loud.report({ lines: linesOf(...Array.from({ length: 100 }, (_, index) => String(100 * report + index))), droppedLines: 2 });
  const lines = await found('jobLogs');
  expect([lines.length, lines[0], lines[1], lines.at(-1)]).toMatchObject([
    1_001,
    { message: 'quiet' },
    { message: '100' },
    { message: '1099' },
  ]);
  expect(await found('jobProgress')).toMatchObject([{ droppedLineCount: 0, done: null }, { droppedLineCount: 122 }]);
});

test.each(['its age', 'a command'])('the lines are deleted with their instance, for %s', async (cause) => {
  const { cluster, writer, found, take, instanceKey } = await started();
  const job = take();
  job.report({ lines: linesOf('one') });
  cluster.ask('JOB', 'COMPLETE', job.key, {});
  if (cause === 'a command') cluster.ask('HISTORY_DELETION', 'DELETE', instanceKey, { processInstanceKey: instanceKey });
  else {
    expect(await found('jobLogs')).toHaveLength(1);
    await writer.deleteOld({ keepMs: 0, keepBytes: 2 ** 40 }, 2 ** 45, 1);
  }
  expect([await found('jobs'), await found('jobProgress'), await found('jobLogs')]).toEqual([[], [], []]);
});
