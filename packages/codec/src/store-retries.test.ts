/** Which failures of a store are repeated. */
import { beforeEach, expect, test, vi } from 'vitest';
import { IBAN, temporaryCodec } from './stores.suite.ts';

const VARIABLES = { customerId: '17', iban: IBAN, scan: 'x'.repeat(500) };

// A busy machine must not use up the time for retries.
beforeEach(() => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  return () => now.mockRestore();
});

test('a brief fault of each store is not noticed, and no id is written twice', async () => {
  const { codec, keys, store } = temporaryCodec();
  const put = vi.spyOn(store, 'put').mockRejectedValueOnce(new Error('reset'));
  vi.spyOn(store, 'get').mockRejectedValueOnce(new TypeError('reset'));
  vi.spyOn(keys, 'current').mockRejectedValueOnce('reset');
  vi.spyOn(keys, 'get').mockRejectedValueOnce(new Error('reset'));
  const wire = JSON.parse(JSON.stringify(await codec.encode(VARIABLES)));
  expect(await codec.decode(wire)).toEqual(VARIABLES);
  expect(new Set(put.mock.calls.map(([id]) => id)).size).toBe(2);
});

test('a lasting fault is reported after three attempts', async () => {
  const { codec, store } = temporaryCodec();
  const put = vi.spyOn(store, 'put').mockRejectedValue(new Error('disk full'));
  await expect(codec.encode(VARIABLES)).rejects.toMatchObject({ failure: 'unavailable', message: expect.stringContaining('disk full') });
  expect(put).toHaveBeenCalledTimes(3);
});

test('a deleted key is asked for once', async () => {
  const { codec, keys } = temporaryCodec();
  await keys.delete('17');
  const current = vi.spyOn(keys, 'current');
  await expect(codec.encode(VARIABLES)).rejects.toMatchObject({ failure: 'key-deleted' });
  expect(current).toHaveBeenCalledTimes(1);
});

test('a store that throws a plain object is quoted', async () => {
  const { codec, store } = temporaryCodec();
  vi.spyOn(store, 'put').mockRejectedValue({ code: 507, message: 'disk full' });
  await expect(codec.encode(VARIABLES)).rejects.toThrow('has failed: disk full');
});
