/** Tests the verdict of a soak run with planted leaks. */
import { expect, it } from 'vitest';
import { trendsOf } from './trends.ts';

it.each([
  ['a warm-up and one spike', [50, 120, 190, 200, 201, 199, 202, 200, 198, 600, 201, 203], 'flat'],
  ['a slow leak', [200, 206, 212, 218, 224, 230, 236, 242, 248, 254, 260, 266], 'grows'],
  ['three samples', [200, 200, 200], 'too short'],
])('judges %s', (_, values, verdict) => {
  const samples = values.map((megabytes) => ({ megabytes }));
  expect(trendsOf(samples, ['megabytes'])).toMatchObject([{ verdict }]);
});
