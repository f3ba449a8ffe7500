/** One message wakes all enqueued jobs that wait for it. */
import { expect, test } from 'vitest';
import { jobResource } from '../../../protocol/job-definition.ts';
import { partitionOfMessage } from '../../../protocol/partition-of-message.ts';
import { jobOptions } from '../../../protocol/values/job-options.ts';
import type { NewEntry } from '../../../protocol/values/journal.ts';
import type { Delivery } from '../../testing/engine-cluster.suite.ts';
import { JournalCluster, ONE_TASK, wait } from '../../testing/journal.suite.ts';
import { OFFERS_MAX } from './shared-messages.ts';

const MAIL = new TextDecoder().decode(jobResource('mail').resource);
const REMOTE_KEY = ['a', 'b', 'c', 'd'].find((key) => partitionOfMessage(key, 2) === 2) ?? '';

function enqueueWaiting(cluster: JournalCluster, ...entries: readonly NewEntry[]): void {
  cluster.ask('PROCESS_INSTANCE_CREATION', 'ENQUEUE', -1, { bpmnProcessId: 'job.mail', enqueued: jobOptions.initial });
  cluster.write(cluster.attempt('mail'), entries, { park: true });
}

/** The journal of each job that has been woken. */
function woken(cluster: JournalCluster): string[] {
  const journals: string[] = [];
  for (let jobs = cluster.offered('mail'); jobs.length > 0; jobs = cluster.offered('mail'))
    journals.push(...jobs.map((job) => cluster.write(job).join()));
  return journals;
}

test.each([
  [2, 10],
  [2 * OFFERS_MAX + 1, 10],
  [5, 100_000],
])('each of %i jobs gets a message of %i characters once, also without a time to live', (count, length) => {
  const cluster = new JournalCluster([ONE_TASK, MAIL]);
  for (let job = 0; job < count; job++) enqueueWaiting(cluster, wait('first'), wait('second'));
  enqueueWaiting(cluster, wait('other', -1, 'b'));
  const variables = `{"text":"${'x'.repeat(length)}"}`;
  cluster.publish(variables);
  expect(woken(cluster).map((journal) => journal === `first ${variables}`)).toEqual(Array(count).fill(true));
});

test('a job that waits later does not get the message that others have had', () => {
  const cluster = new JournalCluster([ONE_TASK, MAIL]);
  for (const name of ['one', 'two']) enqueueWaiting(cluster, wait(name));
  cluster.publish('{}', 60_000);
  expect(woken(cluster).sort()).toEqual(['one {}', 'two {}']);
  enqueueWaiting(cluster, wait('late'));
  expect([woken(cluster), cluster.state.messageSubscriptions.table.size]).toEqual([[], 1]);
});

test('of the instances of a deployed process, one gets it', () => {
  const cluster = new JournalCluster();
  cluster.create();
  for (const name of ['one', 'two']) cluster.park(wait(name));
  cluster.publish('{}');
  expect(cluster.offered()).toHaveLength(1);
});

test.each<Delivery>(['arrives', 'arrives twice', 'is lost'])('no job gets it twice when the offer to a wait that times out %s', (fate) => {
  let offers = 0;
  const cluster = new JournalCluster([ONE_TASK, MAIL], 2, ({ valueType, intent }) =>
    valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' && intent === 'CORRELATE' && offers++ === 0 ? fate : 'arrives',
  );
  enqueueWaiting(cluster, wait('short', 2_000, REMOTE_KEY));
  enqueueWaiting(cluster, wait('first', -1, REMOTE_KEY), wait('second', -1, REMOTE_KEY));
  cluster.publish('{}', 50_000, 2, REMOTE_KEY);
  cluster.pass(30);
  expect(woken(cluster).sort()).toEqual(['first {}', fate === 'is lost' ? 'short' : 'short {}']);
});
