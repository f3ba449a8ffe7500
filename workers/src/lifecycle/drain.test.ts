/** What a drain waits for: jobs that were on their way when it began are given back. */
import { expect, test } from 'vitest';
import type { RawJob } from '../connection/gateway.ts';
import { Retryable } from '../job/errors.ts';
import { outcome } from '../job/outcome.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { pause } from '../time/timing.ts';

test('jobs on their way over the job stream when the worker drains are given back', async () => {
  const { timing, gateway, declare } = setUpWorker(
    { jobStream: true, jobStreamDelayMs: 60 },
    { source: 'job-stream', max: 4, leakDetection: false },
  );
  const running = declare()
    .task('work', () => ({}))
    .run();
  await timing.advance(100);
  const keys = Array.from({ length: 4 }, () => gateway.add('work'));
  await timing.advance(10);
  // The calls are read when the drain ends. The connection is then closed, so later calls would
  // fail.
  const ended = running
    .drain()
    .then((report) => ({ report, answers: gateway.commands.map(({ jobKey, command }) => [jobKey, command.kind]) }));
  const { report, answers } = await closed(ended, timing);
  expect(report).toMatchObject({ clean: true, left: [] });
  expect(answers).toEqual(keys.map((key) => [key, 'giveBack']));
});

test('a drain waits until jobs nobody asked for are back', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { source: 'poll', max: 1, leakDetection: false });
  const poll = gateway.poll.bind(gateway);
  const sendCommand = gateway.sendCommand.bind(gateway);
  gateway.poll = async (request, limits, onJobs) => {
    const jobs: RawJob[] = [];
    await poll(request, limits, (some) => void jobs.push(...some));
    if (jobs.length > 0) await poll({ ...request, jobsMax: 3, waitMs: -1 }, limits, (some) => void jobs.push(...some));
    onJobs(jobs);
  };
  gateway.sendCommand = async (jobKey, given, limits) => {
    if (given.kind === 'giveBack') await pause(timing, 300);
    return sendCommand(jobKey, given, limits);
  };
  const keys = Array.from({ length: 4 }, () => gateway.add('work'));
  const running = declare()
    .task('work', () => ({}))
    .run();
  await timing.advance(10);
  const ended = running.drain().then((report) => ({ report, answers: gateway.commands.map(({ jobKey }) => jobKey) }));
  const { report, answers } = await closed(ended, timing);
  expect(report).toMatchObject({ clean: true });
  expect(new Set(answers)).toEqual(new Set(keys));
});

test('a stopping worker gives no job back while the gateway may still push it to its stream', async () => {
  const { timing, gateway, declare } = setUpWorker({ push: true }, { source: 'push', leakDetection: false });
  const seen: string[] = [];
  const [openPush, sendCommand] = [gateway.openPush.bind(gateway), gateway.sendCommand.bind(gateway)];
  gateway.openPush = (subscription, sink) => {
    const stream = openPush(subscription, sink);
    const cancel = () => {
      timing.after(20, () => seen.push('the gateway sees the cancellation'));
      stream.cancel();
    };
    return { ...stream, cancel };
  };
  gateway.sendCommand = (jobKey, command, limits) => {
    seen.push(command.kind);
    return sendCommand(jobKey, command, limits);
  };
  const running = declare()
    .task('work', (_, { signal }) => untilAborted(signal))
    .run();
  await timing.advance(100);
  gateway.add('work');
  await timing.advance(100);
  expect(await closed(running.drain({ deadline: 0 }), timing)).toMatchObject({ left: [] });
  expect(seen).toEqual(['the gateway sees the cancellation', 'giveBack']);
});

/** Ends when the worker stops, as `fetch(url, { signal })` does. */
const untilAborted = async (signal: AbortSignal) => {
  await new Promise((resolve) => signal.addEventListener('abort', resolve));
  signal.throwIfAborted();
};

