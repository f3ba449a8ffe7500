/** Documents are taken apart and put together without changing a value. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { countedMembers, documentEntries, documentMembers, documentOf } from './document.ts';

test('agrees with a JSON parser on any object, with any white space', async () => {
  const indent = fc.constantFrom(undefined, 1, '\t', '\n ');
  await fc.assert(
    fc.property(fc.dictionary(fc.string({ unit: 'grapheme' }), fc.jsonValue()), indent, (object, space) => {
      const entries = documentEntries(JSON.stringify(object, null, space));
      expect([...entries.keys()].sort()).toEqual(Object.keys(object).sort());
      for (const [name, value] of entries) expect(value).toBe(JSON.stringify(object[name]));
    }),
  );
});

test('the number of members changes nothing about them', async () => {
  await fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.jsonValue()), (object) => {
      const text = JSON.stringify(object);
      expect(countedMembers(text, Object.keys(object).length)).toEqual(documentMembers(text));
    }),
  );
});

test('finds white space wherever it stands first', () => {
  const tokens = ['{', '"a"', ':', '[', '1', ',', '"x y"', ']', ',', '"b"', ':', '2', '}'];
  for (let at = 0; at <= tokens.length; at++)
    expect(Object.fromEntries(documentEntries(tokens.toSpliced(at, 0, ' ').join('')))).toEqual({ a: '[1,"x y"]', b: '2' });
});

test('keeps every digit', () => {
  expect([...documentEntries('{ "a" : 12345678901234567890123 , "b":1.0, "c":1e2 }')]).toEqual([
    ['a', '12345678901234567890123'],
    ['b', '1.0'],
    ['c', '1e2'],
  ]);
});

test('the last of repeated names wins, escaped names are read', () => {
  expect([...documentEntries('{"a":1,"\\u0061":2,"q\\"":"}"}')]).toEqual([
    ['a', '2'],
    ['q"', '"}"'],
  ]);
});

test('what is put together comes apart as it was', () => {
  expect([
    ...documentEntries(
      documentOf([
        ['a b', '{"x":[1,2]}'],
        ['c', 'null'],
      ]),
    ),
  ]).toEqual([
    ['a b', '{"x":[1,2]}'],
    ['c', 'null'],
  ]);
});

test('names are written as JSON.stringify writes them', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.string({ unit: 'binary' }), fc.constantFrom('\n', '\ud800')), (name) => {
      expect(documentOf([[name, '1']])).toBe(`{${JSON.stringify(name)}:1}`);
    }),
  );
});

test.each([2, 11, 12, 150])('a repeated name among %i others keeps its first place and its last value', (count) => {
  const names = Array.from({ length: count }, (_, index) => `v${index}`);
  const members = documentMembers(documentOf([...names.map((name) => [name, '1'] as const), ['v0', '2']]));
  expect(members).toEqual(names.map((name) => ({ name, value: name === 'v0' ? '2' : '1' })));
});

test('a name is not taken for a similar one that was read before', () => {
  const names = ['abcde', 'axcde', 'abcxe', 'abcde', '', 'a\\n', 'a\n', 'a\\n', `${'x'.repeat(70)}\n`];
  expect(names.map((name) => documentMembers(JSON.stringify({ [name]: 1 }))[0]?.name)).toEqual(names);
});
