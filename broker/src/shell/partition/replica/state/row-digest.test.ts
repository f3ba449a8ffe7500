/** Tests what the digest of a row depends on. */
import { expect, test } from 'vitest';
import { digestOfRow } from './row-digest.ts';

test('the order of members does not count, but their names, values and places do', () => {
  const row = { a: 1, b: { c: 2, d: [3, 4] } };
  const reordered = { b: { d: [3, 4], c: 2 }, a: 1 };
  expect(digestOfRow(1, 1, reordered)).toBe(digestOfRow(1, 1, row));
  const others = [{ a: 2, b: { c: 1, d: [3, 4] } }, { a: 1, b: { c: 2, d: [4, 3] } }, { c: 2, b: { a: 1, d: [3, 4] } }, {}];
  expect(new Set([row, ...others].map((one) => digestOfRow(1, 1, one))).size).toBe(5);
});
