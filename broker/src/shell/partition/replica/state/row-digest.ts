/**
 * Calculates digests of rows, which tell whether replicas have the same state. They are not for security:
 * two multiplicative hashes side by side, which cost a third of SHA-256 of the encoded row.
 */

/** Kinds of values, so that values of different kinds have different digests. */
const TEXT = 1;
const NUMBER = 2;
const LIST = 3;
const OBJECT = 4;
const BYTES = 5;
const BIGINT = 6;

/** Limit of names that are remembered. Users name the headers of jobs, so there can be any number. */
const NAMES_MAX = 10_000;
const words = new Map<string, number>();

const number = new Float64Array(1);
const numberWords = new Uint32Array(number.buffer);

/**
 * State of the two hashes. One row is hashed after the other. It is a typed array because V8 would allocate a heap number for each 32-bit
 * value in a variable.
 */
const state = new Int32Array(2);

/**
 * Returns the digest of a row, of 64 bits. A leader and a follower may have the members of an object in different orders, so the order
 * does not count.
 */
export function digestOfRow(table: number, key: number | string, row: object): bigint {
  state[0] = 0x9e3779b9;
  state[1] = 0x85ebca6b;
  add(table);
  addValue(key);
  addValue(row);
  let [low, high] = state as unknown as [number, number];
  low = Math.imul(low ^ (low >>> 16), 2246822507) ^ (high >>> 13);
  high = Math.imul(high ^ (high >>> 15), 3266489909) ^ (low >>> 16);
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

function add(word: number): void {
  const low = Math.imul((state[0] as number) ^ word, 2654435761);
  state[0] = low ^ (low >>> 15);
  const high = Math.imul((state[1] as number) ^ word, 1597334677);
  state[1] = high ^ (high >>> 13);
}

function addText(kind: number, text: string): void {
  add(kind);
  add(text.length);
  let [low, high] = state as unknown as [number, number];
  for (let index = 0; index < text.length; index++) {
    const word = text.charCodeAt(index);
    low = Math.imul(low ^ word, 2654435761);
    low ^= low >>> 15;
    high = Math.imul(high ^ word, 1597334677);
    high ^= high >>> 13;
  }
  state[0] = low;
  state[1] = high;
}

function addValue(value: unknown): void {
  if (typeof value === 'string') addText(TEXT, value);
  else if (typeof value === 'number') {
    // 0 and -0 are the same number.
    number[0] = value + 0;
    add(NUMBER);
    add(numberWords[0] as number);
    add(numberWords[1] as number);
  } else if (typeof value === 'bigint') addText(BIGINT, String(value));
  else if (typeof value !== 'object' || value === null) addText(OBJECT, String(value));
  else if (value instanceof Uint8Array) {
    add(BYTES);
    add(value.length);
    for (const byte of value) add(byte);
  } else if (Array.isArray(value)) {
    add(LIST);
    add(value.length);
    for (const item of value) addValue(item);
  } else addMembers(value as Readonly<Record<string, unknown>>);
}

function addMembers(value: Readonly<Record<string, unknown>>): void {
  add(OBJECT);
  const low = state[0] as number;
  const high = state[1] as number;
  let lowSum = low;
  let highSum = high;
  for (const name in value) {
    add(wordOf(name));
    addValue(value[name]);
    lowSum = (lowSum + (state[0] as number)) | 0;
    highSum = (highSum + (state[1] as number)) | 0;
    state[0] = low;
    state[1] = high;
  }
  state[0] = lowSum;
  state[1] = highSum;
}

/** Returns the 32-bit hash of a member's name. It is cached, because most rows have the same few names. */
function wordOf(name: string): number {
  const known = words.get(name);
  if (known !== undefined) return known;
  let word = name.length;
  for (let index = 0; index < name.length; index++) word = Math.imul(word ^ name.charCodeAt(index), 0x01000193);
  if (words.size < NAMES_MAX) words.set(name, word);
  return word;
}
