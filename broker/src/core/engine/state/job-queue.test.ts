/** The memory of job queues that nobody reads, as on a follower. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { valueTypes } from '../../protocol/value-types.ts';
import { Heap } from './heap.ts';
import { State } from './state.ts';

const jobOf = (type: string) => valueTypes.JOB.codec.complete({ type, tenantId: 'tenant' });

function passThrough({ jobs }: State, key: number, type: string): void {
  jobs.put(key, 'ACTIVATABLE', jobOf(type));
  jobs.delete(key);
}

test.each([
  { waiting: [], entriesMax: 0 },
  { waiting: [1], entriesMax: 100 },
])('ended jobs leave at most $entriesMax entries behind the jobs $waiting', ({ waiting, entriesMax }) => {
  const push = vi.spyOn(Heap.prototype, 'push');
  onTestFinished(() => push.mockRestore());
  const state = new State(true);
  for (const key of waiting) state.jobs.put(key, 'ACTIVATABLE', jobOf('work'));
  for (let key = 2; key < 1_000; key++) passThrough(state, key, 'work');
  expect((push.mock.contexts.at(-1) as Heap<unknown>).size).toBeLessThanOrEqual(entriesMax);
  expect(state.jobs.queue.first('tenant', 'work', 10)).toEqual(waiting);
});

test('job types that come and go leave a limited number of queues', () => {
  const state = new State(true);
  for (let key = 1; key <= 3_000; key++) passThrough(state, key, `host-${key}`);
  expect(state.jobs.queue.countsByType().size).toBe(1_000);
});
