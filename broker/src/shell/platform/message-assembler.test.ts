/** Tests how the bytes of a connection become messages. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LENGTH_BYTES, MessageAssembler } from './message-assembler.ts';
import { MESSAGE_BYTES_MAX } from './network.ts';

function framed(message: Uint8Array): Buffer {
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32LE(message.length);
  return Buffer.concat([length, message]);
}

test('messages stay whole, wherever chunks end and although each chunk is overwritten', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 40 })), fc.integer({ min: 1, max: 100 }), (messages, chunkBytes) => {
      const received: Uint8Array[] = [];
      const assembler = new MessageAssembler((message) => received.push(message));
      const stream = Buffer.concat(messages.map(framed));
      for (let at = 0; at < stream.length; at += chunkBytes) {
        const chunk = stream.subarray(at, at + chunkBytes);
        expect(assembler.add(chunk)).toBe(true);
        chunk.fill(0xff);
      }
      expect(received).toEqual(messages.map((message) => Buffer.from(message)));
    }),
  );
});

test('nothing is delivered behind a length above the limit', () => {
  const lengths: number[] = [];
  const assembler = new MessageAssembler(({ length }) => lengths.push(length));
  const accepted = [0, MESSAGE_BYTES_MAX, MESSAGE_BYTES_MAX + 1, 1].map((length) => assembler.add(framed(Buffer.alloc(length))));
  expect(accepted).toEqual([true, true, false, false]);
  expect(lengths).toEqual([0, MESSAGE_BYTES_MAX]);
});
