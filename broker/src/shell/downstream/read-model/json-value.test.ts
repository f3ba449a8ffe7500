/** The forms are stored, so they must stay as they are. */
import { expect, test } from 'vitest';
import { comparedForms } from './json-value.ts';

test.each([
  ['"plain"', null],
  ['-12.5', null],
  ['true', null],
  ['"Hill \\u0026 Sons\\u000a\\u005c"', '"Hill & Sons\\n\\\\"'],
  ['"\\ud83d"', null],
  ['-0.0e5', '0'],
  ['12.50E-3', '0.0125'],
  ['1e999999999', `${'9'.repeat(400)}1e1000000000`],
])('the plain form of %s is %s', (json, plain) => {
  expect(comparedForms(json)).toEqual({ plain, digest: null });
});

test('the digest of an object is the one that databases have', () => {
  expect(comparedForms('{"b": [1.0, null], "a": "x"}').digest).toBe('1o61i4l-129xier');
});

test('a long text has the digest of its short spelling', () => {
  expect(comparedForms(`{"b": [1.0, null],${' '.repeat(40_000)}"a": "x"}`).digest).toBe('1o61i4l-129xier');
});

test('objects that differ a little have different digests', () => {
  const texts = Array.from({ length: 10_000 }, (_, n) => {
    const [a, b] = [n % 100, Math.floor(n / 100)];
    return [`{"a":${a},"b":${b}}`, `[${a},${b}]`, `{"${a}":{"${b}":0}}`];
  }).flat();
  expect(new Set(texts.map((text) => comparedForms(text).digest)).size).toBe(texts.length);
});

test('the digest of long strings with escapes is the one that databases have', () => {
  const long = 'a'.repeat(30);
  expect(comparedForms(JSON.stringify([long, `${long}"b`, `${long}\\`, 1])).digest).toBe('84f95n-19sz7pa');
});
