/** The generator against Node's own ChaCha20, and what follows from its inputs. */
import { createCipheriv, randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { randomNumbersOf } from './random-numbers.ts';

/** Computes the same random numbers with the key stream of Node's cipher. */
function expectedDraws(position: number, key: Uint8Array, count: number): number[] {
  // The input has the counter first, then the nonce: the position in 64 bits and 32 zero bits.
  const start = Buffer.alloc(16);
  start.writeBigUInt64LE(BigInt(position), 4);
  const stream = createCipheriv('chacha20', Buffer.concat([key, key]), start).update(Buffer.alloc(count * 8));
  return Array.from({ length: count }, (_, draw) => {
    const [high, low] = [stream.readUInt32LE(draw * 8) >>> 5, stream.readUInt32LE(draw * 8 + 4) >>> 6];
    return (high * 2 ** 26 + low) / 2 ** 53;
  });
}

test.each([1, 77, 2 ** 32 + 5, 2 ** 53 - 1])('position %d: the key stream of ChaCha20', (position) => {
  const key = randomBytes(16);
  const next = randomNumbersOf(position, key);
  expect(Array.from({ length: 100 }, next)).toEqual(expectedDraws(position, key, 100));
});

test('another position and other bytes give other numbers', () => {
  const key = randomBytes(16);
  const firsts = [randomNumbersOf(1, key)(), randomNumbersOf(2, key)(), randomNumbersOf(1, randomBytes(16))(), randomNumbersOf(1)()];
  expect(new Set(firsts).size).toBe(4);
});
