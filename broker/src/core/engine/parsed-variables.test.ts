/** Which parsed values stay in memory. */
import { expect, test } from 'vitest';
import { parsedValueOf } from './parsed-variables.ts';

test('a value is shared within its first step, and kept from its second step on', () => {
  const list = Array.from({ length: 100 }, (_, index) => index);
  const row = { key: 2, scopeKey: 1, name: 'list', value: JSON.stringify(list) };
  const step = {};
  const first = parsedValueOf(row, step, 3);
  expect(first).toEqual(list);
  expect(parsedValueOf(row, step, 3)).toBe(first);
  const second = parsedValueOf(row, {}, 3);
  expect(second).toEqual(list);
  expect(second).not.toBe(first);
  expect(parsedValueOf(row, {}, 3)).toBe(second);
});

test('an envelope that was read as a context is not kept for the next level', () => {
  const sealed = { value: `{"millrace:codec":{"v":1,"data":"${'A'.repeat(200)}"}}` } as Parameters<typeof parsedValueOf>[0];
  const kinds = [2, 2, 2, 3].map((level) => (parsedValueOf(sealed, {}, level) as { readonly kind: string }).kind);
  expect(kinds).toEqual(['context', 'context', 'context', 'unreadable']);
});
