/** The fast reader against the stock one: the same strings for all bytes. */
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeMessage } from './fast-reader.ts';
import { ActivatedJob } from './gen/gateway/gateway.ts';

/** A job that has only a type, which need not be valid UTF-8. */
const jobOf = (type: Uint8Array): Buffer => Buffer.from(new BinaryWriter().uint32(18).bytes(type).finish());

test('reads what the stock reader reads, whatever it has read before', async () => {
  const text = fc.oneof(fc.string({ maxLength: 3 }), fc.string({ unit: 'binary', maxLength: 30, size: 'max' }), fc.constant('\ufeffa'));
  const content = fc.oneof(
    text.map((value) => Buffer.from(value)),
    fc.uint8Array(),
  );
  await fc.assert(
    fc.property(content.map(jobOf), (bytes) => {
      const { type } = ActivatedJob.decode(bytes);
      expect([decodeMessage(ActivatedJob, bytes).type, decodeMessage(ActivatedJob, bytes).type]).toEqual([type, type]);
    }),
    { numRuns: 3_000 },
  );
});

test('refuses a string that is cut off', () => {
  expect(() => decodeMessage(ActivatedJob, jobOf(Buffer.from('charge')).subarray(0, -1))).toThrow('premature EOF');
});
