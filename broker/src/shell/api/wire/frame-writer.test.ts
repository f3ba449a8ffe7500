/** How many writes the frames of a connection take. */
import type { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { atEndOfRound } from '../../platform/event-loop.ts';
import { FRAME, HEAD_BYTES } from './frame-types.ts';
import { FrameWriter } from './frame-writer.ts';

test.each([
  { when: 'after each task', scheduleWrite: undefined, frames: [1, 1, 1] },
  { when: 'at the end of the round', scheduleWrite: atEndOfRound, frames: [3] },
])('the frames of three tasks are written $when', async ({ scheduleWrite, frames }) => {
  const written: number[] = [];
  const socket = { write: ({ length }: Buffer) => written.push(length / HEAD_BYTES) } as unknown as Socket;
  const writer = new FrameWriter(socket, () => {}, scheduleWrite);
  // Like reads from three sockets, these are tasks of one round.
  for (let task = 0; task < 3; task++) setImmediate(() => writer.head(FRAME.settings, 0, 0, 0));
  await expect.poll(() => written, { interval: 1 }).toEqual(frames);
});
