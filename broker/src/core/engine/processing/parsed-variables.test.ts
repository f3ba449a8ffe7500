/** Which parsed values stay in memory. */
import { expect, test } from 'vitest';
import { parsedValueOf } from './parsed-variables.ts';

test('a value is shared within its first step, and kept from its second step on', () => {
  const list = Array.from({ length: 100 }, (_, index) => index);
  const row = { key: 2, scopeKey: 1, name: 'list', value: JSON.stringify(list) };
  const step = {};
  const first = parsedValueOf(row, step);
  expect(first).toEqual(list);
  expect(parsedValueOf(row, step)).toBe(first);
  const second = parsedValueOf(row, {});
  expect(second).toEqual(list);
  expect(second).not.toBe(first);
  expect(parsedValueOf(row, {})).toBe(second);
});
