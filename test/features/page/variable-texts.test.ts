/** What the search field of the web page finds. */
import { expect, test } from 'vitest';
import { variableTexts } from '../../../packages/page/src/variable-texts.ts';

test.each([
  ['12', ['"12"', '12']],
  ['12345678901234567890', ['"12345678901234567890"', '12345678901234567890']],
  ['{"id":12345678901234567890}', [String.raw`"{\"id\":12345678901234567890}"`, '{"id":12345678901234567890}']],
  ['Ada', ['"Ada"']],
])('a variable that is searched as %s has one of these texts', (value, texts) => {
  expect(variableTexts(value)).toEqual(texts);
});
