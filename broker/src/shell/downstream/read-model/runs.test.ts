/** Tests runs in the history: their states, also from a snapshot, and how long they are kept. */

import { expect, onTestFinished, test } from 'vitest';
import { directReadModel } from '../../../../../test/features/history/direct-read-model.ts';
import { JournalCluster, ONE_TASK } from '../../../core/engine/testing/journal.suite.ts';
import { JOB_VERSION_TAG, jobResource } from '../../../core/protocol/job-definition.ts';
import { LEVELS } from '../../../core/protocol/levels.ts';
import { type JobOptions, jobOptions } from '../../../core/protocol/values/job-options.ts';
import { journalHistory } from './journal-history.suite.ts';
import { KEEP_DEFAULT } from './keep.ts';
import type { Retention } from './retention.ts';
import { indexRunTags } from './run-tags.ts';
import { prepareSchema } from './schema.ts';
import { change, query } from './statements.ts';
import { inOrder, testDatabase } from './test-database.suite.ts';

const databases = testDatabase();
const start = journalHistory();

async function begin() {
  const cluster = new JournalCluster([ONE_TASK, new TextDecoder().decode(jobResource('mail').resource)]);
  const enqueue = (businessId: string, options: Partial<JobOptions>, variables = '{}'): void =>
    void cluster.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, {
      bpmnProcessId: 'job.mail',
      businessId,
      variables,
      enqueued: jobOptions.complete({ idScope: 'job.mail', ...options }),
    });
  return { ...(await start({ cluster })), enqueue };
}

test('keep deletes a run by the time for its kind of end, and no other', async () => {
  const { cluster, enqueue, found, writer } = await begin();
  const options = { failsWhenExhausted: true, keepCompletedMs: 0, keepFailedMs: 50_000 };
  for (const [id, own, intent] of [
    ['done', options, 'COMPLETE'],
    ['failed', options, 'FAIL'],
    ['plain', {}, 'COMPLETE'],
  ] as const) {
    enqueue(id, own);
    cluster.ask('JOB', intent, cluster.take('mail'), { retries: 0 });
  }
  enqueue('open', options);
  for (const [ms, ids] of [
    [29_000, 'done failed plain open'],
    [31_000, 'failed plain open'],
    [51_000, 'plain open'],
  ] as const) {
    await writer.deleteOld(KEEP_DEFAULT, cluster.nowMs + ms, 1);
    expect(await found('runs')).toMatchObject(ids.split(' ').map((businessId) => ({ businessId })));
  }
});

test('watches learn of each slice of expired runs for a while, also if no record comes in between', async () => {
  const { cluster, enqueue, found, ask, writer } = await begin();
  cluster.ask('PARTITION', 'CONFIGURE', -1, { level: LEVELS.max });
  for (const keepCompletedMs of [0, 50_000]) {
    enqueue(String(keepCompletedMs), { keepCompletedMs });
    cluster.ask('JOB', 'COMPLETE', cluster.take('mail'), {});
  }
  await found('runs');
  const positionsAfter = async (ms: number): Promise<number[]> => {
    await writer.deleteOld(KEEP_DEFAULT, cluster.nowMs + ms, 1);
    const about = { definitions: {}, sinceMs: 0, position: 0, counter: 0 };
    return ((await ask({ kind: 'statistics', name: 'removedRuns', about })) as { position: number }[]).map(({ position }) => position);
  };
  const [first = 0] = await positionsAfter(31_000);
  expect(await positionsAfter(51_000)).toEqual([first, first + 1]);
  expect(await positionsAfter(3_600_000)).toEqual([first + 1]);
});

