/** Every source in a whole worker over a gateway in memory: demand, faults, drain and pause. */
import { describe, expect, test, vi } from 'vitest';
import { ClusterHealth } from '../connection/cluster-health.ts';
import { GatewayError, type JobStream, type JobStreamEvents } from '../connection/gateway.ts';
import { outcome } from '../job/outcome.ts';
import { type Logger, silentLogger } from '../telemetry/log.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';

const never = () => new Promise<never>(() => {});

test.each(['UNIMPLEMENTED', 'PERMISSION_DENIED', 'NOT_FOUND'] as const)(
  'a job stream asked for by name is asked for again after %s, each five seconds',
  async (status) => {
    const { timing, gateway, declare } = setUpWorker({ jobStream: true }, { source: 'job-stream', leakDetection: false });
    gateway.fault('job-stream', status);
    const running = declare()
      .task('work', () => ({}))
      .run();
    await timing.advance(20_000);
    expect(gateway.opens.length).toBeGreaterThanOrEqual(3);
    expect(gateway.opens.length).toBeLessThanOrEqual(6);
    gateway.fault('job-stream', undefined);
    gateway.add('work');
    await timing.advance(6_000);
    expect(gateway.commands).toHaveLength(1);
    await closed(running.drain(), timing);
  },
);

test('a subscription that was refused is not made twice when the stream opens again before the next try', async () => {
  const { timing, gateway, declare } = setUpWorker({ jobStream: true }, { source: 'job-stream', leakDetection: false });
  const open = gateway.openJobStream?.bind(gateway);
  const subscriptions: number[] = [];
  Object.assign(gateway, {
    openJobStream: async (events: JobStreamEvents) => {
      const stream = await open?.(events);
      const index = subscriptions.push(0) - 1;
      const subscribe = stream?.subscribe.bind(stream);
      return Object.assign(stream as object, {
        subscribe: async (...request: Parameters<JobStream['subscribe']>) => {
          subscriptions[index] = (subscriptions[index] ?? 0) + 1;
          if (index > 0) return subscribe?.(...request);
          // The wait after the third refusal is longer than that before the stream opens again.
          if (subscriptions[index] === 3) timing.after(1, () => gateway.endStreams());
          throw new GatewayError('RESOURCE_EXHAUSTED', 'too many subscriptions');
        },
      });
    },
  });
  const running = declare()
    .task('work', () => ({}))
    .run();
  await timing.advance(20_000);
  expect(subscriptions).toEqual([3, 1]);
  await closed(running.drain(), timing);
});

test('without long polls the broker is asked with growing waits', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { source: 'poll', longPoll: 0, leakDetection: false });
  const running = declare()
    .task('work', () => ({}))
    .run();
  await timing.advance(60_000);
  // On the wire 0 means the default of the broker, 10 s.
  expect(new Set(gateway.polls.map(({ waitMs }) => waitMs))).toEqual(new Set([-1]));
  expect(gateway.polls.length).toBeLessThanOrEqual(30);
  await closed(running.drain(), timing);
});

