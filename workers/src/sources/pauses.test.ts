/** A pause ends a source while jobs are on their way. It must cost neither a job nor a credit. */
import { expect, test, vi } from 'vitest';
import { closed, setUpWorker } from '../testing/worker-setup.ts';

const GAPS_MS = [0, 1, 60, 120, 2_000];

test.each(['poll', 'push', 'job-stream'] as const)('by %s, all jobs run although pauses meet their arrival', async (source) => {
  const { timing, gateway, declare } = setUpWorker({ push: true, jobStream: true }, { max: 4, source, leakDetection: false });
  // A real stream has a read under way when it is paused, so that jobs still arrive.
  const openPush = gateway.openPush.bind(gateway);
  vi.spyOn(gateway, 'openPush').mockImplementation((subscription, sink) => {
    const stream = openPush(subscription, sink);
    return { ...stream, pause: () => (isPaused ? undefined : stream.pause()) };
  });
  let isPaused = false;
  let [added, handled] = [0, 0];
  const running = declare()
    .task('ship', () => void (handled += 1))
    .run();
  for (const arrivalMs of GAPS_MS)
    for (const pauseMs of GAPS_MS) {
      await timing.advance(1_000);
      isPaused = true;
      running.pause();
      await timing.advance(arrivalMs);
      for (let count = 0; count < 3; count += 1, added += 1) gateway.add('ship');
      await timing.advance(pauseMs);
      isPaused = false;
      running.resume();
      await timing.advance(5_000);
      expect(handled, `arrival after ${arrivalMs} ms, resumed ${pauseMs} ms later`).toBe(added);
    }
  await closed(running.drain(), timing);
});
