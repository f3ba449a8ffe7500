/** Readers pass on the buffers that they have outgrown, so no message may show bytes of another one. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ByteBudget } from './byte-budget.ts';
import { MessageReader, PREFIX_BYTES } from './message-reader.ts';

const BUDGET_BYTES = 1024 * 1024;

test('messages that arrive in turns stay as they were sent, and give their budget back', async () => {
  const size = fc.oneof(fc.integer({ min: PREFIX_BYTES, max: 40_000 }), fc.constantFrom(1024, 2048, 4096, 8192));
  await fc.assert(
    fc.property(fc.array(fc.tuple(size, fc.integer({ min: 200, max: 5_000 })), { maxLength: 8 }), (shapes) => {
      const budget = new ByteBudget(BUDGET_BYTES);
      const calls = shapes.map(([bytes, pieceBytes], index) => {
        const sent = Buffer.alloc(bytes, `call ${index} `);
        sent.writeUInt32BE(bytes - PREFIX_BYTES, 1);
        const got: Buffer[] = [];
        return { sent, got, pieceBytes, at: 0, reader: new MessageReader(budget, (message) => got.push(message)) };
      });
      while (calls.some(({ at, sent }) => at < sent.length))
        for (const call of calls) {
          const to = Math.min(call.sent.length, call.at + call.pieceBytes);
          call.reader.read(call.sent, call.at, to);
          call.at = to;
        }
      for (const { sent, got } of calls) expect(got.map(String)).toEqual([String(sent.subarray(PREFIX_BYTES))]);
      expect([budget.take(BUDGET_BYTES), budget.take(1)]).toEqual([true, false]);
    }),
  );
});
