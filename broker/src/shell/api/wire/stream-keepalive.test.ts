/** Idle streams carry a message often enough for every proxy, busy ones none. */
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { KEEPALIVE_STEP_MS, StreamKeepalive } from './stream-keepalive.ts';

test('an idle stream sends every 25 s at the latest, a busy one nothing of its own', async () => {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const { timers } = createSimPlatform(scheduler, createSeededRandom(2));
  const sentAtMs: number[] = [];
  const watch = new StreamKeepalive(timers, () => {
    sentAtMs.push(scheduler.elapsedMs());
    watch.sent();
  });
  for (let second = 0; second < 60; second++) {
    await scheduler.runFor(1000);
    watch.sent();
  }
  expect(sentAtMs).toEqual([]);
  await scheduler.runFor(10 * 60_000);
  const gaps = [60_000, ...sentAtMs].map((atMs, index) => (sentAtMs[index] ?? scheduler.elapsedMs()) - atMs);
  expect(sentAtMs.length).toBeGreaterThan(20);
  expect(Math.max(...gaps)).toBeLessThanOrEqual(25_000);
  watch.stop();
  await scheduler.runFor(KEEPALIVE_STEP_MS * 4);
  expect(sentAtMs).toHaveLength(gaps.length - 1);
});
