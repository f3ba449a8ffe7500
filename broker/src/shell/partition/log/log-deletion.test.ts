/** Tests how a log deletes its oldest segments, and uses their files again. */
import { describe, expect, it } from 'vitest';
import { isProblem } from '../../../core/protocol/problem.ts';
import { createSimDisk, type SimDisk } from '../../platform/simulated/sim-disk.ts';
import { drain, fill, openOn, range, text } from './simulated-log.suite.ts';

describe('deleting from a log', () => {
  it('removes whole segments only, uses their files again, and tells readers that stood there', async () => {
    const disk = createSimDisk();
    const log = await openOn(disk);
    const reader = log.readFrom(1);
    await fill(log, 10);
    expect(reader.next(1)).not.toBeUndefined();
    await fill(log, 100);
    expect(await log.deleteBefore(60)).toBeGreaterThan(2);
    expect(log.firstPosition).toBeLessThanOrEqual(60);
    expect(log.firstPosition).toBeGreaterThan(40);
    expect(disk.list('/log')).toContain('spare');
    const read = reader.next(1);
    expect(isProblem(read) && read.kind).toBe('refused');
    expect(drain(log.readFrom(log.firstPosition))).toEqual(range(log.firstPosition, 100));
    await fill(log, 200);
    const first = log.firstPosition;
    const again = await openOn(disk.crash({ kind: 'none' }));
    expect(drain(again.readFrom(first))).toEqual(range(first, 200));
  });

  it('keeps one file more for the next segments than it has needed since the last time', async () => {
    const disk = createSimDisk();
    const log = await openOn(disk);
    const spares = () => disk.list('/log').filter((name) => name.endsWith('spare')).length;
    await fill(log, 200);
    const deleted = await log.deleteBefore(200);
    expect(deleted).toBeGreaterThan(4);
    expect(spares()).toBe(Number(deleted) + 1);
    await fill(log, 220);
    expect(spares()).toBeLessThan(Number(deleted) + 1);
    await log.deleteBefore(1);
    await log.deleteBefore(1);
    await log.close();
    expect(spares()).toBe(1);
  });

  it('needs no new files while it grows steadily', async () => {
    const disk = createSimDisk();
    let allocated = 0;
    const allocate: SimDisk['allocate'] = (path, bytes) => {
      allocated++;
      return disk.allocate(path, bytes);
    };
    const log = await openOn({ ...disk, allocate });
    const round = async (): Promise<void> => {
      // Two segments.
      for (let batch = 0; batch < 4; batch++) await fill(log, log.lastPosition + 1, 1_900);
      await log.deleteBefore(log.lastPosition);
    };
    for (let index = 0; index < 3; index++) await round();
    allocated = 0;
    for (let index = 0; index < 10; index++) await round();
    expect(allocated).toBe(0);
  });

  it('never removes what is not synced', async () => {
    const log = await openOn(createSimDisk());
    await fill(log, 5);
    for (const position of range(6, 60)) log.append([{ position, bytes: Buffer.from(text(position)) }]);
    await log.deleteBefore(1000);
    expect(log.firstPosition).toBeLessThanOrEqual(6);
  });
});
