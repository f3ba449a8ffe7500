/** Tests when a partition refuses commands because of the disk, and when it accepts them again. */
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { DiskMonitor } from './disk-monitor.ts';

/** A monitor over a log whose free space the test sets. */
function monitorOf() {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const { clock, timers } = createSimPlatform(scheduler, createSeededRandom(2));
  const space = { segmentShareLeft: 1, freeBytes: 1_000, reserveBytes: 8_000 };
  const log = { hasNextSegment: true, checkSpace: () => space, syncTimes: { count: 0, totalMs: 0, runningMs: 0 } };
  const logs = [log];
  const metrics: Record<string, number> = {};
  const hangs: unknown[] = [];
  const changes: boolean[] = [];
  const monitor = new DiskMonitor({
    log: () => logs.at(-1) ?? log,
    clock,
    timers,
    metrics,
    changed: (isFull) => changes.push(isFull),
    unmeasured: () => undefined,
    hung: (...facts) => hangs.push(facts),
  });
  const refusal = (share: number, bytes = 0, queuedBytes = 0): string | undefined =>
    monitor.refusal(bytes, queuedBytes) && monitor.allowanceRefusal(share, bytes, queuedBytes);
  return { scheduler, space, log, logs, monitor, refusal, changes, metrics, hangs };
}

test('space that comes and goes near the limit is one change, and 20 seconds of enough space end it', async () => {
  const { scheduler, space, monitor, changes } = monitorOf();
  for (let round = 0; round < 30; round++) {
    space.freeBytes = round % 2 === 0 ? -1 : 1;
    await scheduler.runFor(3_000);
  }
  expect(changes).toEqual([true]);
  await scheduler.runFor(14_000);
  expect(monitor.isFull).toBe(true);
  await scheduler.runFor(8_000);
  expect(changes).toEqual([true, false]);
});

test('a full disk refuses new work first, then everything but events', () => {
  const { space, log, refusal } = monitorOf();
  expect([refusal(0), refusal(Number.POSITIVE_INFINITY)]).toEqual([undefined, undefined]);
  log.hasNextSegment = false;
  space.segmentShareLeft = 0.5;
  expect(refusal(0)).toContain('nearly full');
  expect(refusal(Number.POSITIVE_INFINITY)).toBeUndefined();
  space.segmentShareLeft = 0.2;
  expect(refusal(Number.POSITIVE_INFINITY)).toContain('nearly full');
});

test('data for accepted work gets its share of the reserve, and what waits or is not measured yet counts', async () => {
  const { scheduler, space, refusal } = monitorOf();
  space.freeBytes = -1_000;
  await scheduler.runFor(1_000);
  expect(refusal(1 / 8, 1)).toContain('allowance');
  expect(refusal(1 / 4, 251)).toContain('allowance');
  expect(refusal(1 / 4, 200, 51)).toContain('allowance');
  expect(refusal(1 / 4, 250)).toBeUndefined();
  space.freeBytes -= 1_000;
  expect(refusal(1 / 4, 1)).toContain('allowance');
  expect(refusal(1 / 2, 500)).toBeUndefined();
});

test('a sync that does not end is told once, and so is its end, also if it has blocked the thread', async () => {
  const { scheduler, log, monitor, metrics, hangs } = monitorOf();
  const after = async (count: number, totalMs: number, runningMs: number): Promise<boolean> => {
    log.syncTimes = { count, totalMs, runningMs };
    await scheduler.runFor(1_000);
    return monitor.isHanging;
  };
  const seen = [await after(900, 900, 4_000), await after(900, 900, 5_000), await after(900, 900, 6_000), await after(901, 7_400, 0)];
  expect([...seen, await after(902, 37_400, 0)]).toEqual([false, true, true, false, false]);
  expect(hangs).toEqual([
    [5_000, false],
    [6_500, true],
    [30_000, true],
  ]);
  expect(metrics).toMatchObject({ syncs: 902, syncMilliseconds: 37_400 });
});

test('the sums of syncs go on when a snapshot brings a new log', async () => {
  const { scheduler, log, logs, metrics } = monitorOf();
  log.syncTimes = { count: 900, totalMs: 450, runningMs: 0 };
  await scheduler.runFor(1_000);
  logs.push({ ...log, syncTimes: { count: 10, totalMs: 5, runningMs: 0 } });
  await scheduler.runFor(2_000);
  expect(metrics).toMatchObject({ syncs: 910, syncMilliseconds: 455 });
});
