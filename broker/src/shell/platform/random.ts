/**
 * Random numbers of the broker. They come from the machine, or from a seed that gives the same
 * numbers each time.
 */
import { randomInt } from 'node:crypto';

const UINT32_RANGE = 2 ** 32;

/** A stream of random numbers. */
export interface Random {
  /** Returns an integer from 0 to 2^32 - 1. */
  uint32(): number;
  /** Returns a number from 0 to 1, without 1. */
  fraction(): number;
  /** Returns an integer from 0 to `below` - 1. `below` is at most 2^32. */
  integer(below: number): number;
  /** Returns `count` random bytes. */
  bytes(count: number): Uint8Array;
}

/** Random numbers of the machine, for salts and jitter. They are not for secrets. */
export const systemRandom: Random = fromUint32(() => randomInt(UINT32_RANGE));

/**
 * Creates a stream that is equal for equal seeds on every machine. It is Bob Jenkins' small fast
 * generator with 32 bits ("sfc32"), after 12 rounds. Use one stream for each purpose, so that a
 * further number for one purpose does not change the others.
 */
export function createSeededRandom(seed: number): Random {
  let a = seed | 0;
  let b = Math.floor(seed / UINT32_RANGE) | 0;
  let c = 0x9e3779b9 | 0;
  let counter = 1;
  const draw = (): number => {
    const sum = (((a + b) | 0) + counter) | 0;
    counter = (counter + 1) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (((c << 21) | (c >>> 11)) + sum) | 0;
    return sum >>> 0;
  };
  for (let round = 0; round < 12; round++) draw();
  return fromUint32(draw);
}

function fromUint32(uint32: () => number): Random {
  const fraction = (): number => uint32() / UINT32_RANGE;
  return {
    uint32,
    fraction,
    integer: (below) => Math.floor(fraction() * below),
    bytes(count) {
      const bytes = new Uint8Array(count);
      for (let at = 0, word = 0; at < count; at++) {
        word = at % 4 === 0 ? uint32() : word >>> 8;
        bytes[at] = word;
      }
      return bytes;
    },
  };
}
