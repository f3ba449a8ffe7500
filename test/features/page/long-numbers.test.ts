/** What the web page makes of numbers that are too long for JavaScript. */
import { expect, test } from 'vitest';
import { jsonWithAllDigits, longNumbersIn, parseWithAllDigits } from '../../../packages/page/src/long-numbers.ts';

test.each([
  '{"invoice":12345678901234567890,"rows":[{"id":-9007199254740993}]}',
  '{"share":0.30000000000000004,"small":1.234567890123456e-9}',
  '{"note":"12345678901234567890","12345678901234567":1}',
  String.raw`{"quoted":"\"12345678901234567890\"","id":12345678901234567890}`,
])('%s is the same after a form has read and written it', (json) => {
  expect(jsonWithAllDigits(parseWithAllDigits(json), longNumbersIn(json))).toBe(json);
});

test('a long number that is there as a text, too, stays a text', () => {
  const json = '{"text":"12345678901234567890","id":12345678901234567890}';
  expect(jsonWithAllDigits(parseWithAllDigits(json), longNumbersIn(json))).toBe(
    '{"text":"12345678901234567890","id":"12345678901234567890"}',
  );
});
