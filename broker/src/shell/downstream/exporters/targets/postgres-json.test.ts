/** One text that PostgreSQL refuses would stop the export of all others. */
import { expect, test } from 'vitest';
import { storableJson } from './postgres-json.ts';

test.each([
  ['{"a":"x"}', '{"a":"x"}'],
  ['{"a":"\\u0000x"}', '{"a":"\u2400x"}'],
  // A backslash, and then plain letters.
  ['{"a":"\\\\u0000x"}', '{"a":"\\\\u0000x"}'],
  ['{"a":"\\ud83d!"}', '{"a":"\ufffd!"}'],
  ['{"a":"\\uD83D\\uDE00\\u00e9"}', '{"a":"\\uD83D\\uDE00\\u00e9"}'],
])('%s becomes %s', (json, storable) => {
  expect(storableJson(json)).toBe(storable);
  expect(() => JSON.parse(storable)).not.toThrow();
});
