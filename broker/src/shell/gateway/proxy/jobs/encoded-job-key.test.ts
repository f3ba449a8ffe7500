/** The key of an encoded job is the one that a whole decoding finds. */
import { ActivatedJob } from '@millrace/proto/gateway';
import { expect, test } from 'vitest';
import { encodedJobKey } from './encoded-job-key.ts';

const edges = Array.from({ length: 63 }, (_, bit) => [1n << BigInt(bit), (2n << BigInt(bit)) - 1n]).flat();

test('keys of every length are read', () => {
  for (const key of [0n, -1n, ...edges])
    expect(encodedJobKey(Buffer.from(ActivatedJob.encode(ActivatedJob.fromPartial({ key, type: 'a' })).finish()))).toBe(key);
});

test('the tag is that of the generated encoder, so the fields after the key are not read', () => {
  const job = Buffer.from(ActivatedJob.encode(ActivatedJob.fromPartial({ key: 7n, type: 'cut off' })).finish()).subarray(0, -1);
  expect(() => ActivatedJob.decode(job)).toThrow(RangeError);
  expect(encodedJobKey(job)).toBe(7n);
});

test('a key that is not the first field is found', () => {
  const fields = [{ retries: 3 }, { key: 7n }].map((field) => ActivatedJob.encode(ActivatedJob.fromPartial(field)).finish());
  expect(encodedJobKey(Buffer.concat(fields))).toBe(7n);
});
