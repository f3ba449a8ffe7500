/**
 * Documents: JSON objects kept as text. Taken apart and put together without ever parsing a value,
 * so that no digit is lost.
 */

/** A member of a document, or a variable. */
export interface Member {
  readonly name: string;
  /** JSON text. */
  readonly value: string;
}

/** Up to so many members, each name is compared with each other one. That costs less than a map. */
const COMPARED_MEMBERS_MAX = 12;

/**
 * Slots in the cache of member names that were read before; a hash of a name's characters gives its slot. All instances of a process then
 * share one string for a name, which is hashed once and compared by its address. Must be a power of two.
 */
const KNOWN_NAMES = 1024;
const KNOWN_NAME_LENGTH_MAX = 64;
/** Only so many members of a document use that cache. The later names of a very wide document would only evict each other. */
const KNOWN_MEMBERS_MAX = 100;
const knownNames = Array<string>(KNOWN_NAMES).fill('');

/**
 * Splits a valid JSON object into names and the JSON text of their values, without white space
 * around tokens; a repeated name keeps its last value.
 */
export function documentMembers(text: string): readonly Member[] {
  const members = compactMembers(text) ?? compactMembers(compact(text)) ?? [];
  if (members.length <= COMPARED_MEMBERS_MAX && !hasRepeatedName(members)) return members;
  const byName = new Map<string, Member>();
  for (const member of members) byName.set(member.name, member);
  return byName.size === members.length ? members : [...byName.values()];
}

/**
 * Like {@link documentMembers}, for an object that is known to have `count` members and no white space or repeated names. It is faster,
 * because the last value need not be scanned.
 */
export function countedMembers(text: string, count: number): readonly Member[] {
  return compactMembers(text, count) ?? [];
}

/** The values of {@link documentMembers} by name. */
export function documentEntries(text: string): Map<string, string> {
  return new Map(documentMembers(text).map(({ name, value }) => [name, value]));
}

function hasRepeatedName(members: readonly Member[]): boolean {
  for (let one = 1; one < members.length; one++)
    for (let other = 0; other < one; other++) if (members[one]?.name === members[other]?.name) return true;
  return false;
}

/** Splits an object in one pass. Undefined: the text is not an object, or has white space between its tokens. */
function compactMembers(text: string, count = 0): Member[] | undefined {
  if (text.charCodeAt(0) !== 0x7b) return undefined;
  const members: Member[] = [];
  let at = 1;
  while (text.charCodeAt(at) === 0x22) {
    const nameEnd = stringEnd(text, at);
    if (text.charCodeAt(nameEnd) !== 0x3a) return undefined;
    const end = members.length + 1 === count ? text.length - 1 : valueEnd(text, nameEnd + 1);
    if (end < 0) return undefined;
    const isShared = members.length < KNOWN_MEMBERS_MAX && nameEnd - at <= KNOWN_NAME_LENGTH_MAX;
    const name = isShared ? sharedName(text, at + 1, nameEnd - 1) : unescaped(text.slice(at + 1, nameEnd - 1));
    members.push({ name, value: text.slice(nameEnd + 1, end) });
    at = text.charCodeAt(end) === 0x2c ? end + 1 : end;
  }
  return isSpace(text.charCodeAt(at)) ? undefined : members;
}

function unescaped(written: string): string {
  return written.includes('\\') ? (JSON.parse(`"${written}"`) as string) : written;
}

/** Returns the member name between two offsets, from the cache of known names if it is there. */
function sharedName(text: string, start: number, end: number): string {
  const length = end - start;
  const some = text.charCodeAt(start) + text.charCodeAt(start + (length >> 1)) * 11 + text.charCodeAt(end - 1) * 67;
  const place = (some + length * 131) & (KNOWN_NAMES - 1);
  const known = knownNames[place] as string;
  let same = 0;
  if (known.length === length) while (same < length && known.charCodeAt(same) === text.charCodeAt(start + same)) same++;
  if (same === length && known.length === length) return known;
  const written = text.slice(start, end);
  if (written.includes('\\')) return unescaped(written);
  // A copy, because a slice would keep its whole document in memory.
  knownNames[place] = JSON.parse(JSON.stringify(written)) as string;
  return knownNames[place];
}

/** The JSON object of names and JSON texts. */
export function documentOf(entries: Iterable<readonly [string, string]>): string {
  let text = '';
  for (const [name, value] of entries) text += `${text === '' ? '' : ','}${quoted(name)}:${value}`;
  return `{${text}}`;
}

/** Like {@link documentOf}, for variables. It runs for each job, so it avoids allocating a pair for each variable. */
export function documentOfVariables(variables: Iterable<Member>): string {
  let text = '';
  for (const { name, value } of variables) text += `${text === '' ? '' : ','}${quoted(name)}:${value}`;
  return `{${text}}`;
}

/** Returns a name as JSON. Most need no escapes, and to see that takes less time than a call of `JSON.stringify`. */
function quoted(name: string): string {
  for (let at = 0; at < name.length; at++) {
    const unit = name.charCodeAt(at);
    if (unit < 0x20 || unit > 0x7e || unit === 0x22 || unit === 0x5c) return JSON.stringify(name);
  }
  return `"${name}"`;
}

function isSpace(unit: number): boolean {
  return unit === 0x20 || unit === 0x0a || unit === 0x0d || unit === 0x09;
}

/** Index behind the closing quote of the string that begins at `start`. */
function stringEnd(text: string, start: number): number {
  let at = text.indexOf('"', start + 1);
  while (at >= 0 && isEscaped(text, at)) at = text.indexOf('"', at + 1);
  return at < 0 ? text.length : at + 1;
}

function isEscaped(text: string, quote: number): boolean {
  let first = quote;
  while (text.charCodeAt(first - 1) === 0x5c) first--;
  return (quote - first) % 2 === 1;
}

/** Index behind the value of a member that begins at `start`; -1 if there is white space between its tokens. */
function valueEnd(text: string, start: number): number {
  let depth = 0;
  let at = start;
  while (at < text.length) {
    const unit = text.charCodeAt(at);
    if (unit === 0x22) {
      at = stringEnd(text, at);
      continue;
    }
    if (depth === 0 && (unit === 0x2c || unit === 0x7d)) return at;
    if (unit === 0x7b || unit === 0x5b) depth++;
    else if (unit === 0x7d || unit === 0x5d) depth--;
    else if (isSpace(unit)) return -1;
    at++;
  }
  return at;
}

/** Drops white space between tokens. */
function compact(text: string): string {
  const parts: string[] = [];
  let from = 0;
  for (let at = 0; at < text.length;) {
    const unit = text.charCodeAt(at);
    if (isSpace(unit)) {
      if (at > from) parts.push(text.slice(from, at));
      from = at + 1;
    }
    at = unit === 0x22 ? stringEnd(text, at) : at + 1;
  }
  parts.push(text.slice(from));
  return parts.join('');
}
