/** What reading frames leaves in memory. */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { decodeBatch, type FrameHeader } from './frame.ts';

const BATCHES = 10_000;

test('the bytes of a batch that was read do not reach the old generation', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as (options?: { readonly type: 'minor' }) => void;
  const oldBytes = (): number => getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space')?.space_used_size ?? 0;
  const header = { term: 1, firstPosition: 1, lastPosition: 1, recordCount: 1, bodyBytes: 4 } as FrameHeader;
  collect();
  const before = oldBytes();
  for (let count = 1; count <= BATCHES; count++) {
    // The bytes of a buffer are outside the heap. The list shows there how long the buffer lives.
    const body = Object.assign(Buffer.alloc(4), { weight: Array<number>(100).fill(count) });
    decodeBatch({ header, body });
    if (count % 1_000 === 0) collect({ type: 'minor' });
  }
  // All lists together have 8 MB.
  expect(oldBytes() - before).toBeLessThan(2 * 1024 * 1024);
});
