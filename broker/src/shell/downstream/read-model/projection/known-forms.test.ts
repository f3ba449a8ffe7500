/** Copies of a value share their compared forms within a transaction. */
import { expect, test } from 'vitest';
import { comparedForms } from '../json-value.ts';
import { KnownForms } from './known-forms.ts';

test('a value is read once', () => {
  const forms = new KnownForms();
  const first = forms.of('{"a":1}');
  expect([first, forms.of('{"a":2}')]).toEqual([comparedForms('{"a":1}'), comparedForms('{"a":2}')]);
  expect(forms.of('{"a":1}')).toBe(first);
});

test('a value that V8 hashes by its length is not kept', () => {
  const forms = new KnownForms();
  const long = JSON.stringify(['x'.repeat(16_384)]);
  expect(forms.of(long)).not.toBe(forms.of(long));
});
