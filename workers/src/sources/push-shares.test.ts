/** How the push streams of several job types share few credits. */
import { expect, test } from 'vitest';
import { closed, setUpWorker } from '../testing/worker-setup.ts';

test.each([2, 3])('an idle type does not slow a busy one by push when each can have a credit: max %i', async (max) => {
  const { timing, gateway, declare } = setUpWorker({ push: true }, { max, source: 'push', leakDetection: false });
  const running = declare()
    .task('busy', () => {})
    .task('idle', () => {})
    .run();
  await timing.advance(2_500);
  for (let count = 1; count <= 10; count += 1) {
    gateway.add('busy');
    await timing.advance(50);
    expect(gateway.commands).toHaveLength(count);
  }
  await closed(running.drain(), timing);
});
