/**
 * Forms of a JSON text that are equal for equal values, whatever their spelling. They are stored beside the text, so
 * a change of them needs an upgrade of the tables.
 */

/** The columns beside a JSON text. Both are null for most scalars, so they cost nothing. */
export interface ComparedForms {
  /** The text without needless escapes, or the number in plain decimal digits. Null: the text is that already. */
  readonly plain: string | null;
  /** Of an object or a list: see {@link digestOf}. */
  readonly digest: string | null;
}

/** Numbers are written out up to so many places before or behind the point. A double needs 324. */
export const DECIMAL_PLACES_MAX = 400;

const NONE: ComparedForms = { plain: null, digest: null };
const PLAIN_NUMBER = /^(?:0|-?[1-9]\d{0,30}|-?(?:0|[1-9]\d{0,30})\.\d{0,30}[1-9])$/;
const NUMBER = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
const ESCAPES = /\\u[dD][89abAB]\w\w\\u[dD][c-fC-F]\w\w|\\u[0-9a-fA-F]{4}|\\./g;
const SPACE = 0x20;
const QUOTE = 0x22;
const COMMA = 0x2c;
const ZERO = 0x30;
const NINE = 0x39;
const COLON = 0x3a;
const OPEN_LIST = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
/** 2^32 divided by the golden ratio. */
const GOLDEN = 0x9e3779b9 | 0;
const FINAL_ROUNDS = 2;
/** In a longer string, a search finds the end sooner than a loop. */
const SHORT_STRING_MAX = 24;
/** Memory for the text that is hashed, in bytes. A longer one gets its own. */
const scratch = Buffer.allocUnsafeSlow(64 * 1024);
const scratchUnits = new DataView(scratch.buffer);

/** Returns what filters compare in place of a valid JSON text. */
export function comparedForms(json: string): ComparedForms {
  const plain = plainForm(json);
  const text = plain ?? json;
  if (isContainer(text)) return { plain, digest: digestOf(text) };
  return plain === null ? NONE : { plain, digest: null };
}

/** Returns a JSON text without needless escapes, or a number in plain decimal digits. Null if the text has that form already. */
export function plainForm(json: string): string | null {
  const text = json.trim();
  const plain = isContainer(text) || text.startsWith('"') ? withPlainStrings(text) : plainNumber(text);
  return plain === json ? null : plain;
}

function isContainer(text: string): boolean {
  return text.startsWith('{') || text.startsWith('[');
}

/** Writes all strings in a JSON text as `JSON.stringify` does. */
function withPlainStrings(text: string): string {
  if (!text.includes('\\')) return text;
  return text.replace(ESCAPES, (escape) => {
    if (escape === '\\/') return '/';
    return escape.length === 2 ? escape : JSON.stringify(JSON.parse(`"${escape}"`)).slice(1, -1);
  });
}

/**
 * Returns a number without exponent and needless zeros; any other text as it is. A number beyond
 * {@link DECIMAL_PLACES_MAX} begins like the largest or smallest one, so that it keeps its place among all others.
 */
function plainNumber(text: string): string {
  const match = PLAIN_NUMBER.test(text) ? null : NUMBER.exec(text);
  if (match === null) return text;
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = match;
  const all = whole + fraction;
  const first = all.search(/[1-9]/);
  if (first < 0) return '0';
  let end = all.length;
  while (all[end - 1] === '0') end--;
  const digits = all.slice(first, end);
  const point = whole.length - first + Number(exponent);
  if (point > DECIMAL_PLACES_MAX) return `${sign}${'9'.repeat(DECIMAL_PLACES_MAX)}${digits}e${point}`;
  if (point < -DECIMAL_PLACES_MAX) return `${sign}0.${'0'.repeat(DECIMAL_PLACES_MAX + 1)}${digits}e${point}`;
  if (point <= 0) return `${sign}0.${'0'.repeat(-point)}${digits}`;
  return sign + (point >= digits.length ? digits.padEnd(point, '0') : `${digits.slice(0, point)}.${digits.slice(point)}`);
}

/**
 * Returns 64 bits that do not depend on white space, the spelling of numbers and the order of members. Each value
 * is hashed with its path, and the hashes are added. That needs one pass and no tree, where a text with sorted
 * members would need both, and as much space again.
 */
