/** Tests that the retention deletes, and that it never deletes a promised point. One position takes ten minutes here. */
import { expect, test } from 'vitest';
import { createSeededRandom } from '../../../platform/random.ts';
import { readCatalogue, type TimeRange } from '../catalogue.ts';
import { putMark } from '../format/marks.ts';
import { IDENTITY, WrittenArchive } from '../testing/written-archive.ts';
import { applyRetention } from './retention.ts';

const STEP_MS = 600_000;
const DAY = 144;
const KEEP = { keepLogMs: 2 * DAY * STEP_MS, keepBasesMs: 5 * DAY * STEP_MS };

function mark(archive: WrittenArchive, partitionId: number, position: number, timeline = IDENTITY): Promise<void> {
  const untilMs = position * STEP_MS;
  return putMark(archive.place(partitionId, timeline), { position, untilMs, restorableMs: untilMs, partitionCount: 2 });
}

/** A run of the retention, after the leader has seen so many days pass. */
function expire(archive: WrittenArchive, partitionId: number, partitionCount: number, days = 1): Promise<void> {
  return applyRetention(archive.place(partitionId), { partitionCount, passedMs: days * DAY * STEP_MS }, KEEP);
}

/** The base of partition 2 is `delay` positions later than that of partition 1. */
async function writeDay(archive: WrittenArchive, partitionId: number, day: number, delay: number): Promise<void> {
  await archive.base(partitionId, day * DAY + (partitionId === 2 ? delay : 0));
  for (let first = day * DAY + 1; first <= (day + 1) * DAY; first += 4) await archive.chunk(partitionId, first, first + 3);
  await mark(archive, partitionId, (day + 1) * DAY);
}

async function rangesOf({ store }: WrittenArchive): Promise<readonly TimeRange[]> {
  const { timelines } = await readCatalogue(store);
  expect(timelines.flatMap(({ damage, holes }) => [...damage, ...holes])).toEqual([]);
  return timelines.at(-1)?.ranges ?? [];
}

test.each([1, 2, 3])('promised points stay while deletions fail at random, and the rest goes (seed %i)', async (seed) => {
  const random = createSeededRandom(seed);
  const archive = await new WrittenArchive(STEP_MS).claim(2);
  const points: number[] = [];
  for (let day = 1; day <= 12; day++) {
    const delay = random.uint32() % 6;
    points.push(day * DAY + delay);
    for (const id of [1, 2]) await writeDay(archive, id, day, delay);
    archive.store.fault = (call) => (call === 'delete' && day < 12 && random.uint32() % 20 === 0 ? 'lostAnswer' : undefined);
    for (const id of [1, 2]) await expire(archive, id, 2).catch(() => undefined);
    const ranges = await rangesOf(archive);
    const now = (day + 1) * DAY;
    expect(ranges.at(-1)?.untilMs).toBe(now * STEP_MS);
    expect(ranges.at(-1)?.fromMs).toBeLessThanOrEqual(Math.max(points[0] ?? 0, now - 2 * DAY) * STEP_MS);
    const isThere = (point: number): boolean =>
      ranges.some(({ fromMs, untilMs }) => fromMs <= point * STEP_MS && point * STEP_MS < untilMs);
    expect(points.filter((point) => point >= now - 5 * DAY && !isThere(point))).toEqual([]);
  }
  const keys = [...archive.store.objects.keys()].filter((key) => key.includes('partitions/1/'));
  expect(['/manifests/', '/bases/'].map((folder) => keys.filter((key) => key.includes(folder)).length)).toEqual([5, 5]);
  // Three days of log, and one or two chunks for each older base.
  expect(keys.filter((key) => key.includes('/log/')).length).toBeLessThanOrEqual((3 * DAY) / 4 + 4);
});

test('while one partition is not archived, the other keeps the newest point that both have', async () => {
  const archive = await new WrittenArchive(STEP_MS).claim(2);
  await writeDay(archive, 2, 1, 0);
  for (let day = 1; day <= 10; day++) {
    await writeDay(archive, 1, day, 0);
    await expire(archive, 1, 2);
  }
  expect(await rangesOf(archive)).toEqual([{ fromMs: DAY * STEP_MS, untilMs: 2 * DAY * STEP_MS }]);
});

test('another timeline is deleted when it has been seen unchanged for as long as bases are kept, however old its end is', async () => {
  const archive = await new WrittenArchive(STEP_MS).claim(1);
  await Promise.all([mark(archive, 1, DAY, 'ended'), mark(archive, 1, 900 * DAY, 'future')]);
  const left: number[] = [];
  for (let day = 10; day <= 15; day++) {
    await Promise.all([writeDay(archive, 1, day, 0), mark(archive, 1, day, 'running')]);
    await expire(archive, 1, 1);
    left.push((await archive.store.folders('timelines/')).length);
  }
  expect(left).toEqual([4, 4, 4, 4, 4, 2]);
  expect(await archive.store.folders('timelines/')).toEqual([IDENTITY, 'running']);
});

test('a clock that is a year ahead deletes nothing, and the retention goes on when it is right again', async () => {
  const archive = await new WrittenArchive(STEP_MS).claim(1);
  const manifests = (): number => [...archive.store.objects.keys()].filter((key) => key.includes('/manifests/')).length;
  const pass = async (from: number, to: number): Promise<void> => {
    for (let day = from; day <= to; day++) {
      await writeDay(archive, 1, day, 0);
      await expire(archive, 1, 1);
    }
  };
  await pass(1, 2);
  const before = [...archive.store.objects.keys()];
  const untilMs = 365 * DAY * STEP_MS;
  await putMark(archive.place(1), { position: 3 * DAY, untilMs, restorableMs: untilMs, partitionCount: 1 });
  for (const days of [0, 0, 0.1]) await expire(archive, 1, 1, days);
  expect([...archive.store.objects.keys()]).toEqual(before);
  await pass(3, 12);
  expect(manifests()).toBe(5);
});

test('log that vanishes right before a base is told from what has expired', async () => {
  const archive = await new WrittenArchive(STEP_MS).claim(1);
  for (let day = 1; day <= 8; day++) {
    await writeDay(archive, 1, day, 0);
    await expire(archive, 1, 1);
  }
  await archive.store.delete([...archive.store.objects.keys()].filter((key) => key.includes(`${8 * DAY}-${8 * DAY * STEP_MS}`)));
  const { timelines } = await readCatalogue(archive.store);
  expect(timelines[0]?.holes).toEqual([expect.stringContaining(`positions ${8 * DAY - 3} to ${8 * DAY} of partition 1 are missing`)]);
});
