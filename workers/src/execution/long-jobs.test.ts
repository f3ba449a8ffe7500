/** The lease of a job is renewed for as long as its handler may run. */

import { expect, test } from 'vitest';
import type { Interceptor } from '../interceptors/interceptor.ts';
import { leaseRenewal } from '../interceptors/lease-renewal.ts';
import { timeOut } from '../interceptors/time-out.ts';
import type { TaskOptions } from '../task.ts';
import { silentLogger } from '../telemetry/log.ts';
import { setUpWorker } from '../testing/worker-setup.ts';
import { pause, type Timing } from '../time/timing.ts';

const HOUR_MS = 3_600_000;

test.each<[string, number, (timing: Timing) => Omit<TaskOptions, 'input' | 'output' | 'use'> & { use?: [Interceptor] }]>([
  ['a timeout', 3, () => ({ timeout: '3h' })],
  ['an interceptor', 3, (timing) => ({ use: [timeOut({ limit: '3h', timing })] })],
  ['its own renewals', 3, (timing) => ({ timeout: '3h', renew: false, use: [leaseRenewal({ lease: '20m', timing })] })],
  ['a shorter lifetime', 2, () => ({ timeout: '3h', maxLifetime: '2h' })],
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

test.each([
  [{}, [{ code: 'worker-job-long-running', type: 'work' }]],
  [{ timeout: '6h' }, []],
] as const)('a handler of five hours with %o runs once, and the worker warns: %o', async (options, expected) => {
  const warnings: unknown[] = [];
  const log = { ...silentLogger, warn: (_: string, fields?: object) => void warnings.push(fields) };
  const { timing, gateway, declare } = setUpWorker({}, { lease: '20m', max: 1, log });
  const running = declare()
    .task('work', options, (_job, { signal }) => pause(timing, 5 * HOUR_MS, signal))
    .run();
  gateway.add('work');
  await timing.advance(5.5 * HOUR_MS);
  expect(running.metrics().types['work']).toMatchObject({ received: 1, settled: { completed: 1 } });
  expect(warnings).toMatchObject(expected);
  await Promise.all([running.drain(), timing.advance(60_000)]);
});
