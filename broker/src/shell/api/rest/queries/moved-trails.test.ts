/** Which ended items of a history go on at the target of a move. */
import { expect, test } from 'vitest';
import { mayHaveLeft } from './moved-trails.ts';

test('a subscription has left with its instance unless it was closed before the move', () => {
  const [before, endDate, after] = [1, 2, 3].map((ms) => new Date(ms).toISOString());
  const rows = [before, endDate, after].map((lastUpdatedDate) => ({ messageSubscriptionState: 'DELETED', lastUpdatedDate }));
  expect(rows.map((row) => mayHaveLeft('messageSubscriptions', row, { endDate }))).toEqual([false, true, true]);
});
