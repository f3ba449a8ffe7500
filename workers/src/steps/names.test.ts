/** Tests the order of names, on which the digest of a fan-out depends in every language. */
import { expect, test } from 'vitest';
import { byCodePoint } from './names.ts';

test('texts are in the order of their bytes in UTF-8', () => {
  const texts = ['', 'a', 'ab', 'B', 'é', '\ud7ff', '\uff5e', '😀', 'a😀', 'a\uff5e', '\ud83d'];
  const pairs = texts.flatMap((one) => texts.map((other) => [one, other] as const));
  expect(pairs.map(([one, other]) => byCodePoint(one, other))).toEqual(
    pairs.map(([one, other]) => Buffer.compare(Buffer.from(one), Buffer.from(other))),
  );
});
