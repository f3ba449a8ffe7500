/** The worker of the SDK and `millrace worker` wait as long. */
import { expect, test } from 'vitest';
import { failureBackoff } from './failure-backoff.ts';

test('the last tries come late', () => {
  expect([0, 1, 2, 3, 9].map(failureBackoff)).toEqual(['0s', '2m', '10s', '1s', '1s']);
});
