/** Leaders go to the brokers of the best rank, and are shared evenly among these. */
import { expect, test } from 'vitest';
import type { LeaderRank } from '../../../core/membership/properties.ts';
import { forEvenShare, type Leadership, toBetterRanks } from './leader-balance.ts';

const ranks: readonly LeaderRank[] = ['preferred', 'preferred', 'normal', 'normal', 'witness'];

/** Broker `nodeId` leads three partitions, which `candidates` could lead. */
function leading(nodeId: number, candidates: readonly number[], others: readonly (readonly [number, number])[] = []): Leadership {
  const own = [1, 2, 3].map((partitionId) => ({ partitionId, candidates }));
  return { nodeId, own, led: new Map([[nodeId, 3], ...others]), rankOf: (node) => ranks[node] ?? 'normal' };
}

test('a witness hands over all partitions, to the best rank that can lead', () => {
  expect(toBetterRanks(leading(4, [0, 1, 2, 3])).map(({ to }) => to)).toEqual([0, 1, 0]);
  expect(toBetterRanks(leading(4, [2, 3], [[2, 2]])).map(({ to }) => to)).toEqual([3, 3, 2]);
  expect(toBetterRanks(leading(4, []))).toEqual([]);
});

test('no partition leaves for a worse rank, however uneven the shares are', () => {
  for (const leadership of [leading(0, [2, 3, 4]), leading(2, [4])])
    expect([toBetterRanks(leadership), forEvenShare(leadership)]).toEqual([[], undefined]);
});

test('brokers of one rank share evenly, whatever those of another one lead', () => {
  expect(forEvenShare(leading(2, [3, 4], [[0, 9]]))).toEqual({ partitionId: 1, to: 3 });
  expect(forEvenShare(leading(2, [3, 4], [[3, 2]]))).toBeUndefined();
});
