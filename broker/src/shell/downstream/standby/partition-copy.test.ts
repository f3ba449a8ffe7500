/** The pace of the history's retention at a standby, on a clock that only writes and deletions advance. */
import { expect, test, vi } from 'vitest';
import { addLog, openWriter } from '../restore/restored-history.ts';
import { PartitionCopy } from './partition-copy.ts';

vi.mock('../restore/restored-history.ts', () => ({ addLog: vi.fn<typeof addLog>(), openWriter: vi.fn<typeof openWriter>() }));
vi.mock('../restore/restored-partition.ts', () => ({ configOf: () => ({ partition: 1 }) }));
vi.mock('../restore/restored-state.ts', () => ({
  RestoredState: { load: () => ({ state: { timeline: {} }, storedPosition: 0, replay: () => ({ endPosition: 1 }) }) },
}));
vi.mock('./log-mirror.ts', () => ({ LogMirror: { load: () => ({ source: () => ({ firstPosition: 1 }), deleteBefore() {} }) } }));

const SLICE_MS = 100;

/** Returns how many slices each checkpoint deletes. A round has the durations of the writes before its checkpoint. */
async function deletedSlices(oldSlices: number, ...rounds: readonly (readonly number[])[]): Promise<readonly number[]> {
  let nowMs = 0;
  function deleteOld(): boolean {
    nowMs += SLICE_MS;
    return --oldSlices > 0;
  }
  vi.mocked(openWriter).mockResolvedValue({ position: 0, checkpoint: () => 0, deleteOld } as never);
  const parts = { platform: { clock: { monotonicMs: () => nowMs } }, history: { folder: 'history' } };
  const copy = await PartitionCopy.open(parts as never, {} as never, 1, { firstPosition: 1, lastPosition: 0, hasHistory: true });
  const deleted: number[] = [];
  for (const writes of rounds) {
    for (const writeMs of writes) {
      vi.mocked(addLog).mockImplementationOnce(async () => {
        nowMs += writeMs;
      });
      await copy.advance({ position: 0 } as never);
    }
    const before = oldSlices;
    await copy.checkpoint(1);
    deleted.push(before - oldSlices);
  }
  return deleted;
}

test('a checkpoint deletes more after more writes, which count only once', async () => {
  expect(await deletedSlices(1_000, [], [400, 600], [])).toEqual([5, 20, 5]);
});

test('it stops at its limit, and when nothing old is left', async () => {
  expect(await deletedSlices(53, [60_000], [60_000])).toEqual([50, 3]);
});
