/** What reading frames leaves in memory. */
import { expect, test } from 'vitest';
import { OldGeneration } from '../../../../../test/support/old-generation.ts';
import { decodeBatch, type FrameHeader } from './frame.ts';

const BATCHES = 10_000;

test('the bytes of a batch that was read do not reach the old generation', () => {
  const header = { term: 1, firstPosition: 1, lastPosition: 1, recordCount: 1, bodyBytes: 4 } as FrameHeader;
  const old = new OldGeneration();
  for (let count = 1; count <= BATCHES; count++) {
    // The bytes of a buffer are outside the heap. The list shows there how long the buffer lives.
    const body = Object.assign(Buffer.alloc(4), { weight: Array<number>(100).fill(count) });
    decodeBatch({ header, body });
    if (count % 1_000 === 0) old.collectYoung();
  }
  // All lists together have 8 MB.
  expect(old.grownBytes).toBeLessThan(2 * 1024 * 1024);
});