test('a canceled or replaced run is kept for the longer of its two times', async () => {
  const { cluster, enqueue, found, writer } = await begin();
  enqueue('failed', { failsWhenExhausted: true, keepCompletedMs: 90_000, keepFailedMs: 0 });
  cluster.ask('JOB', 'FAIL', cluster.take('mail'), { retries: 0 });
  enqueue('replaced', { keepCompletedMs: 0, keepFailedMs: 0, delayMs: 1_000_000 });
  enqueue('replaced', { keepCompletedMs: 50_000, keepFailedMs: 0, ifExists: 'REPLACE' });
  enqueue('longer', { keepCompletedMs: 0, keepFailedMs: 70_000 });
  enqueue('half', { keepCompletedMs: 0 });
  for (const businessId of ['replaced', 'longer', 'half']) cluster.ask('RUN', 'CANCEL', -1, { bpmnProcessId: 'job.mail', businessId });
  expect(await found('runs')).toMatchObject([{ state: 'FAILED' }, ...Array(4).fill({ state: 'CANCELED' })]);
  for (const [ms, ids] of [
    [29_000, 'failed replaced replaced longer half'],
    [31_000, 'replaced longer half'],
    [51_000, 'longer half'],
    [71_000, 'half'],
  ] as const) {
    await writer.deleteOld(KEEP_DEFAULT, cluster.nowMs + ms, 1);
    expect(await found('runs')).toMatchObject(ids.split(' ').map((businessId) => ({ businessId })));
  }
});

test.each([
  [3_000, 0],
  [600, 2_100],
  [30, 100_000],
])('%i open runs with %i bytes of input do not count toward the size that is kept', async (count, bytes) => {
  const { cluster, enqueue, found, writer } = await begin();
  const { database } = writer;
  const used = async (): Promise<number> => Number((await database.read(inOrder(query(database.dialect.usedBytes))))[0]?.['bytes']);
  const isKept = async (retention: Partial<Retention>, afterMs: number): Promise<boolean> => {
    while (await writer.deleteOld({ ...KEEP_DEFAULT, ...retention }, cluster.nowMs + afterMs, 1));
    return (await database.read(inOrder(query('SELECT 1 FROM instance WHERE ended IS NOT NULL')))).length > 0;
  };
  enqueue('done', {});
  cluster.ask('JOB', 'COMPLETE', cluster.take('mail'), {});
  await found('runs');
  const keepBytes = (await used()) + 100_000;
  for (let n = 0; n < count; n++) enqueue(`open-${n}`, {}, JSON.stringify({ text: String(n).padEnd(bytes, 'x') }));
  await found('runs');
  expect(await isKept({ keepBytes }, 60_000)).toBe(true);
  // PostgreSQL knows its size only later.
  if (!database.dialect.packsVariables) return;
  expect(await used()).toBeGreaterThan(keepBytes + 1_000_000);
  expect(await isKept({ roomBytes: keepBytes }, 29_000)).toBe(true);
  expect(await isKept({ roomBytes: keepBytes }, 60_000)).toBe(false);
});

test('the writer tells when a size has deleted a run before its time', async () => {
  const { cluster, enqueue, found, writer } = await begin();
  for (const [id, retention, shortenedToMs] of [
    ['old', { keepMs: 1_000, keepBytes: 0, roomBytes: -1 }, undefined],
    ['early', { ...KEEP_DEFAULT, roomBytes: -1 }, 60_000],
  ] as const) {
    cluster.pass(1);
    enqueue(id, {});
    cluster.ask('JOB', 'COMPLETE', cluster.take('mail'), {});
    await found('runs');
    await writer.deleteOld(retention, cluster.nowMs + 60_000, 1);
    expect([await found('runs'), writer.shortenedToMs]).toEqual([[], shortenedToMs]);
  }
});

