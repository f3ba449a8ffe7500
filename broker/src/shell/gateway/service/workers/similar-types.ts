/** Tells whether one job type may be a misspelling of another. */
import { distance } from 'fastest-levenshtein';

/** Longer types are only compared for equality, because the cost grows with the product of the lengths. */
const LENGTH_MAX = 128;

/** Case and punctuation do not count. Beyond that, one letter may differ from 4 letters on, and two from 6 on. */
export function areSimilarTypes(left: string, right: string): boolean {
  if (left === right) return true;
  if (left.length > LENGTH_MAX || right.length > LENGTH_MAX) return false;
  const [a, b] = [lettersOf(left), lettersOf(right)];
  const length = Math.max(a.length, b.length);
  const allowed = length >= 6 ? 2 : length >= 4 ? 1 : 0;
  return length > 0 && Math.abs(a.length - b.length) <= allowed && distance(a, b) <= allowed;
}

function lettersOf(type: string): string {
  return type.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');
}