test.each([
  ['poll', {}],
  ['push', { push: true }],
  ['job-stream', { jobStream: true }],
] as const)('jobs whose handlers obey the deadline are free at once, with all retries: %s', async (source, offers) => {
  const { timing, gateway, declare } = setUpWorker(offers, { source, leakDetection: false });
  const running = declare()
    .task('work', (_, { signal }) => untilAborted(signal))
    .task('batch', (_, { signal }) => untilAborted(signal).catch(() => outcome.fail('stopped')))
    .run();
  await timing.advance(100);
  const keys = [gateway.add('work'), gateway.add('work'), gateway.add('batch')];
  await timing.advance(100);
  expect(await closed(running.drain({ deadline: '1s' }), timing)).toMatchObject({ clean: false, left: [] });
  const answers = gateway.commands.map(({ jobKey, command, taken }) => ({ jobKey, kind: command.kind, taken }));
  expect(answers).toEqual(keys.map((jobKey) => ({ jobKey, kind: 'giveBack', taken: true })));
});

test('after the deadline only a handler that has not looked at its signal decides', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { leakDetection: false });
  const aborted = (signal: AbortSignal) => untilAborted(signal).catch(() => undefined);
  const running = declare()
    .task('complete', (_, { signal }) => aborted(signal).then(() => ({ half: true })))
    .task('fail', async (_, { signal }) => {
      await aborted(signal);
      throw new Retryable('not again', { retries: 1 });
    })
    .task('unaware', { timeout: '1m' }, () => pause(timing, 500).then(() => ({ whole: true })))
    .task('deaf', () => new Promise<never>(() => {}))
    .run();
  const keys = ['complete', 'fail', 'unaware', 'deaf'].map((type) => gateway.add(type));
  await timing.advance(100);
  await closed(running.drain({ deadline: 0 }), timing);
  const answerOf = (key: string | undefined) => gateway.commands.find(({ jobKey }) => jobKey === key)?.command;
  const givenBack = { kind: 'giveBack', retries: 3 };
  expect(keys.map(answerOf)).toEqual([givenBack, givenBack, { kind: 'complete', variables: { whole: true } }, givenBack]);
});

test('the report names the jobs whose outcome or return the broker never confirmed', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { leakDetection: false });
  const running = declare()
    .task('deaf', () => new Promise<never>(() => {}))
    .task('done', () => ({}))
    .run();
  gateway.fault('command', 'hang');
  const deaf = gateway.add('deaf');
  const done = gateway.add('done');
  await timing.advance(100);
  const beganAtMs = timing.now();
  const report = await closed(running.drain({ deadline: '1s' }), timing);
  expect(report).toMatchObject({ clean: false });
  expect(report.left).toEqual([
    { type: 'done', key: done, cluster: 'default' },
    { type: 'deaf', key: deaf, cluster: 'default' },
  ]);
  expect(report.tookMs).toBeLessThanOrEqual(2_400);
  expect(timing.now() - beganAtMs).toBeGreaterThanOrEqual(report.tookMs);
});

test('a drain does not wait for the leases of jobs that are completed elsewhere', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { lease: '60s', leakDetection: false });
  const running = declare()
    .task('work', () => outcome.later('lease'))
    .run();
  gateway.add('work');
  await timing.advance(100);
  const { clean, tookMs } = await closed(running.drain(), timing);
  expect({ clean, isQuick: tookMs < 1_000 }).toEqual({ clean: true, isQuick: true });
});

test.each([
  [2_000, true],
  [60_000, false],
])('a drain waits until its deadline for an onFailure of %d ms', async (hookMs, isClean) => {
  let hasEnded = false;
  const onFailure = async (): Promise<void> => {
    await pause(timing, hookMs);
    hasEnded = true;
  };
  const { timing, gateway, declare } = setUpWorker({}, { onFailure });
  const running = declare()
    .task('work', () => outcome.fail('down', { retries: 0 }))
    .run();
  gateway.add('work');
  await timing.advance(500);
  const ended = running.drain({ deadline: '3s' }).then(({ clean }) => [clean, hasEnded]);
  expect(await closed(ended, timing)).toEqual([isClean, isClean]);
});
