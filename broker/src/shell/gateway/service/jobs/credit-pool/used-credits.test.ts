/** What a job type holds when credits return with and without outcomes. */
import { expect, test } from 'vitest';
import { UsedCredits } from './used-credits.ts';

test('a credit ends the oldest job only if no outcome explains it', () => {
  const used = new UsedCredits();
  const [light, heavy] = [
    { membership: { weight: 1 }, held: 0 },
    { membership: { weight: 3 }, held: 0 },
  ];
  used.returned(8);
  used.sent(1n, light);
  for (const key of [2n, 3n]) used.sent(key, heavy);
  used.ended(3n);
  used.takenBack(1);
  used.returned(4);
  expect([light.held, heavy.held, used.total]).toEqual([1, 3, 4]);
  used.returned(1);
  expect([light.held, heavy.held, used.total]).toEqual([0, 3, 3]);
});
