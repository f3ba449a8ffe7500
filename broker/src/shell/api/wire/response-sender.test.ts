/** What unsent responses count in the memory of a server. */
import type { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { ByteBudget } from './byte-budget.ts';
import { FrameWriter } from './frame-writer.ts';
import { PREFIX_BYTES } from './message-reader.ts';
import { ResponseSender } from './response-sender.ts';
import { SendQueue } from './send-queue.ts';

const MESSAGE_BYTES = 100;

test('a connection that ends because too much waits leaves nothing counted', () => {
  // The prefix of the second message does not fit. Its bytes would, once the first one is dropped.
  const bytesMax = PREFIX_BYTES + MESSAGE_BYTES + 1;
  const budget = new ByteBudget(bytesMax);
  const writer = new FrameWriter({ write: () => true } as unknown as Socket, () => {});
  const queue: SendQueue = new SendQueue(writer, budget, () => queue.drop(stream));
  queue.setStreamWindow(0, []);
  const stream = queue.open(1, { drained: () => {} });
  const sender = new ResponseSender(writer, queue);
  for (let count = 0; count < 2; count++) sender.message(stream, Buffer.alloc(MESSAGE_BYTES));
  expect(budget.take(bytesMax)).toBe(true);
});