test('the deletion of a run supersedes the earlier one with its id, and no other', async () => {
  const { cluster, enqueue, found, writer } = await begin();
  for (const id of ['a', 'b']) {
    enqueue(id, { keepIdMs: 0 });
    cluster.ask('JOB', 'COMPLETE', cluster.take('mail'), {});
  }
  enqueue('a', { keepCompletedMs: 0 });
  cluster.ask('JOB', 'COMPLETE', cluster.take('mail'), {});
  expect(await found('runs')).toMatchObject(Array(3).fill({ isSuperseded: false }));
  await writer.deleteOld(KEEP_DEFAULT, cluster.nowMs + 60_000, 1);
  expect(await found('runs')).toMatchObject([
    { businessId: 'a', isSuperseded: true },
    { businessId: 'b', isSuperseded: false },
  ]);
});

test('a run whose time changes twice within one write has only its last timer', async () => {
  const { enqueue, found } = await begin();
  const reschedule = (delayMs: number): void => enqueue('a', { ifExists: 'AFTER', latestWins: true, delayMs });
  reschedule(60_000);
  expect(await found('runs')).toMatchObject([{ state: 'DELAYED' }]);
  for (const delayMs of [0, 70_000]) reschedule(delayMs);
  expect(await found('timers')).toHaveLength(1);
  for (const delayMs of [80_000, 0]) reschedule(delayMs);
  expect(await found('timers')).toEqual([]);
});

test('a history that begins with a snapshot knows the states and options of runs, and their later ends', async () => {
  const { cluster, enqueue, found, ask, skipToSnapshot } = await begin();
  enqueue('a', { failsWhenExhausted: true });
  enqueue('a', { ifExists: 'AFTER', delayMs: 60_000 });
  await skipToSnapshot();
  expect(await ask({ kind: 'statistics', name: 'runs', about: {} })).toEqual([{ type: 'mail', state: 'WAITING', count: 2 }]);
  cluster.ask('JOB', 'FAIL', cluster.take('mail'), { retries: 0, errorMessage: 'down' });
  cluster.ask('RUN', 'LINK', cluster.records.find(({ record }) => record.valueType === 'RUN')?.record.key ?? -1, { otherKey: 7n });
  expect(await found('runs')).toMatchObject([{ state: 'FAILED', errorMessage: 'down', nextKey: '7' }, { state: 'DELAYED' }]);
});

test('failed runs are grouped by error and counted, whether they have ended or have an incident, until they are retried', async () => {
  const { cluster, enqueue, ask } = await begin();
  for (const [at, errorMessage] of ['retried', '503 for ada@a.org', '503 for ben@b.org', '503 for cleo@c.org'].entries()) {
    enqueue(String(at), { failsWhenExhausted: at < 3 });
    cluster.ask('JOB', 'FAIL', cluster.take('mail'), { retries: 0, errorMessage });
  }
  cluster.ask('RUN', 'LINK', cluster.records.find(({ record }) => record.valueType === 'RUN')?.record.key ?? -1, { otherKey: 7n });
  for (const ifExists of ['REPLACE', 'REPLACE', 'AFTER'] as const) enqueue('later', { ifExists, delayMs: 60_000 });
  const errors = { kind: 'statistics', name: 'runErrors', about: {} } as const;
  expect(await ask(errors)).toMatchObject([{ type: 'mail', commonErrorMessage: '503 for #', count: 3, incidentCount: 1 }]);
  expect(await ask(errors, [{ processIds: ['other'] }])).toEqual([]);
  const counts = { type: 'mail', delayed: 1, sleeping: 0, inLine: 1, completed: 0, failed: 2, canceled: 1 };
  expect(await ask({ kind: 'statistics', name: 'runTypes', about: {} })).toMatchObject([counts]);
  for (const letter of 'ghijklmnopq') {
    enqueue(letter, { failsWhenExhausted: true });
    cluster.ask('JOB', 'FAIL', cluster.take('mail'), { retries: 0, errorMessage: letter });
  }
  expect(((await ask(errors)) as object[]).slice(10)).toMatchObject([{ errorHashCode: null, count: 2 }]);
});

