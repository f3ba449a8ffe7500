/** Leases get their timers after the batch in which their jobs came. */
import { expect, test, vi } from 'vitest';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { Lease, LeaseTimers } from './lease.ts';

function open(ageMs: number) {
  const timing = createVirtualTiming();
  const after = vi.spyOn(timing, 'after');
  const context = { timing, cluster: { extendLease: async () => {} }, metrics: { renewals: 0, failedRenewals: 0 } };
  const lease = new Lease('1', { leaseMs: 3_000, renew: true, lifetimeMsMax: 60_000 }, context, timing.now() - ageMs);
  new LeaseTimers(timing).add(lease);
  return { ...context, after, lease };
}

test('a job that ends within its batch sets no timer', async () => {
  const { timing, after, lease } = open(0);
  lease.stop();
  await timing.settle();
  expect(after).not.toHaveBeenCalled();
});

test('the first renewal is due a third of the lease after the arrival', async () => {
  const { timing, metrics } = open(800);
  await timing.advance(99);
  expect(metrics.renewals).toBe(0);
  await timing.advance(202);
  expect(metrics.renewals).toBe(1);
});

test('a signal that is first read after the loss is aborted', () => {
  const { lease } = open(0);
  lease.abort('gone', 'taken away');
  expect(lease.signal.reason).toMatchObject({ why: 'gone' });
});
