/** Journals that move to another cluster. The scenarios move them between partitions. */
import { expect, test } from 'vitest';
import { call, sleep, step, wait } from '../../testing/journal.suite.ts';
import { MovingFleet } from '../../testing/moving-fleet.suite.ts';

const MODEL = 'service-task';

function withParkedJob() {
  const fleet = new MovingFleet([1, 1], [MODEL]);
  const key = fleet.create(MODEL);
  const answer = fleet.submit(0, 'JOB_BATCH', 'ACTIVATE', { type: 'work', timeout: 1_000, maxJobsToActivate: 1, lostLeasesMax: 2 });
  const leaseToken = (answer?.valueType === 'JOB_BATCH' && answer.value.jobs[0]?.leaseToken) || '';
  const write = (draft: Parameters<typeof fleet.to<'JOURNAL'>>[3] = {}): readonly string[] => {
    const written = fleet.to(fleet.keysIn('jobs')[0] ?? -1n, 'JOURNAL', 'WRITE', { leaseToken, ...draft });
    return written?.valueType === 'JOURNAL' ? written.value.settled.map(({ name, value }) => `${name}${value}`) : [];
  };
  write({ entries: [step('first', '1')] });
  write({ entries: [sleep('nap', 8_000), wait('paid'), call('sub', MODEL)], known: 1, park: true });
  fleet.pass(1);
  return { fleet, key, write };
}

test('the open entries settle at the target, and a wait takes one message of all clusters', () => {
  const { fleet, key, write } = withParkedJob();
  expect(fleet.move(key, { clusterId: 1 })?.obstacle).toBe('NONE');
  fleet.pass(1);
  for (const id of [0, 1]) fleet.submit(id, 'MESSAGE', 'PUBLISH', { name: 'paid', correlationKey: 'a', variables: '{"n":1}' });
  fleet.pass(1);
  fleet.to(fleet.keysIn('jobs')[1] ?? -1n, 'JOB', 'COMPLETE', { variables: '{"n":2}' });
  fleet.pass(8);
  expect(write()).toEqual(['first1', 'paid{"n":1}', 'sub{"n":2}', 'nap']);
  expect([fleet.engine(0).state.journals.entries.size, fleet.keysIn('process-message-subscriptions')]).toEqual([0, []]);
});
