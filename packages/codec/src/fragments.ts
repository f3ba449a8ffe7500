/**
 * Redacts a secret value from a message even if a library has escaped it, cut it, added spaces or changed its case. Only letters and digits
 * are compared, and any 8 consecutive ones of the value (a "fragment") count as a match. See "Texts" in docs/reference/codec-format.md.
 */

/** Escapes are skipped, as are the characters that they stand for. */
const ESCAPE_OR_LETTER = /%[\da-f]{2}|\\x[\da-f]{2}|\\u[\da-f]{4}|[\da-z]/gi;
/** The length of a fragment is `max`. A value of `min` to `max` letters and digits is one fragment, and a shorter value is ignored. */
const LETTERS = { min: 5, max: 8 };
/** Longer values are probably prose, whose fragments would match almost any message. */
const VALUE_LETTERS_MAX = 256;
const FRAGMENTS_MAX = 500_000;

export const MARK = '<sealed>';

export class Fragments {
  readonly #known = new Set<string>();

  /** Returns whether the value is recognized from now on. */
  add(value: string): boolean {
    const { letters } = lettersOf(value, VALUE_LETTERS_MAX + 1);
    if (letters.length < LETTERS.min || letters.length > VALUE_LETTERS_MAX || this.#known.size >= FRAGMENTS_MAX) return false;
    const length = Math.min(letters.length, LETTERS.max);
    for (let at = 0; at + length <= letters.length; at += 1) this.#known.add(letters.slice(at, at + length));
    return true;
  }

  redact(text: string): string {
    if (this.#known.size === 0) return text;
    const { letters, places } = lettersOf(text, text.length);
    let [kept, from] = ['', 0];
    for (const [at, place] of places.entries())
      for (let end = at + LETTERS.min; end <= Math.min(at + LETTERS.max, letters.length); end += 1) {
        if (!this.#known.has(letters.slice(at, end))) continue;
        if (place >= from) kept += text.slice(from, place) + MARK;
        from = Math.max(from, (places[end - 1] ?? 0) + 1);
      }
    return kept + text.slice(from);
  }
}

function lettersOf(text: string, countMax: number): { letters: string; places: readonly number[] } {
  const places: number[] = [];
  for (const { 0: found, index } of text.matchAll(ESCAPE_OR_LETTER)) if (found.length === 1 && places.push(index) >= countMax) break;
  return { letters: places.map((place) => text.charAt(place).toLowerCase()).join(''), places };
}
