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
  const space = { segmentShareLeft: 1, freeBytes: 1_000 };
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
  return { scheduler, space, log, logs, monitor, changes, metrics, hangs };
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
  const { space, log, monitor } = monitorOf();
  expect([monitor.refusal(false), monitor.refusal(true)]).toEqual([undefined, undefined]);
  log.hasNextSegment = false;
  space.segmentShareLeft = 0.5;
  expect(monitor.refusal(false)).toContain('nearly full');
  expect(monitor.refusal(true)).toBeUndefined();
  space.segmentShareLeft = 0.2;
  expect(monitor.refusal(true)).toContain('nearly full');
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
