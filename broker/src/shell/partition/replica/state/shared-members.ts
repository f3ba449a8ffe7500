/**
 * Saves memory when rows are loaded from the disk. Rows that the engine makes share their defaults and many strings, but each decoded row
 * has copies of its own, which can take several times the memory. Rows are immutable, so a row may share what is equal in the previous one.
 */

type Members = Record<string, unknown>;

/** Replaces the members of a row that was just decoded, at any depth, by the equal ones of another row. Returns whether all are equal. */
export function shareMembers(decoded: object, other: object): boolean {
  if (Array.isArray(decoded) || Array.isArray(other)) return isEmptyList(decoded) && isEmptyList(other);
  if (decoded.constructor !== Object || other.constructor !== Object) return false;
  const otherNames = Object.keys(other);
  let index = 0;
  let isEqual = true;
  for (const name in decoded) {
    const own = (decoded as Members)[name];
    // Only members in the same order count as equal, because a stored checksum of the rows depends on that order.
    const theirs = otherNames[index++] === name ? (other as Members)[name] : undefined;
    if (theirs === undefined || !(isObject(own) && isObject(theirs) ? shareMembers(own, theirs) : own === theirs)) isEqual = false;
    else if (typeof own !== 'number') (decoded as Members)[name] = theirs;
  }
  return isEqual && index === otherNames.length;
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function isEmptyList(value: object): boolean {
  return Array.isArray(value) && value.length === 0;
}
