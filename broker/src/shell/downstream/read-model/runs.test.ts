/** Tests runs in the history: their states, also from a snapshot, and how long they are kept. */
import { expect, test } from 'vitest';
import { JournalCluster, ONE_TASK } from '../../../core/engine/testing/journal.suite.ts';
import { jobResource } from '../../../core/protocol/job-definition.ts';
import { type JobOptions, jobOptions } from '../../../core/protocol/values/job-options.ts';
import { journalHistory } from './journal-history.suite.ts';
import { KEEP_DEFAULT } from './keep.ts';

const start = journalHistory();

async function begin() {
  const cluster = new JournalCluster([ONE_TASK, new TextDecoder().decode(jobResource('mail').resource)]);
  const enqueue = (businessId: string, options: Partial<JobOptions>): void =>
    void cluster.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, {
      bpmnProcessId: 'job.mail',
      businessId,
      enqueued: jobOptions.complete({ idScope: 'job.mail', ...options }),
    });
  return { ...(await start({ cluster })), enqueue };
}

test('keep deletes a run by the time for its kind of end, and no other', async () => {
  const { cluster, enqueue, found, writer } = await begin();
  const options = { failsWhenExhausted: true, keepCompletedMs: 1_000, keepFailedMs: 5_000 };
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
    [0, 'done failed plain open'],
    [2_000, 'failed plain open'],
    [6_000, 'plain open'],
  ] as const) {
    await writer.deleteOld(KEEP_DEFAULT, cluster.nowMs + ms, 1);
    expect(await found('runs')).toMatchObject(ids.split(' ').map((businessId) => ({ businessId })));
  }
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
