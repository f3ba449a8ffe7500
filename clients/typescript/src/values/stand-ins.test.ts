/** An error in variables is sent with what explains it, and without the request that it holds. */
import { Readable } from 'node:stream';
import { beforeEach, expect, test, vi } from 'vitest';
import { encodeVariablesLeniently } from './variables.ts';

beforeEach(() => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  return () => warn.mockRestore();
});

const errorWith = (members: object): Error => Object.assign(new Error('failed'), members);
const plain = { name: 'Error', message: 'failed' };
const headers = { Authorization: 'Bearer abc', accept: 'text/plain' };
const circular = errorWith({ code: 7 });
Object.assign(circular, { self: circular, cause: circular, context: { circular } });

function axiosError(transformRequest: unknown[]): Error {
  const config = { method: 'get', url: 'https://me:abc@shop.example/a?key=abc', headers, auth: { password: 'abc' }, transformRequest };
  return errorWith({ isAxiosError: true, config, toJSON: () => ({ ...plain, status: 500, config }) });
}
const ofAxios = { ...plain, status: 500, config: { method: 'get', url: 'https://shop.example/a' } };

test.each<[string, unknown, unknown]>([
  ['of axios', axiosError([() => 1]), ofAxios],
  ['of axios that JSON could hold', axiosError([]), ofAxios],
  ['with a cause of axios', errorWith({ cause: axiosError([() => 1]) }), { ...plain, cause: ofAxios }],
  ['with cycles', circular, { ...plain, code: 7 }],
  ['with a connection', errorWith({ response: { password: 'abc', request: Readable.from([]) } }), plain],
  ['with headers', errorWith({ options: { headers } }), { ...plain, options: { headers: { accept: 'text/plain' } } }],
  ['with a native cause', new TypeError('outer', { cause: errorWith({}) }), { name: 'TypeError', message: 'outer', cause: plain }],
  ['with several errors', new AggregateError([errorWith({}), 1], 'all'), { name: 'AggregateError', message: 'all', errors: [plain, 1] }],
  ['of the DOM', new DOMException('late', 'TimeoutError'), { name: 'TimeoutError', message: 'late' }],
  ['with data', errorWith({ payment: { authorization: [1] } }), { ...plain, payment: { authorization: [1] } }],
  ['with its own toJSON', errorWith({ hidden: 1, toJSON: () => ({ inner: errorWith({}) }) }), { inner: plain }],
  ['whose toJSON gives a text', [errorWith({ toJSON: () => 'text' }), errorWith({})], ['text', plain]],
])('an error %s is sent', (_kind, error, sent) => {
  expect(JSON.parse(encodeVariablesLeniently({ error }))).toEqual({ error: sent });
});

test('errors that all refer to each other give a limited text', () => {
  const errors = Array.from({ length: 10 }, () => errorWith({}));
  for (const error of errors) Object.assign(error, errors);
  expect(encodeVariablesLeniently({ error: errors[0] }).length).toBeLessThan(100_000);
});

test('a cycle outside of an error is refused', () => {
  const order = { circular };
  expect(() => encodeVariablesLeniently({ order: Object.assign(order, { self: order }) })).toThrow("'order.self' is a circular");
});