test('the jobs that workers could have are counted by queue', async () => {
  const { cluster, enqueue, ask } = await begin();
  for (const id of ['failed', 'running', 'waiting']) enqueue(id, { queue: 'post' });
  enqueue('delayed', { queue: 'post', delayMs: 60_000 });
  cluster.ask('JOB', 'FAIL', cluster.activate('mail', { maxJobsToActivate: 1 })[0]?.key ?? -1, { retries: 0 });
  cluster.attempt('mail');
  expect(await ask({ kind: 'statistics', name: 'jobQueues', about: { type: 'mail' } })).toEqual([
    { queue: 'post', waiting: 1, running: 1 },
  ]);
});

test.each([10, 2_001])('a search by state finds exactly its runs among %i candidates', async (n) => {
  const database = await databases.open();
  onTestFinished(() => database.close());
  await database.transaction(prepareSchema(database.dialect));
  const rows = [
    `INSERT INTO definition (key, name, version_tag) VALUES (1, 'mail', '${JOB_VERSION_TAG}')`,
    `INSERT INTO instance (key, definition, started, state, incidents, tags) WITH RECURSIVE n (k) AS (SELECT 1 UNION ALL SELECT k + 1 FROM n
      WHERE k < ${n + 3}) SELECT k, 1, k, 2, 0, '["org:' || k || '"]' FROM n`,
    'INSERT INTO run (key, instance, failed) SELECT key, key, 1 FROM instance WHERE key > 3',
  ];
  await database.transaction(inOrder(...rows.map((text) => change(text))));
  await database.transaction(indexRunTags(database.dialect));
  const history = directReadModel(new Map([[1, database]]));
  for (const [filter, totalItems] of [
    [{ state: 'FAILED' }, n],
    [{ state: { $in: ['CANCELED', 'DELAYED', 'RUNNING', 'RETRYING', 'SLEEPING'] } }, 3],
    [{ state: { $neq: 'FAILED' } }, 3],
    [{ tags: ['org:1'] }, 1],
  ] as const)
    expect(await history.search('runs', { filter: { ...filter, nextKey: { $exists: false } }, page: { limit: 0 } })).toMatchObject({
      totalItems,
    });
  const [filter, keys] = [{ state: 'FAILED', nextKey: { $exists: false } } as const, new Set<string>()];
  for (let after: string | undefined, isLast = false; !isLast;) {
    const page = await history.search('runs', { filter, skipsTotal: true, page: { limit: 700, after } });
    if (!('items' in page)) throw new Error(page.problem);
    for (const { processInstanceKey } of page.items) keys.add(processInstanceKey);
    [after, isLast] = [page.endCursor ?? undefined, page.items.length < 700];
  }
  expect(keys.size).toBe(n);
});

test('a job counts as failing from its third failure until it has an incident, whatever others do', async () => {
  const { cluster, enqueue, ask } = await begin();
  const failing = async () => {
    const [group] = (await ask({ kind: 'statistics', name: 'jobs', about: { type: 'mail' } })) as {
      failing?: number;
      failingError?: string;
    }[];
    return `${group?.failing} ${group?.failingError}`;
  };
  const fail = (retries: number): void => {
    cluster.ask('JOB', 'FAIL', cluster.take('mail'), { retries, errorMessage: 'down' });
    cluster.pass(60_000);
  };
  enqueue('bad', {});
  for (const retries of [9, 8]) fail(retries);
  expect(await failing()).toBe('undefined undefined');
  fail(7);
  const bad = cluster.take('mail');
  enqueue('good', {});
  cluster.ask('JOB', 'COMPLETE', cluster.take('mail'), {});
  expect(await failing()).toBe('1 down');
  cluster.ask('JOB', 'FAIL', bad, { retries: 0, errorMessage: 'down' });
  expect(await failing()).toBe('undefined undefined');
  cluster.ask('RUN', 'RETRY', -1, { bpmnProcessId: 'job.mail', businessId: 'bad' });
  expect(await failing()).toBe('undefined undefined');
});
