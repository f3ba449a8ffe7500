/** Deadlines of calls. */
import { expect, test } from 'vitest';
import { withDeadline } from './cancellation.ts';

test('a deadline beyond the longest timer of Node is no deadline that has passed', async () => {
  const connected = new Promise((resolve) => setTimeout(() => resolve('connected'), 20));
  expect(await withDeadline(connected, Date.now() + 60 * 86_400_000, undefined)).toBe('connected');
});
