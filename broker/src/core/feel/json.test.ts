/** Reading and writing JSON. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { isProblem } from '../protocol/problem.ts';
import { compileExpression } from './expression.ts';
import { fromJson, parseJson, toJson } from './json.ts';
import { JSON_DEPTH_MAX } from './limits.ts';
import { feelString } from './text.ts';
import { contextOf, type FeelValue, isContext } from './value.ts';

test('JSON without exotic numbers comes back as it was', async () => {
  const value = fc.letrec((tie) => ({
    any: fc.oneof(
      { maxDepth: 4 },
      fc.constant(null),
      fc.boolean(),
      fc.string({ unit: 'grapheme' }),
      fc.integer(),
      fc.array(tie('any'), { maxLength: 4 }),
      fc.dictionary(
        fc.string().filter((key) => !/^\d+$/.test(key) && key !== '__proto__'),
        tie('any'),
        { maxKeys: 4 },
      ),
    ),
  })).any;
  await fc.assert(
    fc.property(value, (sample) => {
      expect(toJson(fromJson(JSON.stringify(sample)))).toBe(JSON.stringify(sample));
    }),
  );
});

test('doubles keep their value', async () => {
  await fc.assert(
    fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (n) => {
      expect(JSON.parse(toJson(fromJson(JSON.stringify(n))))).toBe(n + 0);
    }),
  );
});

test.each([
  ['1e21', '1.0E21'],
  ['-6.02e23', '-6.02E23'],
  ['1.7976931348623157e308', '1.7976931348623157E308'],
])('%s, which is beyond 64 bits, stays a double', (text, stored) => {
  expect(toJson(fromJson(text))).toBe(stored);
});

test('64-bit integers keep every digit', async () => {
  await fc.assert(
    fc.property(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), (n) => {
      expect(toJson(fromJson(String(n)))).toBe(String(n));
    }),
  );
});

test.each([
  ['1.0', '1', '1.0'],
  ['1e2', '100', '100.0'],
  ['-0', '0', '0'],
  ['0.00012', '1.2E-4', '0.00012'],
  ['12345678.5', '1.23456785E7', '12345678.5'],
  ['1e10', '10000000000', '1.0E+10'],
])('%s is written %s, its text is %s', (json, written, text) => {
  expect(toJson(fromJson(json))).toBe(written);
  expect(feelString(fromJson(json))).toBe(text);
});

test.each(['18446744073709551615', '1234.123456789012345678', '0.1234567890123456789012345678901234', '1e400', '-1e-400', '1e9999'])(
  '%s is passed on with all its digits',
  (text) => expect(toJson(fromJson(`[${text}]`))).toBe(`[${text}]`),
);

test.each([
  ['10 * 10**18', '10000000000000000000'],
  ['-(2**100)', '-1267650600228229401496703205376'],
  ['10**400', '1.000000000000000000000000000000000E+400'],
  ['wei + 1', '10000000000000000001'],
  ['amount + 0.01', '1234.133456789012345678'],
  ['amount > 1234.123456789012345677', 'true'],
  ['{copy: [amount]}', '{"copy":[1234.123456789012345678]}'],
  ['from json("0.10000000000000000001")', '0.10000000000000000001'],
  ['1 / 3', '0.3333333333333333'],
  ['[1, 2][4294967297]', 'null'],
])('%s is stored as %s', (text, stored) => {
  const variables = new Map(Object.entries({ wei: fromJson('10000000000000000000'), amount: fromJson('1234.123456789012345678') }));
  const expression = compileExpression(text);
  const clock = { nowMs: 0, zone: 'Z', random: () => 0 };
  const result = isProblem(expression) ? expression : expression.evaluate({ lookup: (name) => variables.get(name) }, clock);
  expect(isProblem(result) ? result.problem : toJson(result.value)).toBe(stored);
});

test('objects of a list keep their own names, however many they share with the one before', async () => {
  const entries = fc.array(fc.tuple(fc.nat(15).map(String), fc.nat()), { maxLength: 20, size: 'max' });
  const written = (members: Iterable<readonly [string, number]>): string =>
    `{${[...members].map(([name, n]) => `"${name}":${n}`).join(',')}}`;
  await fc.assert(
    fc.property(entries, entries, fc.array(fc.tuple(fc.nat(20), fc.nat(2))), (shared, own, cuts) => {
      const objects = cuts.map(([kept, added]) => [...shared.slice(0, kept), ...own.slice(0, added)]);
      expect(toJson(fromJson(`[${objects.map(written).join(',')}]`))).toBe(`[${objects.map((one) => written(new Map(one))).join(',')}]`);
    }),
  );
});

test('order is kept, the last of two equal names wins', () => {
  const value = fromJson('{"b":1,"2":2,"a":3,"b":4}');
  expect(toJson(value)).toBe('{"b":4,"2":2,"a":3}');
  expect(isContext(value) && value.get('__proto__')).toBeUndefined();
});

test('escapes, and half a surrogate pair', () => {
  expect(fromJson('"a\\n\\u00e9\\"\\\\"')).toBe('a\né"\\');
  expect(toJson('\ud800x')).toBe('"?x"');
});

describe('what JSON cannot say', () => {
  const add: FeelValue = { kind: 'function', parameters: ['a'], invoke: ([a]) => a ?? null };
  test('functions vanish from contexts and are null elsewhere; ranges are null', () => {
    expect(
      toJson(
        contextOf(
          new Map<string, FeelValue>([
            ['f', add],
            ['a', 1],
          ]),
        ),
      ),
    ).toBe('{"a":1}');
    expect(toJson([add])).toBe('[null]');
    expect(toJson({ kind: 'range', start: 1, end: 2, startIncluded: true, endIncluded: true })).toBe('null');
  });
});

test.each(['', '{', '[1,]', '{"a"}', '{a:1}', "'a'", 'nul', '01', '.5', '"\t"', '1 2', 'NaN'])('%s is no JSON', (text) => {
  expect(parseJson(text)).toBeUndefined();
});

test('nesting has a bound', () => {
  expect(parseJson('['.repeat(JSON_DEPTH_MAX) + ']'.repeat(JSON_DEPTH_MAX))).toBeDefined();
  expect(parseJson('['.repeat(JSON_DEPTH_MAX + 1) + ']'.repeat(JSON_DEPTH_MAX + 1))).toBeUndefined();
});
