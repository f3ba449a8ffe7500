/** The lease of a job is renewed for as long as its time-out allows the handler. */
import { expect, test } from 'vitest';
import type { Interceptor } from '../interceptors/interceptor.ts';
import { leaseRenewal } from '../interceptors/lease-renewal.ts';
import { timeOut } from '../interceptors/time-out.ts';
import type { TaskOptions } from '../task.ts';
import { setUpWorker } from '../testing/worker-setup.ts';
import type { Timing } from '../time/timing.ts';

const HOUR_MS = 3_600_000;

test.each<[string, number, (timing: Timing) => Omit<TaskOptions, 'input' | 'output' | 'use'> & { use?: [Interceptor] }]>([
  ['a timeout', 3, () => ({ timeout: '3h' })],
  ['an interceptor', 3, (timing) => ({ use: [timeOut({ limit: '3h', timing })] })],
  ['its own renewals', 3, (timing) => ({ timeout: '3h', renew: false, use: [leaseRenewal({ lease: '20m', timing })] })],
  ['a shorter lifetime', 2, () => ({ timeout: '3h', maxLifetime: '2h' })],
  ['no timeout', 1, () => ({})],
])('a handler with %s is stopped after %i h', async (_, hours, optionsOf) => {
  const { timing, gateway, declare } = setUpWorker({}, { lease: '20m', max: 1 });
  const beganAtMs = timing.now();
  const stoppedAfter: number[] = [];
  const running = declare()
    .task('work', optionsOf(timing), async (_job, { signal }) => {
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      stoppedAfter.push(Math.round((timing.now() - beganAtMs) / HOUR_MS));
    })
    .run();
  gateway.add('work');
  await timing.advance((hours + 0.5) * HOUR_MS);
  await Promise.all([running.drain({ deadline: 0 }), timing.advance(60_000)]);
  expect(stoppedAfter[0]).toBe(hours);
});
