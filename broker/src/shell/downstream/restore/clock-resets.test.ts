/** A cut by time over a log whose time was set back. */
import { expect, test } from 'vitest';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { timeline } from '../../../core/protocol/values/timeline.ts';
import { RecordBatch } from '../../partition/replica/leader/record-batch.ts';
import { putChunk } from '../archive/format/log-chunks.ts';
import { compressAtOnce } from '../archive/testing/sim-store.ts';
import { WrittenArchive } from '../archive/testing/written-archive.ts';
import { archiveSource } from './archive-source.ts';
import { computeCut } from './cut.ts';

const HEADER = { key: -1, rejectionType: 'NULL_VAL', rejectionReason: '', operationReference: -1, requestId: 0, valueType: 'TIMELINE' };

/** Each time, in seconds, is that of a command and its event; a negative one has only events. Resolves with the number of commands that a restore keeps. */
async function keptAt(toSeconds: number, chunks: readonly (readonly number[])[]): Promise<number> {
  const archive = await new WrittenArchive().claim(1);
  await archive.base(1, 0, { reason: 'origin' }, {});
  let last = 0;
  for (const times of chunks) {
    const batches = times.map((seconds) => {
      const batch = new RecordBatch(last, 1024);
      const record = { ...HEADER, timestampMs: Math.abs(seconds) * 1_000, value: timeline.codec.initial };
      const event = { ...record, recordType: 'EVENT', intent: 'RESUMED', sourcePosition: seconds < 0 ? last - 1 : last + 1 };
      const first = seconds < 0 ? event : { ...record, recordType: 'COMMAND', intent: 'RESUME', sourcePosition: -1 };
      for (const one of [first, event]) batch.add({ ...one, position: ++last } as AnyRecord);
      return { term: 1, firstPosition: last - 1, lastPosition: last, body: [...batch.frames()][0]?.body ?? Buffer.alloc(0), entries: [] };
    });
    await putChunk(archive.place(1), batches, Math.abs(times.at(-1) ?? 0) * 1_000, compressAtOnce);
  }
  const [cut] = await computeCut(await archiveSource(archive.store, { to: toSeconds * 1_000 }), () => () => undefined);
  return ((cut?.position ?? 0) + 1) / 2;
}

test.each([
  ['before the reset', 15, [[10], [1_200], [20], [30], [40]], 1],
  ['after the reset', 35, [[10], [1_200], [20], [30], [40]], 4],
  ['in the chunk of the reset', 25, [[10], [1_200], [1_201, 20, 30], [40]], 4],
  ['after a chunk that has the jump and the reset', 35, [[10, 1_200, 20], [30], [40]], 4],
  ['after a chunk without a command', 35, [[10], [1_200], [20], [30], [-31], [40]], 4],
  ['between two resets', 25, [[10], [1_200], [20], [900], [30], [40]], 3],
])('a time %s has all commands that came before it', async (_, to, chunks, kept) => {
  expect(await keptAt(to, chunks)).toBe(kept);
});
