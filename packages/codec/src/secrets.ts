/**
 * Remembers the encrypted ("sealed") values that a job has decrypted, and redacts them from its error messages and log lines, which the
 * broker stores in plain text. It also finds them in "keys": identifiers such as ids and correlation keys, which cannot be encrypted. See
 * "Texts" in docs/reference/codec-format.md.
 */
import { MEMBER } from './envelope.ts';
import { Fragments, MARK } from './fragments.ts';

/** Shorter values would match by chance. The result of a step has no name that says it is secret, and often has common words. */
const LENGTH_MIN = 4;
const RESULT_LENGTH_MIN = 8;
/** A truncated value is redacted too, if at least this many of its first characters appear. */
const HEAD_LENGTH = 16;
/** The sizes, in bytes, of values that are also recognized in their Base64 form. */
const BASE64_BYTES = { min: 5, max: 256 };
/** A key could contain a shorter value by chance, so that one counts only as the whole key. */
const KEY_PART_LENGTH_MIN = 8;
/** Longer values are not looked for in keys. */
export const KEY_VALUE_LENGTH_MAX = 256;
/** Characters that a message may have escaped. The parts of a value between them are therefore redacted separately. */
const ESCAPED = /["'\\\p{Cc}]/u;

export class Secrets {
  readonly #texts = new Set<string>();
  #longestFirst: readonly string[] = [];
  readonly #fragments = new Fragments();
  /** Values that `#fragments`, the fuzzy matcher, does not cover, and Base64 forms. `areIn` looks for exact occurrences of them. */
  readonly #whole = new Set<string>();
  /** The variable name of each value, by the value's letters and digits in lower case, which is how keys are compared. */
  readonly #names = new Map<string, string>();

  /** A value without a name is the result of a step. */
  add(value: unknown, name: string): void {
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint') {
      for (const text of [`${value}`, ...`${value}`.split(ESCAPED)])
        if (text.length >= (name === '' ? RESULT_LENGTH_MIN : LENGTH_MIN)) this.#texts.add(text);
      if (name !== '' && this.#texts.has(`${value}`)) this.#addPersonal(`${value}`, name);
    } else if (typeof value === 'object' && value !== null && !Object.hasOwn(value, MEMBER))
      for (const part of Object.values(value)) this.add(part, name);
  }

  get isEmpty(): boolean {
    return this.#texts.size === 0;
  }

  #addPersonal(value: string, name: string): void {
    const folded = value.length > KEY_VALUE_LENGTH_MAX ? '' : foldedOf(value);
    if (folded.length >= LENGTH_MIN) this.#names.set(folded, name);
    if (!this.#fragments.add(value)) this.#whole.add(value);
    for (const form of base64FormsOf(value)) {
      this.#texts.add(form);
      this.#whole.add(form);
    }
  }

  redact(given: string): string {
    if (this.#longestFirst.length < this.#texts.size) this.#longestFirst = [...this.#texts].sort((a, b) => b.length - a.length);
    const whole = this.#longestFirst.reduce((text, secret) => text.replaceAll(secret, MARK), given);
    return this.#fragments.redact(this.#longestFirst.reduce(withoutBeginnings, whole));
  }

  /** The variable name of a sealed value that the key certainly contains. */
  nameIn(key: string): string | undefined {
    const folded = foldedOf(key);
    for (const [value, name] of this.#names)
      if (value.length < KEY_PART_LENGTH_MIN ? folded === value : folded.includes(value)) return name;
    return undefined;
  }

  /** Whether a name or a key seems to have a sealed value. */
  areIn(name: string): boolean {
    return this.#fragments.redact(name) !== name || [...this.#whole].some((value) => name.includes(value));
  }
}

function foldedOf(text: string): string {
  return text.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');
}

/**
 * The Base64 forms of a value inside longer data: in both alphabets, and at each of the three byte alignments. Characters that also depend
 * on neighbouring bytes are left out.
 */
function base64FormsOf(value: string): readonly string[] {
  const length = Buffer.byteLength(value);
  if (length < BASE64_BYTES.min || length > BASE64_BYTES.max) return [];
  return [0, 1, 2].flatMap((shift) => {
    const bytes = Buffer.from(' '.repeat(shift) + value);
    const [from, to] = [Math.ceil((shift * 4) / 3), Math.floor((bytes.length * 4) / 3)];
    return [bytes.toString('base64').slice(from, to), bytes.toString('base64url').slice(from, to)];
  });
}

function withoutBeginnings(text: string, secret: string): string {
  if (secret.length <= HEAD_LENGTH) return text;
  const rest = (part: string): string => {
    let same = 0;
    while (same < part.length && part[same] === secret[HEAD_LENGTH + same]) same += 1;
    return part.slice(same);
  };
  const [first = '', ...others] = text.split(secret.slice(0, HEAD_LENGTH));
  return [first, ...others.map(rest)].join(MARK);
}
