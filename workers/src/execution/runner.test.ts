/** The way of a job from its arrival to its command. */
import { expect, test, vi } from 'vitest';
import { GatewayError } from '../connection/gateway.ts';
import type { Interceptor } from '../interceptors/interceptor.ts';
import { outcome } from '../job/outcome.ts';
import { silentLogger } from '../telemetry/log.ts';
import { createMemoryGateway } from '../testing/memory-gateway.ts';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { pause } from '../time/timing.ts';
import { worker } from '../worker.ts';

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

const unreadable = { ...outcome.giveBack(), backoff: 'soon' };

test.each([
  ['at once', () => unreadable],
  ['after a wait', async () => unreadable],
])('an outcome that comes %s and cannot be reported frees its credit', async (_name, handler) => {
  const { timing, gateway, declare } = setUpWorker();
  gateway.add('work');
  const running = declare()
    .task('work', handler as () => object)
    .run();
  await timing.advance(10);
  expect(running.metrics()).toMatchObject({ held: 0, types: { work: { settled: { unknown: 1 } } } });
  await closed(running.drain(), timing);
});

test('a command is repeated when its gateway throws', async () => {
  const { timing, gateway, declare } = setUpWorker();
  const send = vi.spyOn(gateway, 'sendCommand').mockImplementationOnce(() => {
    throw new GatewayError('UNAVAILABLE', 'not connected');
  });
  gateway.add('work');
  const running = declare()
    .task('work', () => {})
    .run();
  await timing.advance(1_000);
  expect(send).toHaveBeenCalledTimes(2);
  expect(running.metrics()).toMatchObject({ held: 0, types: { work: { settled: { completed: 1 } } } });
  await closed(running.drain(), timing);
});
