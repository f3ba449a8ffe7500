/** Finds the values that JSON.stringify would empty or alter without an error. */
import { parseJson, stringifyJson } from './json.ts';

/** A value that JSON cannot hold. */
export interface LostValue {
  /** From the outermost member, such as `.order.lines[2]`. */
  readonly path: string;
  /** What it is, and what to write instead. */
  readonly problem: string;
}

const PROMISE = 'a promise: await it';
const ERROR = 'an Error, which would lose its message: use { message: error.message }';
const INVALID_DATE = 'an invalid Date: use a valid one, or null';
const BYTES = 'convert it to a Base64 string, or to an array with Array.from()';
/** By the tag of Object.prototype.toString, which also works for objects of another realm, as under Jest. */
const CURES: ReadonlyMap<string, string> = new Map([
  ['Map', 'a Map: use Object.fromEntries(map)'],
  ['Set', 'a Set: use [...set]'],
  ['RegExp', 'a RegExp: use its source'],
  ['Error', ERROR],
  ['DOMException', ERROR],
  ['ArrayBuffer', `an ArrayBuffer: ${BYTES}`],
  ['Response', 'a Response: read its body, as with await response.json()'],
]);

/**
 * Returns the first such value, at any depth. The value must have no cycle. Members that are undefined or functions are left
 * out, and NaN and Infinity are null, as always in JSON. An object with `toJSON` is judged by its result.
 */
export function lostValue(value: unknown, key: string | number = ''): LostValue | undefined {
  if (typeof value === 'object') {
    if (value === null) return undefined;
    const { toJSON } = value as { readonly toJSON?: unknown };
    if (typeof toJSON !== 'function') return lostInObject(value);
    // Bytes cannot hold anything else, and a large Buffer should not be copied once more.
    if (ArrayBuffer.isView(value)) return undefined;
    if (tagOf(value) === 'Date') return Number.isNaN(Number(value)) ? here(INVALID_DATE) : undefined;
    const written: unknown = toJSON.call(value, String(key));
    return typeof written === 'object' && written !== null ? lostInObject(written) : lostValue(written);
  }
  return typeof value === 'symbol' ? here('a symbol: use a string') : undefined;
}

/** Each job passes here, so the path is put together only on the way back from a find. */
function lostInObject(value: object): LostValue | undefined {
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) {
      const item: unknown = value[index];
      const lost = typeof item === 'function' ? here('a function: call it') : lostValue(item, index);
      if (lost !== undefined) return { ...lost, path: `[${index}]${lost.path}` };
    }
    return undefined;
  }
  const members = value as Readonly<Record<string, unknown>>;
  if (typeof members['then'] === 'function') return here(PROMISE);
  const problem = Object.getPrototypeOf(value) === Object.prototype ? undefined : problemOfInstance(value);
  if (problem !== undefined) return here(problem);
  for (const name in members) {
    const member = members[name];
    if (typeof member === 'string' || !Object.hasOwn(members, name)) continue;
    const lost = lostValue(member, name);
    if (lost !== undefined)
      return { ...lost, path: (/^[\p{L}_$][\p{L}\d_$]*$/u.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`) + lost.path };
  }
  return undefined;
}

/** An instance of a program's own class is written with its members. The built-in classes keep their content elsewhere. */
function problemOfInstance(value: object): string | undefined {
  const tag = tagOf(value);
  if (CURES.has(tag)) return CURES.get(tag);
  if (tag === 'Number' || tag === 'String' || tag === 'Boolean' || tag === 'BigInt') return undefined;
  if (ArrayBuffer.isView(value)) return `binary data (${tag}): ${BYTES}`;
  const isEmpty = Object.keys(value).length === 0;
  if (Symbol.asyncIterator in value && (isEmpty || 'pipe' in value)) return 'a stream or an async iterator: collect its items in an array';
  if (!isEmpty) return undefined;
  if (Symbol.iterator in value) return `an iterable${tag === 'Object' ? '' : ` (${tag})`}: use Array.from() or Object.fromEntries()`;
  return tag === 'Object' ? undefined : `an object (${tag}) that would be written as {}: use a plain object with its data`;
}

/** What {@link withStandIns} writes for a lost value; undefined if nothing can stand for it. */
export function standInOf({ problem }: LostValue): string | undefined {
  if (problem === INVALID_DATE) return 'an invalid Date, which is sent as null';
  return problem === ERROR ? 'an Error, which is sent as its members and its message' : undefined;
}

/** A copy with plain objects for errors, and null for invalid dates. Other lost values stay. The value must have no cycle. */
export function withStandIns(given: unknown, key = ''): unknown {
  if (typeof given !== 'object' || given === null || ArrayBuffer.isView(given)) return given;
  const { toJSON } = given as { readonly toJSON?: unknown };
  const value: unknown = typeof toJSON === 'function' ? toJSON.call(given, key) : given;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item, index) => withStandIns(item, String(index)));
  const lost = lostInObject(value);
  if (lost === undefined || standInOf(lost) === undefined) return value;
  // A library chooses the members of its errors, so they are taken as JSON writes them.
  if (lost.path === '') return parseJson(stringifyJson({ ...value, message: (value as Error).message }) ?? '{}');
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, withStandIns(member, name)]));
}

function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

function here(problem: string): LostValue {
  return { path: '', problem };
}