describe('auto', () => {
  const open = async (type: string) => {
    const { timing, gateway, declare } = setUpWorker({ jobStream: true, push: true }, { leakDetection: false });
    gateway.fault('job-stream', 'UNIMPLEMENTED');
    const running = declare()
      .task(type, () => {})
      .run();
    await timing.advance(100);
    const mode = () => running.status().clusters[0]?.sources[0]?.mode;
    const goAway = async (ms: number) => {
      for (const part of ['poll', 'push'] as const) gateway.fault(part, 'UNAVAILABLE');
      gateway.endStreams(new GatewayError('UNAVAILABLE', 'made to end'));
      await timing.advance(ms);
      for (const part of ['poll', 'push'] as const) gateway.fault(part, undefined);
      await timing.advance(10_000);
    };
    const works = () => gateway.opens.filter(({ part }) => part === 'job-stream').length;
    return { timing, gateway, running, mode, goAway, works };
  };

  test('a broker that comes back with a job stream is worked with by it', async () => {
    const { timing, gateway, running, mode, goAway } = await open('work');
    expect(mode()).toBe('push');
    await timing.advance(60_000);
    gateway.fault('job-stream', undefined);
    await timing.advance(60_000);
    expect(mode()).toBe('push');
    await goAway(20_000);
    expect(mode()).toBe('job-stream');
    for (let count = 0; count < 20; count += 1) gateway.add('work');
    await timing.advance(1_000);
    expect(gateway.commands).toHaveLength(20);
    expect(gateway.heldMax).toBeLessThanOrEqual(32);
    await closed(running.drain(), timing);
    expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
  });

  test('pausing and resuming leaves no listener behind', async () => {
    const onChange = vi.spyOn(ClusterHealth.prototype, 'onChange');
    const { timing, running } = await open('work');
    const forgotten = vi.fn<() => void>();
    onChange.mockImplementation(() => forgotten);
    for (let round = 0; round < 5; round += 1) {
      running.pause();
      await timing.advance(1_000);
      running.resume();
      await timing.advance(1_000);
    }
    await closed(running.drain(), timing);
    expect(forgotten).toHaveBeenCalledTimes(5);
    onChange.mockRestore();
  });

  test('a broker that comes back without one costs it a call at most each 30 s, and the fallback goes on', async () => {
    const { timing, gateway, running, mode, goAway, works } = await open('work');
    await timing.advance(60_000);
    const before = works();
    for (let round = 0; round < 6; round += 1) await goAway(1_000);
    expect(works() - before).toBeGreaterThanOrEqual(1);
    expect(works() - before).toBeLessThanOrEqual(3);
    expect(mode()).toBe('push');
    gateway.add('work');
    await timing.advance(1_000);
    expect(gateway.commands).toHaveLength(1);
    await closed(running.drain(), timing);
    expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
  });
});

