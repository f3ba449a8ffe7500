/** Tests when a partition refuses commands because of the disk, and when it accepts them again. */
import { expect, test } from 'vitest';
import { createSeededRandom } from '../platform/random.ts';
import { createSimPlatform } from '../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../platform/simulated/sim-scheduler.ts';
import { DiskMonitor } from './disk-monitor.ts';

/** A monitor over a log whose free space the test sets. */
function monitorOf() {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const { clock, timers } = createSimPlatform(scheduler, createSeededRandom(2));
  const space = { segmentShareLeft: 1, freeBytes: 1_000 };
  const log = { hasNextSegment: true, checkSpace: () => space };
  const changes: boolean[] = [];
  const monitor = new DiskMonitor({
    log: () => log,
    clock,
    timers,
    metrics: {},
    changed: (isFull) => changes.push(isFull),
    unmeasured: () => undefined,
  });
  return { scheduler, space, log, monitor, changes };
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
