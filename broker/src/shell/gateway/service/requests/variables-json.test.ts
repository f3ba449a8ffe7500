/** What counts as a document of variables, against JSON.parse as oracle. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { JSON_DEPTH_MAX } from './json-scan.ts';
import { checkDocument } from './variables-json.ts';

const isValid = (text: string): boolean => !isProblem(checkDocument(text));

const accepted = (text: string): string | undefined => {
  const checked = checkDocument(text);
  return isProblem(checked) ? undefined : checked;
};

test('objects pass unchanged, whatever their digits', () => {
  for (const text of ['{}', '{"a":1}', ' { "a" : [ 1 , { } , [] , "x\\u00e9\\n" ] } ', '{"a":9007199254740993,"b":1.10,"c":-0,"d":1e400}'])
    expect(accepted(text)).toBe(text);
});

test('nothing, blanks and null stand for the empty object', () => {
  for (const text of ['', '  ', 'null', ' null\n']) expect(accepted(text)).toBe('{}');
});

test('line breaks between tokens become blanks', () => {
  expect(accepted('{\r\n"a":\n1}')).toBe('{  "a": 1}');
});

test('other roots are refused by their kind', () => {
  const kinds = ['[1]', '"x"', '1', '1.5', 'true'].map((text) => {
    const checked = checkDocument(text);
    return isProblem(checked) ? checked.problem : '';
  });
  expect(kinds.map((reason) => /'(\w+)'/.exec(reason)?.[1])).toEqual(['ARRAY', 'STRING', 'INTEGER', 'FLOAT', 'BOOLEAN']);
});

test('what is no JSON is refused', () => {
  const faults = [
    '{',
    '{"a"}',
    '{"a":}',
    '{a:1}',
    "{'a':1}",
    '{"a":1,}',
    '{"a":01}',
    '{"a":NaN}',
    '{"a":Infinity}',
    '{"a":1}x',
    '{"a":"\t"}',
  ];
  for (const text of [
    ...faults,
    '{"a":1 "b":2}',
    '{"a":[1}',
    '{"a":-}',
    '{"a":1.}',
    '{"a":1e}',
    '{"a":"\\x"}',
    '{"a":"x',
    '/*c*/{}',
    '\ufeff{}',
  ])
    expect(isValid(text), text).toBe(false);
});

test('integers of 64 bits pass, one more is refused', () => {
  expect(isValid('{"a":18446744073709551615}')).toBe(true);
  expect(isValid('{"a":18446744073709551616}')).toBe(false);
  expect(isValid('{"a":-100000000000000000000}')).toBe(false);
});

test('the refusal of an integer shows its beginning and the remedy', () => {
  expect(checkDocument(`{"a":${'7'.repeat(99)}}`)).toEqual({
    problem: expect.stringContaining(`send ${'7'.repeat(30)}... as a string, or with an exponent (at character 6)`),
  });
});

test('depth is bounded without using the stack', () => {
  const nested = (depth: number): string => `{"a":${'['.repeat(depth - 1)}${']'.repeat(depth - 1)}}`;
  expect(isValid(nested(JSON_DEPTH_MAX))).toBe(true);
  expect(isValid(nested(JSON_DEPTH_MAX + 1))).toBe(false);
  expect(isValid(`${'['.repeat(1_000_000)}`)).toBe(false);
});

test('every object that JSON can say passes, and every broken text JSON.parse refuses is refused', async () => {
  await fc.assert(
    fc.property(documents, fc.nat(), fc.constantFrom('', ',', '"', '}', '[', ' ', '\\', 'x'), (value, at, noise) => {
      const text = JSON.stringify(value);
      expect(accepted(text)).toBe(text);
      const cut = at % (text.length + 1);
      const damaged = text.slice(0, cut) + noise + text.slice(cut);
      expect(isValid(damaged)).toBe(parses(damaged));
    }),
  );
});

test('a compact document with one character more, less or changed is valid exactly if JSON.parse reads it', () => {
  const text = '{"a":[10,-0.5,{"b":[true,"x\\n\\u00e9"],"c":{}},[]],"":null,"d":{"e":false}}';
  const changed = [...text.split(''), ''].flatMap((_, at) =>
    ['', ...'{}[],:"\\-.01e\n\0'.split('')].flatMap((noise) => [0, 1].map((cut) => text.slice(0, at) + noise + text.slice(at + cut))),
  );
  expect(changed.filter((one) => isValid(one) !== parses(one))).toEqual([]);
});

test('a fault behind thousands of nested values is found', () => {
  expect(isValid(`{"a":[${'{"b":[12,"x"]},'.repeat(2000)}]}`)).toBe(false);
});

test.each(['1', '[[]]', '{"":{}}', '"\\n"'])('a long list of %s does not exhaust the memory of the pattern', (item) => {
  const items = `${item},`.repeat(262_000 / (item.length + 1));
  expect([isValid(`{"a":[${items}1]}`), isValid(`{"a":[${items}]}`)]).toEqual([true, false]);
});

const documents = fc.dictionary(fc.string(), fc.jsonValue()).filter((value) => !/\d{19}/.test(JSON.stringify(value)));

function parses(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
