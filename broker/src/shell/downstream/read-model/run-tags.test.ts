/** The index of tags has each run that the history has, however it came there, and keeps no tag of a deleted one. */
import { expect, onTestFinished, test } from 'vitest';
import { call, JournalCluster, ONE_TASK } from '../../../core/engine/testing/journal.suite.ts';
import { JOB_VERSION_TAG, jobResource } from '../../../core/protocol/job-definition.ts';
import { type JobOptions, jobOptions } from '../../../core/protocol/values/job-options.ts';
import { journalHistory } from './journal-history.suite.ts';
import { KEEP_DEFAULT } from './keep.ts';
import { checkRunTags } from './run-tags.ts';
import { prepareSchema } from './schema.ts';
import { change, type Database, query } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const databases = testDatabase();
const start = journalHistory();
const FILES = [ONE_TASK, new TextDecoder().decode(jobResource('mail').resource)];

function enqueue(cluster: JournalCluster, tags: string[], options: Partial<JobOptions> = {}): number {
  const answer = cluster.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, {
    bpmnProcessId: 'job.mail',
    tags,
    enqueued: jobOptions.complete(options),
  });
  return answer?.valueType === 'PROCESS_INSTANCE_CREATION' ? answer.value.processInstanceKey : -1;
}

async function indexed(database: Database): Promise<readonly unknown[]> {
  return (await database.read(inOrder(query('SELECT tag FROM run_tag ORDER BY tag')))).map(({ tag }) => tag);
}

async function count({ ask }: Awaited<ReturnType<typeof start>>, ...tags: string[]): Promise<number> {
  return ((await ask({ kind: 'search', collection: 'runs', search: { filter: { tags } as object } })) as { count: number }).count;
}

test.each(['records', 'a snapshot'])('enqueued and called runs from %s are found by their tags', async (source) => {
  const cluster = new JournalCluster(FILES);
  const history = await start({ cluster });
  enqueue(cluster, ['a', 'b', 'a']);
  cluster.write(cluster.attempt('mail'), [call('sub', 'job.mail')]);
  enqueue(cluster, ['a']);
  enqueue(cluster, []);
  if (source === 'a snapshot') await history.skipToSnapshot();
  expect([await count(history, 'a'), await count(history, 'a', 'b'), await count(history, 'a', 'c')]).toEqual([3, 2, 0]);
});

test('a run that has moved is found by its tag at the target', async () => {
  const cluster = new JournalCluster(FILES, 2);
  const target = await start({ cluster, id: 2 });
  cluster.ask('INSTANCE_MOVE', 'MOVE', enqueue(cluster, ['a']), { clusterId: 0 });
  cluster.pass(2);
  expect(await count(target, 'a')).toBe(1);
});

test('the tags of a run that has expired or was deleted are gone', async () => {
  const cluster = new JournalCluster(FILES);
  const history = await start({ cluster });
  enqueue(cluster, ['expired'], { keepCompletedMs: 0 });
  const processInstanceKey = enqueue(cluster, ['deleted']);
  enqueue(cluster, ['kept']);
  for (const { key } of cluster.activate('mail')) cluster.ask('JOB', 'COMPLETE', key, {});
  expect(await count(history, 'deleted')).toBe(1);
  cluster.ask('HISTORY_DELETION', 'DELETE', processInstanceKey, { processInstanceKey });
  expect(await count(history, 'deleted')).toBe(0);
  await history.writer.deleteOld(KEEP_DEFAULT, cluster.nowMs + 60_000, 1);
  expect(await indexed(history.writer.database)).toEqual(['kept']);
});

test('an upgrade enters the tags of earlier runs, and a lost entry counts as damage', async () => {
  const database = await databases.open();
  onTestFinished(() => database.close());
  const run = (text: string) => database.transaction(inOrder(change(text)));
  await database.transaction(prepareSchema(database.dialect, 3));
  await run(`INSERT INTO definition (key, version_tag) VALUES (1, '${JOB_VERSION_TAG}'), (2, NULL)`);
  await run(`INSERT INTO instance (key, definition, tags) VALUES (3, 1, '["a","b"]'), (4, 1, NULL), (5, 2, '["process"]')`);
  await database.transaction(prepareSchema(database.dialect));
  expect(await indexed(database)).toEqual(['a', 'b']);
  await database.read(checkRunTags(database.dialect));
  await run("UPDATE run_tag SET tag = 'c' WHERE tag = 'b'");
  await expect(database.read(checkRunTags(database.dialect))).rejects.toThrow('lost a run');
});
