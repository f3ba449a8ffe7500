/**
 * Handlers that compute: commands of other jobs are sent between them, and a job whose lease has
 * ended meanwhile is not begun.
 */
import { expect, test, vi } from 'vitest';
import { type Logger, silentLogger } from '../telemetry/log.ts';
import { createMemoryGateway } from '../testing/memory-gateway.ts';
import { createVirtualTiming } from '../testing/virtual-timing.ts';
import { closed } from '../testing/worker-setup.ts';
import type { Timing } from '../time/timing.ts';
import { worker } from '../worker.ts';

/** A worker whose handler blocks the thread for `computeMs`, while the clock continues. */
function computing(computeMs: number, options: { readonly renew: boolean }) {
  const virtual = createVirtualTiming();
  let skippedMs = 0;
  const timing: Timing = { ...virtual, now: () => virtual.now() + skippedMs, after: (delayMs, run) => virtual.after(delayMs, run) };
  const gateway = createMemoryGateway(virtual, {});
  const warn = vi.fn<Logger['warn']>();
  const begun: string[] = [];
  const answersSeen: number[] = [];
  const keys = Array.from({ length: 4 }, () => gateway.add('work'));
  const running = worker({ gateway, timing, log: { ...silentLogger, warn }, lease: '2s', max: 4, leakDetection: false })
    .task('work', options, (job) => {
      begun.push(job.key);
      answersSeen.push(gateway.commands.length);
      skippedMs += computeMs;
    })
    .run();
  return { virtual, gateway, running, keys, begun, answersSeen, warn };
}

test('a job whose lease ended while it waited is not begun, and the log says why', async () => {
  const { virtual, gateway, running, keys, begun, warn } = computing(1_100, { renew: false });
  await virtual.advance(100);
  expect(begun).toEqual(keys.slice(0, 2));
  expect(gateway.commands.map(({ jobKey }) => jobKey)).toEqual(keys.slice(0, 2));
  expect(running.metrics()).toMatchObject({ held: 0, types: { work: { settled: { completed: 2, gone: 2 } } } });
  expect(warn.mock.calls[0]?.[1]).toMatchObject({ code: 'worker-job-gone', problem: expect.stringMatching(/waited 22\d\d ms/) });
  await closed(running.drain(), virtual);
});

test('answers leave between handlers that compute', async () => {
  const { virtual, running, begun, answersSeen } = computing(300, { renew: false });
  await virtual.advance(100);
  expect(begun).toHaveLength(4);
  expect(answersSeen).toEqual([0, 1, 2, 3]);
  await closed(running.drain(), virtual);
});
