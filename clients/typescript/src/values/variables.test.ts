/** Variables are written as they are, or refused with the path of the value that JSON cannot hold. */
import { Readable } from 'node:stream';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test, vi } from 'vitest';
import { encodeVariables, encodeVariablesLeniently } from './variables.ts';

class Order {
  readonly content: unknown;
  readonly format = (): string => 'order';
  constructor(content: unknown) {
    this.content = content;
  }
  *[Symbol.iterator]() {
    yield this.content;
  }
}

test.each<[string, unknown]>([
  ['a Map', new Map([['a', 1]])],
  ['a Map', runInNewContext('new Map()')],
  ['a Set', new (class Tags extends Set {})()],
  ['a promise', Promise.resolve(1)],
  // biome-ignore lint/suspicious/noThenProperty: the queries of database libraries are such objects
  ['a promise', { then() {} }],
  ['an object (WeakMap)', new WeakMap()],
  ['an object (Blob)', new Blob(['a'])],
  ['a RegExp', /a/],
  ['an Error', Object.assign(new TypeError('lost'), { code: 1 })],
  ['binary data (Uint8Array)', new Uint8Array(2)],
  ['an ArrayBuffer', new ArrayBuffer(2)],
  ['an iterable (Array Iterator)', [1].values()],
  ['an iterable (URLSearchParams)', new URLSearchParams('a=1')],
  ['a stream', Readable.from([])],
  ['an invalid Date', new Date('soon')],
  ['a symbol', Symbol('a')],
])('%s is refused at any depth', (kind, value) => {
  for (const [path, variables] of Object.entries({
    a: { a: value },
    'a[1]["b c"]': { id: 2n ** 60n, a: [0, { 'b c': value }] },
    'a.content': { a: new Order(value) },
    'a.inner': { a: { toJSON: () => ({ inner: value }) } },
  }))
    expect(() => encodeVariables(variables)).toThrow(
      expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringContaining(`but '${path}' is ${kind}`) }),
    );
});

test('a promise in place of all variables, and a function in a list, are refused', () => {
  expect(() => encodeVariables(Promise.resolve({}))).toThrow('but they are a promise: await it');
  expect(() => encodeVariables({ a: [() => 1] })).toThrow("'a[0]' is a function");
});

test.each<[unknown, string]>([
  [{ a: undefined, b: [undefined], c() {} }, '{"b":[null]}'],
  [new Date(0), '"1970-01-01T00:00:00.000Z"'],
  [Buffer.from([1]), '{"type":"Buffer","data":[1]}'],
  [new URL('http://a/'), '"http://a/"'],
  [new Order(1), '{"content":1}'],
  [new (class Empty {})(), '{}'],
  [Object.create({ inherited: new Set() }), '{}'],
  [Object.assign(new Set([1]), { toJSON: () => [1] }), '[1]'],
  [runInNewContext('({ a: [{}] })'), '{"a":[{}]}'],
])('%o is written as JSON.stringify does it', (value, text) => {
  expect(encodeVariables({ value })).toBe(`{"value":${text}}`);
});

test.each([Number.NaN, Number.POSITIVE_INFINITY, Object(Number.NEGATIVE_INFINITY), { toJSON: () => Number.NaN }])(
  'a number that is not finite is refused: %s',
  (total) => {
    for (const encode of [encodeVariables, encodeVariablesLeniently])
      expect(() => encode({ lines: [{ total }] })).toThrow(/'lines\[0]\.total' is (NaN|-?Infinity), which would become null/);
  },
);

test('commands send errors with their message and warn once, but refuse an invalid date', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const busy = Object.assign(new Error('busy'), { status: 429, headers: new Headers() });
  expect(encodeVariablesLeniently({ id: 2n ** 60n, mails: await Promise.allSettled([Promise.reject(busy)]) })).toBe(
    '{"id":1152921504606846976,"mails":[{"status":"rejected","reason":{"status":429,"headers":{},"name":"Error","message":"busy"}}]}',
  );
  expect(encodeVariablesLeniently({ late: Object.assign(new Error('late'), { at: new Date('soon') }) })).toContain('"at":null');
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining("'mails[0].reason' is an Error")]);
  expect(() => encodeVariablesLeniently({ order: new Order(new Date('soon')) })).toThrow("'order.content' is an invalid Date");
  expect(() => encodeVariablesLeniently({ busy, tags: new Set() })).toThrow("'tags' is a Set");
  expect(() => encodeVariablesLeniently(busy)).toThrow('they are an Error');
});