describe.each([
  ['poll', {}],
  ['push', { push: true }],
  ['job-stream', { jobStream: true, push: true }],
] as const)('source %s', (mode, offers) => {
  test('is found by itself and never holds more than max', async () => {
    const { timing, gateway, declare } = setUpWorker(offers, { max: 4, leakDetection: false });
    let atWork = 0;
    let atWorkMax = 0;
    const running = declare()
      .task('work', async () => {
        atWork += 1;
        atWorkMax = Math.max(atWorkMax, atWork);
        await new Promise<void>((resolve) => timing.after(10, resolve));
        atWork -= 1;
      })
      .run();
    for (let count = 0; count < 20; count += 1) gateway.add('work');
    await timing.advance(5_000);
    for (let count = 0; count < 30; count += 1) gateway.add('work');
    await timing.advance(40_000);
    expect(gateway.commands).toHaveLength(50);
    expect(atWorkMax).toBe(4);
    expect(gateway.heldMax).toBeLessThanOrEqual(4);
    expect(running.status().clusters[0]?.sources[0]?.mode).toBe(mode);
    expect(await closed(running.drain(), timing)).toMatchObject({ clean: true });
    expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
  });

  test.each([
    ['gives it back', () => outcome.giveBack()],
    ['fails it without a wait', () => outcome.fail('not yet', { backoff: 0 })],
  ] as const)('a job whose handler %s is done when it comes again, even before the answer to that', async (_, first) => {
    const { timing, gateway, declare } = setUpWorker(offers, { max: 2, leakDetection: false });
    const attempts: number[] = [];
    const running = declare()
      .task('work', (_job, ctx) => {
        attempts.push(ctx.attempt);
        return ctx.attempt < 3 ? first() : outcome.complete();
      })
      .run();
    await timing.advance(100);
    const key = gateway.add('work', { retries: 5 });
    await timing.advance(31_000);
    expect(attempts).toEqual([1, 2, 3]);
    expect(gateway.commands.at(-1)).toMatchObject({ jobKey: key, command: { kind: 'complete' }, taken: true });
    expect(await closed(running.drain(), timing)).toMatchObject({ clean: true, left: [] });
    expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
  });

  test.each([
    'RESOURCE_EXHAUSTED',
    'UNAUTHENTICATED',
    'UNAVAILABLE',
    'INTERNAL',
    'UNKNOWN',
    'PERMISSION_DENIED',
    'INVALID_ARGUMENT',
    'CANCELLED',
  ] as const)('20 s of %s cost at most ten calls, and jobs flow within 5 s afterwards', async (status) => {
    const { timing, gateway, declare } = setUpWorker(offers, { leakDetection: false });
    const running = declare()
      .task('work', () => ({}))
      .run();
    await timing.advance(100);
    for (const part of ['poll', 'push', 'job-stream'] as const) gateway.fault(part, status);
    gateway.endStreams(new GatewayError(status, 'made to end'));
    gateway.add('work');
    await timing.advance(35_000);
    const callsBefore = gateway.polls.length + gateway.opens.length;
    await timing.advance(20_000);
    expect(gateway.polls.length + gateway.opens.length - callsBefore).toBeLessThanOrEqual(10);
    for (const part of ['poll', 'push', 'job-stream'] as const) gateway.fault(part, undefined);
    const settledBefore = gateway.commands.length;
    gateway.add('work');
    await timing.advance(6_000);
    expect(gateway.commands.length - settledBefore).toBeGreaterThanOrEqual(1);
    await closed(running.drain(), timing);
  });

  test('drain gives back nothing that runs, cuts nothing, and returns in time', async () => {
    const { timing, gateway, declare } = setUpWorker(offers, { max: 3, leakDetection: false });
    const running = declare()
      .task('work', () => new Promise<void>((resolve) => timing.after(500, resolve)))
      .run();
    await timing.advance(50);
    for (let count = 0; count < 3; count += 1) gateway.add('work');
    await timing.advance(100);
    const drained = running.drain({ deadline: '2s' });
    gateway.add('work');
    await timing.advance(4_000);
    expect(await drained).toMatchObject({ clean: true, left: [] });
    expect(gateway.commands.map(({ command }) => command.kind)).toEqual(['complete', 'complete', 'complete']);
    const pollsBefore = gateway.polls.length;
    await timing.advance(60_000);
    expect(gateway.polls.length).toBe(pollsBefore);
    expect(timing.pending).toBe(0);
  });

  test('drain returns although handlers never end and answers never come', async () => {
    const { timing, gateway, declare } = setUpWorker(offers, { leakDetection: false });
    const running = declare()
      .task('stuck', never)
      .task('unanswered', () => ({}))
      .run();
    await timing.advance(100);
    gateway.fault('command', 'hang');
    gateway.add('stuck');
    gateway.add('unanswered');
    await timing.advance(100);
    const beganAtMs = timing.now();
    let endedAtMs = 0;
    const drained = running.drain({ deadline: '3s' }).then((report) => {
      endedAtMs = timing.now();
      return report;
    });
    await timing.advance(10_000);
    const report = await drained;
    expect(endedAtMs - beganAtMs).toBeLessThanOrEqual(4_400);
    expect(report.clean).toBe(false);
    expect(report.left.map(({ type }) => type)).toContain('stuck');
  });

  test('pause and resume one type', async () => {
    const { timing, gateway, declare } = setUpWorker(offers, { leakDetection: false });
    const seen: string[] = [];
    const running = declare()
      .task('a', () => void seen.push('a'))
      .task('b', () => void seen.push('b'))
      .run();
    await timing.advance(100);
    running.pause('a');
    // Requests that were sent before the pause may still bring jobs. The worker gives them back and
    // starts none.
    for (let count = 0; count < 40; count += 1) gateway.add('a');
    gateway.add('b');
    await timing.advance(200);
    const given = gateway.commands.length;
    await timing.advance(61_000);
    expect(seen).toEqual(['b']);
    expect(gateway.commands.filter(({ command }) => command.kind !== 'giveBack')).toHaveLength(1);
    // The worker requests no further jobs, so the returned ones stay in the broker.
    expect(gateway.commands.length - given).toBeLessThanOrEqual(1);
    expect(running.status().clusters[0]?.sources).toMatchObject([{ type: 'a', state: 'paused' }, { type: 'b' }]);
    running.resume('a');
    await timing.advance(62_000);
    expect(seen.filter((type) => type === 'a')).toHaveLength(40);
    await closed(running.drain(), timing);
    expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
  });

  test('a pause cancels what is parked at the broker, lets jobs in hand end, and a drain ends it', async () => {
    const { timing, gateway, declare } = setUpWorker(offers, { leakDetection: false });
    let end = () => {};
    const running = declare()
      .task('work', () => new Promise<object>((resolve) => (end = () => resolve({ done: true }))))
      .run();
    gateway.add('work');
    await timing.advance(100);
    expect(running.metrics().held).toBe(1);
    running.pause();
    await timing.advance(500);
    expect(running.metrics()).toMatchObject({ held: 1, requested: 0 });
    end();
    await timing.settle();
    expect(gateway.commands.map(({ command }) => command.kind)).toEqual(['complete']);
    // A resume directly after a pause has the effect of no pause.
    running.resume();
    running.pause();
    running.resume();
    gateway.add('work');
    await timing.advance(31_000);
    expect(running.metrics().held).toBe(1);
    end();
    running.pause();
    await timing.advance(500);
    expect(await closed(running.drain(), timing)).toMatchObject({ clean: true });
  });
});

