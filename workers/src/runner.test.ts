/** The way of a job from its arrival to its command. */
import { expect, test } from 'vitest';
import type { Interceptor } from './interceptor.ts';
import { silentLogger } from './log.ts';
import { createMemoryGateway } from './testing/memory-gateway.ts';
import { createVirtualTiming } from './testing/virtual-timing.ts';
import { closed, setUpWorker } from './testing/worker-setup.ts';
import { pause } from './timing.ts';
import { worker } from './worker.ts';

const chained: Interceptor = (_job, ctx, next) => next(ctx).then((end) => end);
const completed = { kind: 'complete', variables: { ok: true } };
const failed = { kind: 'fail', retries: 2 };

test.each<[string, () => object, object]>([
  ['returns', () => ({ ok: true }), completed],
  ['resolves', async () => ({ ok: true }), completed],
  // biome-ignore lint/suspicious/noThenProperty: query builders are such objects
  ['returns a thenable', () => ({ then: (resolve: (value: object) => void) => resolve({ ok: true }) }), completed],
  ['throws', () => JSON.parse('{'), failed],
  ['rejects', async () => JSON.parse('{'), failed],
])('a handler that %s, bare and behind an interceptor', async (_name, handler, command) => {
  const { timing, gateway, declare } = setUpWorker();
  gateway.add('bare');
  gateway.add('wrapped');
  const running = declare()
    .task('bare', handler)
    .task('wrapped', { use: [chained] }, handler)
    .run();
  await timing.advance(10);
  await closed(running.drain(), timing);
  expect(gateway.commands).toMatchObject([{ command }, { command }]);
});

test('jobs of two clusters that have the same key are two jobs', async () => {
  const timing = createVirtualTiming();
  const clusters = ['a', 'b'].map((id) => ({ id, gateway: createMemoryGateway(timing, {}) }));
  expect(new Set(clusters.map(({ gateway }) => gateway.add('work'))).size).toBe(1);
  const running = worker({ clusters, timing, log: silentLogger })
    .task('work', () => pause(timing, 100))
    .run();
  await timing.advance(200);
  expect(running.metrics().types).toMatchObject({ work: { duplicates: 0, settled: { completed: 2 } } });
  await closed(running.drain(), timing);
});
