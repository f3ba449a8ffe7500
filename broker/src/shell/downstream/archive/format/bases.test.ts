/** The order of bases, by which backups, retention and standbys find the newest one. */
import { expect, test } from 'vitest';
import { systemPlatform } from '../../../platform/platform.ts';
import { compressAtOnce, SimArchiveStore } from '../testing/sim-store.ts';
import { listBases, putBase } from './bases.ts';

test('the empty state of a partition that was added again is newer than the bases of the deleted one', async () => {
  const place = { store: new SimArchiveStore(systemPlatform.timers), timeline: 'abcd', partitionId: 2 };
  const facts = { reason: 'request', partitionCount: 2, causes: [], identity: 'abcd', level: 2, recordFormat: 5, build: 'test' } as const;
  const positions = [
    { position: 0, firstLogPosition: 2, lastLogPosition: 2 },
    { position: 40, firstLogPosition: 30, lastLogPosition: 45 },
    { position: 0, firstLogPosition: 1_000, lastLogPosition: 1_000 },
    { position: 1_010, firstLogPosition: 1_000, lastLogPosition: 1_020 },
  ];
  for (const [timeMs, one] of positions.entries()) await putBase(place, { ...facts, ...one, timeMs }, {}, compressAtOnce);
  expect(await listBases(place, expect.fail)).toMatchObject(positions);
});
