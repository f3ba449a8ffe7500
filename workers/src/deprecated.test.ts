/** Programs that use the deprecated names of the worker and its test kit. */
import { expect, test, vi } from 'vitest';
import { type Interceptor, type JobGateway, placed, rateLimit, silentLogger, type Valve, worker } from './index.ts';
import { createMemoryGateway, createVirtualTiming } from './testing/index.ts';
import { closed } from './testing/worker-setup.ts';

test.each([undefined, true])('a gateway with answer, and a poll that resolves with its jobs (openWork: %s)', async (work) => {
  const timing = createVirtualTiming();
  const inner = createMemoryGateway(timing, work ? { work, workMs: 5 } : {});
  const gateway: JobGateway = {
    poll: (request, limits) => inner.poll(request, limits),
    openPush: (subscription, sink) => inner.openPush(subscription, sink),
    answer: (key, answer, limits) => inner.answer(key, answer, limits),
    extendLease: (key, leaseMs, limits) => inner.extendLease(key, leaseMs, limits),
    close: () => inner.close(),
    ...(inner.openWork && { openWork: inner.openWork.bind(inner) }),
  };
  const running = worker({ gateway, timing, log: silentLogger, source: work ? 'job-stream' : 'poll' })
    .task('pay', () => ({ paid: true }))
    .run();
  const jobKey = inner.add('pay');
  await timing.advance(1_000);
  expect(inner.answers).toMatchObject([{ jobKey, answer: { kind: 'complete', variables: { paid: true } }, taken: true }]);
  expect(inner.opens.map(({ part }) => part)).toEqual(work ? ['work'] : []);
  expect(running.metrics().asked).toBeGreaterThan(0);
  expect(running.status().asked).toBe(running.metrics().requested);
  await closed(running.drain(), timing);
});

test('a copy of the memory gateway with an answer of its own, and the fault part answer', async () => {
  const timing = createVirtualTiming();
  const inner = createMemoryGateway(timing);
  const answer = vi.fn<typeof inner.answer>(inner.answer.bind(inner));
  const running = worker({ gateway: { ...inner, answer }, timing, log: silentLogger })
    .task('pay', () => ({}))
    .run();
  inner.fault('answer', 'UNAVAILABLE');
  inner.add('pay');
  await timing.advance(1_000);
  expect(answer).toHaveBeenCalled();
  expect(inner.answers).toEqual([]);
  inner.fault('answer', undefined);
  await timing.advance(10_000);
  expect(inner.answers).toHaveLength(1);
  await closed(running.drain(), timing);
});

test('a gateway with sendCommand, and a poll that calls back', async () => {
  const timing = createVirtualTiming();
  const inner = createMemoryGateway(timing);
  const gateway: JobGateway = {
    ...inner,
    poll: async (request, limits, onJobs) => onJobs(await inner.poll(request, limits)),
    sendCommand: (key, command, limits) => inner.sendCommand(key, command, limits),
  };
  const running = worker({ gateway, timing, log: silentLogger })
    .task('pay', () => ({}))
    .run();
  inner.add('pay');
  await timing.advance(1_000);
  expect(inner.commands).toHaveLength(1);
  await closed(running.drain(), timing);
});

test('a gateway that cannot send commands is refused', () => {
  const declared = worker({ gateway: {} as JobGateway }).task('pay', () => ({}));
  expect(() => declared.run()).toThrow('Expected a gateway with the method sendCommand');
});

test('a valve holds jobs in the broker until it opens', async () => {
  const timing = createVirtualTiming();
  const gateway = createMemoryGateway(timing);
  const opensAtMs = timing.now() + 5_000;
  const valve: Valve = { allowance: () => (timing.now() < opensAtMs ? 0 : 10), opensInMs: () => opensAtMs - timing.now() };
  const pass: Interceptor = (_job, ctx, next) => next(ctx);
  const late = placed('rate-limit', Object.assign(pass, { valve: () => valve }));
  const running = worker({ gateway, timing, log: silentLogger, use: [late] })
    .task('pay', () => ({}))
    .run();
  gateway.add('pay');
  await timing.advance(4_000);
  expect(gateway.answers).toEqual([]);
  await timing.advance(2_000);
  expect([late.layer, gateway.answers.length]).toEqual(['rate-limit', 1]);
  await closed(running.drain(), timing);
});

test('a built-in limit has a valve', () => {
  const valve = rateLimit('2/s').valve?.({ type: 'pay', timing: createVirtualTiming() });
  valve?.reserve?.(valve.allowance());
  expect(valve?.opensInMs?.()).toBeGreaterThan(0);
});
