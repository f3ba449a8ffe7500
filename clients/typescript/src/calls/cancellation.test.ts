/** The bound of listeners of a signal that many calls share. */
import { EventEmitter, getMaxListeners, setMaxListeners } from 'node:events';
import { expect, test } from 'vitest';
import { allowManyListeners, withDeadline } from './cancellation.ts';

test('a signal gets room for many calls, unless its owner set a bound, which may be none', () => {
  const plain = new AbortController().signal;
  // The default of Node 20. Node 26 has no limit.
  setMaxListeners(EventEmitter.defaultMaxListeners, plain);
  allowManyListeners(plain);
  expect(getMaxListeners(plain)).toBeGreaterThan(1_000);
  const bound = new AbortController().signal;
  setMaxListeners(3, bound);
  allowManyListeners(bound);
  expect(getMaxListeners(bound)).toBe(3);
  const unbound = new AbortController().signal;
  setMaxListeners(0, unbound);
  expect(() => allowManyListeners(unbound)).not.toThrow();
});

test('a deadline beyond the longest timer of Node is no deadline that has passed', async () => {
  const connected = new Promise((resolve) => setTimeout(() => resolve('connected'), 20));
  expect(await withDeadline(connected, Date.now() + 60 * 86_400_000, undefined)).toBe('connected');
});
