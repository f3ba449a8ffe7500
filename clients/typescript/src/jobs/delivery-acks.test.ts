/** An acknowledgement waits only if all jobs of its batch are completed. */
import { expect, test, vi } from 'vitest';
import { DeliveryAcks } from './delivery-acks.ts';
import type { Job } from './job.ts';

test.each([
  [['2', '3'], 0],
  [['2'], 1],
  [['3'], 1],
  [['2', '2'], 1],
  [['1', '2'], 1],
])('of the jobs 2 and 3, the completion of %j leaves %i to send at once', async (completed, expected) => {
  const send = vi.fn<() => void>();
  const acks = new DeliveryAcks(send);
  acks.arrived(1, 1n, [{ key: '1' }] as Job[]);
  acks.completed('1');
  await new Promise(process.nextTick);
  acks.arrived(1, 2n, [{ key: '2' }, { key: '3' }] as Job[]);
  for (const key of completed) acks.completed(key);
  await new Promise(process.nextTick);
  expect(send).toHaveBeenCalledTimes(expected);
  acks.flush();
});
