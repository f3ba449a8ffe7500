/**
 * The first signal drains the worker, a second one ends the process, and the exit code tells
 * whether jobs were left.
 *
 * @isolated A signal drains every worker of the process.
 */
import { afterEach, expect, test, vi } from 'vitest';
import { createMemoryGateway } from '../testing/memory-gateway.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { realTiming } from '../time/timing.ts';
import { worker } from '../worker.ts';
import type { DrainReport } from './drain.ts';
import type { RunningWorker } from './running-worker.ts';
import { drainOnSignal } from './sigterm.ts';

afterEach(() => vi.restoreAllMocks());

const signal = 'SIGUSR2';
const emit = () => process.emit(signal);

test('the first signal drains all workers, and takes the listeners away', async () => {
  const { timing, gateway, declare } = setUpWorker({}, { leakDetection: false });
  const [first, second] = [
    declare()
      .task('one', () => ({}))
      .run(),
    declare()
      .task('two', () => ({}))
      .run(),
  ];
  await timing.advance(100);
  const listeners = process.listenerCount(signal);
  const ended = new Promise<readonly DrainReport[]>((resolve) => {
    drainOnSignal([first, second], { signals: [signal], deadline: '5s', onDrained: resolve });
  });
  expect(process.listenerCount(signal)).toBe(listeners + 1);
  emit();
  expect(process.listenerCount(signal)).toBe(listeners);
  expect(await closed(ended, timing)).toMatchObject([
    { clean: true, left: [] },
    { clean: true, left: [] },
  ]);
  expect([first, second].map((running) => running.status().state)).toEqual(['closed', 'closed']);
  const polls = gateway.polls.length;
  await timing.advance(60_000);
  expect(gateway.polls).toHaveLength(polls);
});

test.each([
  [0, 0],
  [2, 1],
])('with %i jobs left the process exits with %i', async (left, code) => {
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => undefined as never);
  const report: DrainReport = {
    clean: left === 0,
    left: Array.from({ length: left }, () => ({ type: 't', key: '1', cluster: 'c' })),
    tookMs: 1,
  };
  const asked: unknown[] = [];
  const running = { drain: async (options: unknown) => (asked.push(options), report) } as unknown as RunningWorker;
  drainOnSignal(running, { signals: [signal] });
  emit();
  await vi.waitFor(() => expect(exit).toHaveBeenCalledWith(code), 5_000);
  // The worker has a deadline of its own.
  expect(asked).toEqual([{}]);
});

test('who no longer listens drains nothing', () => {
  const drained = vi.fn<() => void>();
  const stop = drainOnSignal({ drain: drained } as unknown as RunningWorker, { signals: [signal] });
  stop();
  emit();
  expect(drained).not.toHaveBeenCalled();
});

test('with passOn, the listener of a server gets the signal after the drain, and ends the process itself', async () => {
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => undefined as never);
  const server = vi.fn<(signal: string) => void>();
  process.once(signal, server);
  let end: (report: DrainReport) => void = () => {};
  const running = { drain: () => new Promise((resolve) => (end = resolve)) } as unknown as RunningWorker;
  drainOnSignal(running, { signals: [signal], passOn: true })();
  expect(process.listeners(signal)).toEqual([server]);
  drainOnSignal(running, { signals: [signal], passOn: true });
  process.emit(signal, signal);
  expect(server).not.toHaveBeenCalled();
  end({ clean: true, left: [], tookMs: 1 });
  await vi.waitFor(() => expect(server.mock.calls).toEqual([[signal]]), 5_000);
  expect([exit.mock.calls, process.listeners(signal)]).toEqual([[], []]);
  // Nobody else listens any more.
  drainOnSignal([], { signals: [signal], passOn: true });
  process.emit(signal, signal);
  await vi.waitFor(() => expect(exit).toHaveBeenCalledWith(0), 5_000);
});

test.each([false, true])('calls of two copies drain together, and the exit waits for all drains and hooks (passOn: %s)', async (passOn) => {
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => undefined as never);
  vi.resetModules();
  const copy = await import('./sigterm.ts');
  const ends: ((report: DrainReport) => void)[] = [];
  const slow = (): unknown => new Promise<DrainReport>((resolve) => ends.push(resolve));
  const running = { drain: slow } as unknown as RunningWorker;
  drainOnSignal(running, { signals: [signal], passOn });
  copy.drainOnSignal(running, { signals: [signal], passOn, onDrained: slow });
  emit();
  expect(ends).toHaveLength(2);
  for (const left of [[], [{ type: 't', key: '1', cluster: 'c' }], []]) {
    expect(exit).not.toHaveBeenCalled();
    ends.shift()?.({ clean: true, left, tookMs: 1 });
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(exit.mock.calls).toEqual([[1]]);
});

test('a worker that no call names is drained before an exit, and goes on with onDrained', async () => {
  await using running = worker({ gateway: createMemoryGateway(realTiming) })
    .task('one', () => ({}))
    .run();
  await new Promise((resolve) => {
    drainOnSignal([], { signals: [signal], onDrained: resolve });
    emit();
  });
  expect(running.status().state).toBe('running');
  const stateAtExit = new Promise((resolve) =>
    vi.spyOn(process, 'exit').mockImplementation(() => resolve(running.status().state) as never),
  );
  drainOnSignal([], { signals: [signal] });
  emit();
  expect(await stateAtExit).toBe('closed');
});