describe('streams', () => {
  test.each([
    ['push', { push: true }],
    ['job-stream', { jobStream: true }],
  ] as const)('%s reopens with backoff after OK and after an error', async (_mode, offers) => {
    for (const error of [undefined, new GatewayError('UNAVAILABLE', 'going away')]) {
      const { timing, gateway, declare } = setUpWorker(offers, { leakDetection: false });
      const running = declare()
        .task('work', () => ({}))
        .run();
      await timing.advance(1_000);
      const opensBefore = gateway.opens.length;
      for (let end = 0; end < 80; end += 1) {
        gateway.endStreams(error);
        await timing.advance(100);
      }
      const opens = gateway.opens.length - opensBefore;
      expect(opens).toBeGreaterThanOrEqual(2);
      expect(opens).toBeLessThanOrEqual(10);
      await timing.advance(6_000);
      gateway.add('work');
      await timing.advance(100);
      expect(gateway.commands).toHaveLength(1);
      await closed(running.drain(), timing);
    }
  });

  test.each([
    ['push', { push: true }],
    ['job-stream', { jobStream: true }],
  ] as const)('the end of a %s that was open for long is no fault of the cluster, and no warning', async (source, offers) => {
    const warn = vi.fn<Logger['warn']>();
    const { timing, gateway, declare } = setUpWorker(offers, { source, leakDetection: false, log: { ...silentLogger, warn } });
    const running = declare()
      .task('work', () => ({}))
      .run();
    await timing.advance(100);
    // HAProxy and nginx end idle streams. Traefik 3.6 ends each call whose requests go on for 60 s,
    // however busy it is, with INTERNAL.
    for (const [status, isBusy] of [
      ['UNAVAILABLE', false],
      ['INTERNAL', false],
      ['CANCELLED', false],
      ['INTERNAL', true],
      ['INTERNAL', true],
    ] as const) {
      await timing.advance(49_000);
      if (isBusy) gateway.add('work');
      await timing.advance(1_000);
      const opens = gateway.opens.length;
      gateway.endStreams(new GatewayError(status, 'ended by a proxy'));
      await timing.advance(500);
      expect(gateway.opens).toHaveLength(opens + 1);
      expect(running.status().clusters[0]).toMatchObject({ health: 'up', sources: [{ mode: source, state: 'open' }] });
    }
    gateway.add('work');
    await timing.advance(100);
    expect(gateway.commands).toHaveLength(3);
    expect(warn).not.toHaveBeenCalled();
    await closed(running.drain(), timing);
  });

  test.each([
    ['push', { push: true }],
    ['job-stream', { jobStream: true }],
  ] as const)('an outage that ends an idle %s is told once', async (source, offers) => {
    const warn = vi.fn<Logger['warn']>();
    const { timing, gateway, declare } = setUpWorker(offers, { source, leakDetection: false, log: { ...silentLogger, warn } });
    const running = declare()
      .task('work', () => ({}))
      .run();
    await timing.advance(60_000);
    for (const part of ['poll', 'push', 'job-stream'] as const) gateway.fault(part, 'UNAVAILABLE');
    gateway.endStreams(new GatewayError('UNAVAILABLE', 'the broker is gone'));
    await timing.advance(60_000);
    for (const part of ['poll', 'push', 'job-stream'] as const) gateway.fault(part, undefined);
    gateway.add('work');
    await timing.advance(10_000);
    expect(gateway.commands).toHaveLength(1);
    expect(warn.mock.calls.map(([message]) => message)).toEqual(['cluster down']);
    await closed(running.drain(), timing);
  });

  test('credits of a broken job stream come back', async () => {
    const { timing, gateway, declare } = setUpWorker({ jobStream: true, creditsMax: 10 }, { max: 32, leakDetection: false });
    const running = declare()
      .task('a', () => ({}))
      .task('b', () => ({}))
      .run();
    for (let round = 0; round < 5; round += 1) {
      await timing.advance(6_000);
      expect(gateway.credits).toBe(20);
      expect(running.metrics().requested).toBe(20);
      gateway.endStreams(new GatewayError('UNAVAILABLE', 'restart'));
    }
    await closed(running.drain(), timing);
    expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
  });

  test('types on a job stream share few credits', async () => {
    const { timing, gateway, declare } = setUpWorker({ jobStream: true }, { max: 3, leakDetection: false });
    const seen = new Set<string>();
    let declared = declare();
    for (const type of ['a', 'b', 'c']) {
      declared = declared.task(type, () => {
        seen.add(type);
      });
    }
    const running = declared.run();
    await timing.advance(1_000);
    for (const type of ['c', 'b', 'a']) gateway.add(type);
    await timing.advance(1_000);
    expect([...seen].sort()).toEqual(['a', 'b', 'c']);
    await closed(running.drain(), timing);
  });

  test.each([1, 2])('more types than credits take turns on a job stream: max %i', async (max) => {
    const { timing, gateway, declare } = setUpWorker({ jobStream: true }, { max, leakDetection: false });
    const types = ['a', 'b', 'c', 'd', 'e'];
    const seen: string[] = [];
    let declared = declare();
    for (const type of types) declared = declared.task(type, () => void seen.push(type));
    const running = declared.run();
    for (let round = 1; round <= 3; round += 1) {
      await timing.advance(2_500);
      for (const type of types) gateway.add(type);
      await timing.advance(12_000);
      expect([...seen].sort()).toEqual(types.flatMap((type) => Array.from({ length: round }, () => type)));
    }
    await closed(running.drain(), timing);
    expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
  });

  test('a revoked job aborts its handler, and its cancellation is no warning', async () => {
    const log = {
      debug: vi.fn<(message: string, fields?: object) => void>(),
      info: vi.fn<(message: string, fields?: object) => void>(),
      warn: vi.fn<(message: string, fields?: object) => void>(),
      error: vi.fn<(message: string, fields?: object) => void>(),
    };
    const { timing, gateway, declare } = setUpWorker({ jobStream: true }, { leakDetection: false, log });
    const reasons: unknown[] = [];
    const running = declare()
      .task('work', async (_job, ctx) => {
        await new Promise<void>((resolve) => ctx.signal.addEventListener('abort', () => resolve()));
        reasons.push(ctx.signal.reason);
      })
      .run();
    await timing.advance(100);
    const key = gateway.add('work');
    await timing.advance(100);
    gateway.revoke([key]);
    await timing.advance(100);
    expect(reasons).toMatchObject([{ why: 'gone' }]);
    expect(log.warn).not.toHaveBeenCalled();
    expect(log.info).toHaveBeenCalledWith('job taken away by the broker', expect.objectContaining({ jobKey: key }));
    expect(gateway.commands).toEqual([]);
    await closed(running.drain(), timing);
  });
});

test('a stream that ends at any moment of its opening is opened again', async () => {
  for (let turns = 0; turns < 12; turns += 1) {
    const { timing, gateway, declare } = setUpWorker({ push: true }, { source: 'push', leakDetection: false });
    const running = declare()
      .task('work', () => ({}))
      .run();
    for (let turn = 0; turn < turns; turn += 1) await new Promise((resolve) => setImmediate(resolve));
    gateway.endStreams(new GatewayError('UNAVAILABLE', 'made to end'));
    await timing.advance(8_000);
    gateway.add('work');
    await timing.advance(1_000);
    expect({ turns, answers: gateway.commands.length }).toEqual({ turns, answers: 1 });
    await closed(running.drain(), timing);
    expect(running.metrics()).toMatchObject({ held: 0, requested: 0 });
  }
});
