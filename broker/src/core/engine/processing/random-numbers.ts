/**
 * Random numbers that are the same when a step is repeated: the block function of ChaCha20 (RFC
 * 8439, section 2.3). The random bytes of the command's batch are the key, the position of the
 * command is the nonce, and the counter grows with each block. So no two draws of a partition use
 * the same block.
 */
import { RANDOM_BYTES } from '../../protocol/record.ts';

const BLOCK_WORDS = 16;
const KEY_WORDS = 8;
const DOUBLE_ROUNDS = 10;
/** "expand 32-byte k" as four words, little endian. */
const CONSTANTS = [0x61707865, 0x3320646e, 0x79622d32, 0x6b206574];
const WORD_RANGE = 2 ** 32;
/** A number has 53 random bits: 26 of the low word and 27 of the high word. */
const LOW_BITS_RANGE = 2 ** 26;
const FRACTION_RANGE = 2 ** 53;

/** For commands of older logs, which have no random bytes. */
const NO_BYTES = new Uint8Array(RANDOM_BYTES);

/**
 * Creates the random numbers of a command. Each call returns the next one, from 0 up to but not
 * including 1, with 53 random bits.
 */
export function randomNumbersOf(position: number, randomBytes: Uint8Array = NO_BYTES): () => number {
  const input = new Uint32Array(BLOCK_WORDS);
  input.set(CONSTANTS);
  for (let word = 0; word < KEY_WORDS; word++) input[CONSTANTS.length + word] = wordAt(randomBytes, (word * 4) % RANDOM_BYTES);
  input[13] = position % WORD_RANGE;
  input[14] = Math.floor(position / WORD_RANGE);
  const block = new Uint32Array(BLOCK_WORDS);
  let used = BLOCK_WORDS;
  return () => {
    if (used === BLOCK_WORDS) {
      chachaBlock(input, block);
      input[12] = (input[12] ?? 0) + 1;
      used = 0;
    }
    const high = (block[used] ?? 0) >>> 5;
    const low = (block[used + 1] ?? 0) >>> 6;
    used += 2;
    return (high * LOW_BITS_RANGE + low) / FRACTION_RANGE;
  };
}

/** Reads a word, little endian. */
function wordAt(bytes: Uint8Array, at: number): number {
  return (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24);
}

function chachaBlock(input: Uint32Array, block: Uint32Array): void {
  block.set(input);
  for (let round = 0; round < DOUBLE_ROUNDS; round++) {
    for (let column = 0; column < 4; column++) quarterRound(block, column, column + 4, column + 8, column + 12);
    for (let diagonal = 0; diagonal < 4; diagonal++)
      quarterRound(block, diagonal, ((diagonal + 1) % 4) + 4, ((diagonal + 2) % 4) + 8, ((diagonal + 3) % 4) + 12);
  }
  for (let word = 0; word < BLOCK_WORDS; word++) block[word] = (block[word] ?? 0) + (input[word] ?? 0);
}

function quarterRound(block: Uint32Array, a: number, b: number, c: number, d: number): void {
  addAndRotate(block, a, b, d, 16);
  addAndRotate(block, c, d, b, 12);
  addAndRotate(block, a, b, d, 8);
  addAndRotate(block, c, d, b, 7);
}

/** `to += from`, then `mixed = (mixed ^ to) <<< bits`. */
function addAndRotate(block: Uint32Array, to: number, from: number, mixed: number, bits: number): void {
  const sum = ((block[to] ?? 0) + (block[from] ?? 0)) | 0;
  const word = (block[mixed] ?? 0) ^ sum;
  block[to] = sum;
  block[mixed] = (word << bits) | (word >>> (32 - bits));
}
