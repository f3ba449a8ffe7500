/** Which timeline of an archive is taken, and which ends count as complete. */
import { expect, test } from 'vitest';
import { packEntries } from '../../partition/log/batch.ts';
import { putChunk } from '../archive/format/log-chunks.ts';
import { compressAtOnce } from '../archive/testing/sim-store.ts';
import { IDENTITY, WrittenArchive } from '../archive/testing/written-archive.ts';
import { archiveSource } from './archive-source.ts';

const EMPTY = { term: 1, firstPosition: 1, lastPosition: 1, body: packEntries([]).body, entries: [] };

/** Partition 1 goes on until second 200. Partition 2 was added, and lost its leader before it had a record with a time. */
async function withAddedPartition(addedMs: number): Promise<WrittenArchive> {
  const archive = await new WrittenArchive().claim(1);
  await archive.chunk(1, 1, 200);
  await archive.base(1, 0, { reason: 'origin' }, {});
  await putChunk(archive.place(2), [EMPTY], 0, compressAtOnce);
  await archive.base(2, 0, { reason: 'origin', timeMs: addedMs }, {});
  return archive;
}

test('a partition that was added in the last moment ends at that moment', async () => {
  const { partitions, warnings } = await archiveSource((await withAddedPartition(199_000)).store, {});
  expect(partitions.map(({ lastPosition }) => lastPosition)).toEqual([200, 1]);
  expect(warnings).toEqual([]);
});

test('an added partition without a record for minutes is named as incomplete', async () => {
  await expect(archiveSource((await withAddedPartition(30_000)).store, {})).rejects.toThrow('partition 2 ends at 1970-01-01T00:00:30.000Z');
});

test('the timeline of another cluster is not restored, although it is newer', async () => {
  const archive = await withAddedPartition(199_000);
  await putChunk(archive.place(1, 'ffff'), [EMPTY], 900_000, compressAtOnce);
  expect((await archiveSource(archive.store, {})).identity).toBe(IDENTITY);
});

test('a damaged fence without a claim causes a warning, and leaves the choice of the timeline to the user', async () => {
  const archive = await withAddedPartition(199_000);
  await putChunk(archive.place(1, `${IDENTITY}-r1`), [EMPTY], 0, compressAtOnce);
  await archive.store.put(`promotions/${IDENTITY}-r1.json`, Buffer.alloc(0));
  await expect(archiveSource(archive.store, {})).rejects.toThrow('choose one with --timeline');
  expect((await archiveSource(archive.store, { timeline: IDENTITY })).warnings).toEqual([expect.stringContaining('is damaged')]);
});
