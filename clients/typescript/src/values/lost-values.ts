/** Finds the values that JSON.stringify would empty or alter without an error. */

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
const REMEDIES: ReadonlyMap<string, string> = new Map([
  ['Map', 'a Map: use Object.fromEntries(map)'],
  ['Set', 'a Set: use [...set]'],
  ['RegExp', 'a RegExp: use its source'],
  ['Error', ERROR],
  ['DOMException', ERROR],
  ['ArrayBuffer', `an ArrayBuffer: ${BYTES}`],
  ['Response', 'a Response: check response.ok, and then use await response.json(), or nothing'],
]);

/**
 * Returns the first such value, at any depth. The value must have no cycle. Members that are undefined or functions are left
 * out, as always in JSON. An object with `toJSON` is judged by its result, unless
 * `countsAsError` is true for it.
 */
export function lostValue(value: unknown, countsAsError?: (value: object) => boolean, key: string | number = ''): LostValue | undefined {
  if (typeof value === 'object') {
    if (value === null) return undefined;
    const { toJSON } = value as { readonly toJSON?: unknown };
    if (typeof toJSON !== 'function') return lostInObject(value, countsAsError);
    if (countsAsError?.(value)) return here(ERROR);
    // Bytes cannot hold anything else, and a large Buffer should not be copied once more.
    if (ArrayBuffer.isView(value)) return undefined;
    if (tagOf(value) === 'Date') return Number.isNaN(Number(value)) ? here(INVALID_DATE) : undefined;
    const written: unknown = toJSON.call(value, String(key));
    return typeof written === 'object' && written !== null ? lostInObject(written, countsAsError) : lostValue(written);
  }
  if (typeof value === 'number')
    return Number.isFinite(value) ? undefined : here(`${value}, which would become null: use null or a string`);
  return typeof value === 'symbol' ? here('a symbol: use a string') : undefined;
}

/** This runs for every job, so the path is built only while returning from a lost value. */
function lostInObject(value: object, countsAsError?: (value: object) => boolean): LostValue | undefined {
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) {
      const item: unknown = value[index];
      const lost = typeof item === 'function' ? here('a function: call it') : lostValue(item, countsAsError, index);
      if (lost !== undefined) return { ...lost, path: `[${index}]${lost.path}` };
    }
    return undefined;
  }
  const members = value as Readonly<Record<string, unknown>>;
  if (typeof members['then'] === 'function') return here(PROMISE);
  const isPlain = Object.getPrototypeOf(value) === Object.prototype;
  if (!isPlain && tagOf(value) === 'Number') return lostValue(Number(value));
  const problem = isPlain ? undefined : problemOfInstance(value);
  if (problem !== undefined) return here(problem);
  for (const name in members) {
    const member = members[name];
    if (typeof member === 'string' || !Object.hasOwn(members, name)) continue;
    const lost = lostValue(member, countsAsError, name);
    if (lost !== undefined) return { ...lost, path: pathOfMember(name) + lost.path };
  }
  return undefined;
}

/** An instance of a program's own class is written with its members. The built-in classes keep their content elsewhere. */
export function problemOfInstance(value: object): string | undefined {
  const tag = tagOf(value);
  if (REMEDIES.has(tag)) return REMEDIES.get(tag);
  if (tag === 'Number' || tag === 'String' || tag === 'Boolean' || tag === 'BigInt') return undefined;
  if (ArrayBuffer.isView(value)) return `binary data (${tag}): ${BYTES}`;
  const isEmpty = Object.keys(value).length === 0;
  if (Symbol.asyncIterator in value && (isEmpty || 'pipe' in value)) return 'a stream or an async iterator: collect its items in an array';
  if (!isEmpty) return undefined;
  if (Symbol.iterator in value) return `an iterable${tag === 'Object' ? '' : ` (${tag})`}: use Array.from() or Object.fromEntries()`;
  return tag === 'Object' ? undefined : `an object (${tag}) that would be written as {}: use a plain object with its data`;
}

export function pathOfMember(name: string): string {
  return /^[\p{L}_$][\p{L}\d_$]*$/u.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`;
}

export function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

function here(problem: string): LostValue {
  return { path: '', problem };
}
