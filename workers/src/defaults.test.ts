/** Programs rely on these defaults. */
import { expect, test, vi } from 'vitest';
import { closed, setUpWorker } from './testing/worker-setup.ts';

test('a worker without options takes 32 jobs, leases them for a minute, and drains for 10 s', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { source: 'poll', leakDetection: false });
  const poll = vi.spyOn(gateway, 'poll');
  const signals: AbortSignal[] = [];
  for (let count = 0; count < 100; count++) gateway.add('work');
  const running = declare()
    .task('work', (_job, { signal }) => new Promise<never>(() => void signals.push(signal)))
    .run();
  await timing.advance(5_000);
  expect(signals).toHaveLength(32);
  expect(poll.mock.calls[0]?.[0]).toMatchObject({ leaseMs: 60_000, lostLeasesMax: 5 });
  const drain = running.drain();
  await timing.advance(9_999);
  expect(signals[0]?.aborted).toBe(false);
  await timing.advance(1);
  expect(signals[0]?.aborted).toBe(true);
  await closed(drain, timing);
});
