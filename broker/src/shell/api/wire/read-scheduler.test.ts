/** Tests that many sockets with data are read over several rounds of the event loop, and that nothing gets lost. */
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { setImmediate as nextRound } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ReadScheduler, UNMEASURED_READS } from './read-scheduler.ts';

/** Sockets whose reads take `readMs` each on a clock of their own. */
async function openSockets(count: number, readMs: number) {
  let nowMs = 0;
  const scheduler = new ReadScheduler({ nowMs: () => nowMs, monotonicMs: () => nowMs });
  const sockets = Array.from(
    { length: count },
    () => new Duplex({ allowHalfOpen: false, read: () => {}, write: (_chunk, _encoding, done) => done() }),
  );
  const received = sockets.map(() => '');
  for (const [index, socket] of sockets.entries()) {
    scheduler.read(socket, (chunk) => {
      nowMs += readMs;
      received[index] += chunk.toString();
    });
  }
  await nextRound();
  return { sockets, received, served: () => received.filter((text) => text !== '').length };
}

test('a thousand sockets that send at once are read in many rounds, the first ones first', async () => {
  const { sockets, received, served } = await openSockets(1000, 1);
  for (const socket of sockets) socket.push('a');
  expect(served()).toBeLessThan(50);
  for (let before = served(); before < sockets.length; before = served()) {
    await nextRound();
    expect(served() - before).toBeLessThan(50);
    expect(received.lastIndexOf('a')).toBe(served() - 1);
  }
});

test('a paused socket delivers all its bytes in their order, and ends after them', async () => {
  const { sockets, received } = await openSockets(200, 5);
  const atEnd = sockets.map((socket, index) => once(socket, 'end').then(() => received[index]));
  for (const text of ['a', 'b', 'c']) for (const socket of sockets) socket.push(text);
  for (const socket of sockets) socket.push(null);
  expect(await Promise.all(atEnd)).toEqual(sockets.map(() => 'abc'));
});

test('a thousand sockets whose clients have gone are closed in many rounds', async () => {
  const { sockets } = await openSockets(1000, 1);
  const closed = (): number => sockets.filter((socket) => socket.closed).length;
  for (const socket of sockets) socket.push(null);
  for (let before = 0; before < sockets.length; before = closed()) {
    await nextRound();
    expect(closed() - before).toBeLessThan(50);
  }
});

test('no socket waits while the reads are fast', async () => {
  const { sockets, served } = await openSockets(1000, 0.001);
  for (const socket of sockets) socket.push('a');
  expect(served()).toBe(1000);
});

test('the time between two rounds does not count', async () => {
  const { sockets, received } = await openSockets(1, 1000);
  for (let sent = 1; sent < 4 * UNMEASURED_READS; sent++) {
    sockets[0]?.push('a');
    expect(received[0]).toHaveLength(sent);
    await nextRound();
  }
});
