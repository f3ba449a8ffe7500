/** How filters are rewritten for keys that have moved. */
import { expect, test } from 'vitest';
import type { CollectionName } from '../../../downstream/read-model/collections.ts';
import { keysIn, withLaterKeys } from './moved-filters.ts';

const [OLD, NEW, OTHER] = ['2251799813685249', '4503599627370497', '2251799813685300'];
const MOVED_AT = '2026-01-01T00:00:00.000Z';

function rewritten(collection: CollectionName, filter: Readonly<Record<string, unknown>>, keepsEnded = false): object {
  const trailOf = (key: string) => (key === OLD ? { keys: [OLD, NEW], movedAt: [MOVED_AT] } : { keys: [key], movedAt: [] });
  return withLaterKeys(filter, { collection, trailOf, keepsEnded });
}

test('finds keys in alternatives, but none in ranges, texts, or a filter about moves', () => {
  const filter = {
    $or: [{ jobKey: Number(OLD) }, { $and: [{ scopeKey: { $notIn: [NEW, null] } }] }],
    incidentKey: { $gt: OLD },
    type: OLD,
  };
  expect(keysIn(filter)).toMatchObject([
    { key: OLD, isExcluded: false },
    { key: NEW, isExcluded: true },
  ]);
  expect(keysIn({ processInstanceKey: OLD, movedToKey: { $exists: true } })).toEqual([]);
});

test('an own key becomes the present one, and an exclusion covers all', () => {
  expect(rewritten('jobs', { jobKey: { $in: [OLD, OTHER] } })).toEqual({ jobKey: { $in: [NEW, OTHER] } });
  expect(rewritten('jobs', { jobKey: { $neq: OLD, $in: [], $gt: '1' } })).toEqual({ jobKey: { $notIn: [OLD, NEW], $gt: '1' } });
  expect(rewritten('jobs', { jobKey: { $eq: OLD, $in: [OTHER] } })).toEqual({
    jobKey: { $in: [NEW] },
    $and: [{ jobKey: { $in: [OTHER] } }],
  });
});

test('called instances that have moved are left out at the source, except for a deletion', () => {
  const both = { parentProcessInstanceKey: { $in: [OLD, NEW] } };
  const filter = { parentProcessInstanceKey: OLD, $and: [{ state: 'TERMINATED' }] };
  expect(rewritten('processInstances', filter)).toEqual({ ...both, $and: [...filter.$and, { movedToKey: { $exists: false } }] });
  expect(rewritten('processInstances', filter, true)).toEqual({ ...filter, ...both });
});