function digestOf(text: string): string {
  const units = unitsOf(text);
  const outer: Level[] = [];
  const hash: Hash = { low: 0, high: 0 };
  let level: Level = { low: 0, high: 0, isObject: false, place: 0 };
  let sumLow = 0;
  let sumHigh = 0;
  for (let at = 0; at < text.length;) {
    const first = unitAt(units, at);
    if (first === CLOSE_LIST || first === CLOSE_OBJECT) level = outer.pop() ?? level;
    if (endsScalar(first) || first === COLON) {
      at++;
      continue;
    }
    const isName = level.isObject && level.place % 2 === 0;
    // The value of a member continues the hash of its name.
    if (isName || !level.isObject) {
      hash.low = level.low;
      hash.high = isName ? level.high : level.high ^ Math.imul(level.place + 1, GOLDEN);
    }
    level.place++;
    at = hashToken(hash, text, units, at);
    if (isName) continue;
    sumLow = (sumLow + hash.low) | 0;
    sumHigh = (sumHigh + hash.high) | 0;
    if (first !== OPEN_LIST && first !== OPEN_OBJECT) continue;
    outer.push(level);
    level = { low: hash.low, high: hash.high, isObject: first === OPEN_OBJECT, place: 0 };
  }
  return `${base36(sumHigh >>> 0)}-${base36(sumLow >>> 0)}`;
}

/** V8 converts a number of 32 bits as a floating-point number, which takes several times as long as two small ones. */
function base36(number: number): string {
  const high = (number / 36) | 0;
  return (high === 0 ? '' : high.toString(36)) + ((number - 36 * high) | 0).toString(36);
}

/** Copies the UTF-16 units of a text. A value is mostly a slice of a longer text, and `charCodeAt` resolves that for each unit. */
function unitsOf(text: string): DataView {
  if (2 * text.length > scratch.length) return ownUnitsOf(text);
  scratch.write(text, 'utf16le');
  return scratchUnits;
}

function ownUnitsOf(text: string): DataView {
  const { buffer, byteOffset, length } = Buffer.from(text, 'utf16le');
  return new DataView(buffer, byteOffset, length);
}

function unitAt(units: DataView, at: number): number {
  return units.getUint16(2 * at, true);
}

/** Two halves of 32 bits. */
interface Hash {
  low: number;
  high: number;
}

/** An open object or list: the hash of its path, and how many names and values it had. */
interface Level extends Hash {
  readonly isObject: boolean;
  place: number;
}

/** Mixes a string, another scalar or an opening bracket into a hash. Returns where it ends. */
function hashToken(hash: Hash, text: string, units: DataView, start: number): number {
  const first = unitAt(units, start);
  const isOpening = first === OPEN_LIST || first === OPEN_OBJECT;
  const end = isOpening ? start + 1 : first === QUOTE ? stringEnd(text, units, start) : scalarEnd(units, start, text.length);
  if (first === QUOTE || isPlainScalar(text, start, end)) mix(hash, units, start, end);
  else {
    const plain = plainNumber(text.slice(start, end));
    mix(hash, ownUnitsOf(plain), 0, plain.length);
  }
  return end;
}

/** Takes two characters a round. Rounds behind the end spread the last ones over all bits, which a sum needs. */
function mix(hash: Hash, units: DataView, start: number, end: number): void {
  let { low, high } = hash;
  for (let at = start; at < end + 2 * FINAL_ROUNDS; at += 2) {
    const pair = at + 1 < end ? units.getInt32(2 * at, true) : at < end ? unitAt(units, at) : 0;
    low = (Math.imul(low ^ pair, 0x85ebca6b | 0) + high) | 0;
    low ^= low >>> 15;
    high = (Math.imul((high + low) | 0, 0xc2b2ae35 | 0) + GOLDEN) | 0;
    high ^= high >>> 13;
  }
  hash.low = low;
  hash.high = high;
}

function endsScalar(unit: number): boolean {
  return unit <= SPACE || unit === COMMA || unit === CLOSE_LIST || unit === CLOSE_OBJECT;
}

function scalarEnd(units: DataView, start: number, length: number): number {
  let at = start + 1;
  while (at < length && !endsScalar(unitAt(units, at))) at++;
  return at;
}

function stringEnd(text: string, units: DataView, start: number): number {
  const { length } = text;
  for (let at = start + 1; at < length; at++) {
    if (at === start + SHORT_STRING_MAX) {
      const quote = text.indexOf('"', at);
      if (quote > 0 && unitAt(units, quote - 1) !== BACKSLASH) return quote + 1;
    }
    const unit = unitAt(units, at);
    if (unit === QUOTE) return at + 1;
    if (unit === BACKSLASH) at++;
  }
  return length;
}

/** Whether a word, a bracket or a number is in its plain form for certain. It spares most of them a copy. */
function isPlainScalar(text: string, start: number, end: number): boolean {
  if (text.charCodeAt(start) > NINE) return true;
  for (let at = start; at < end; at++) {
    const unit = text.charCodeAt(at);
    if (unit > NINE || (unit < ZERO && text.charCodeAt(end - 1) === ZERO)) return false;
  }
  return end - start < DECIMAL_PLACES_MAX;
}
