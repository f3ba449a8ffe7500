/** The key of an encoded job is the one that a whole decoding finds. */
import { ActivatedJob } from '@millrace/proto/gateway';
import { expect, test } from 'vitest';
import { encodedJobKey } from './encoded-job-key.ts';

const edges = Array.from({ length: 63 }, (_, bit) => [1n << BigInt(bit), (2n << BigInt(bit)) - 1n]).flat();

test('keys of every length are read', () => {
  for (const key of [0n, -1n, ...edges])
    expect(encodedJobKey(Buffer.from(ActivatedJob.encode(ActivatedJob.fromPartial({ key, type: 'a' })).finish()))).toBe(key);
});
