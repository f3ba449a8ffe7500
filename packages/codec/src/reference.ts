/**
 * Lazy placeholders for values that the payload codec has offloaded to an object store. A handler can pass a placeholder on as it is, or
 * fetch its value with `load`. An "envelope" is the JSON object that the broker has in place of an offloaded or encrypted value.
 */
import type { Fields } from './envelope.ts';
import { CodecError } from './errors.ts';

export interface Reference {
  readonly fields: Fields;
  /** Loads the value each time. */
  load(): Promise<unknown>;
}

/** A global symbol, because a program may load both the ES module and the CommonJS build of this package. */
const REFERENCE = Symbol.for('millrace.codec.reference');

/** Marks a list or object with members that throw when read, and also their getters. The worker package uses the same symbol. */
const UNOPENED = Symbol.for('millrace.unopened');

/** Makes reading a member throw `reason`, because its envelope cannot be decrypted. The list or object can still be passed on. */
export function leaveUnopened(holder: object, key: string | number, fields: Fields, reason: CodecError): void {
  const refuse = (): never => {
    throw reason;
  };
  Object.defineProperty(holder, UNOPENED, { value: true });
  Object.defineProperty(holder, key, {
    get: Object.assign(refuse, { [UNOPENED]: fields }),
    set(this: object, value: unknown) {
      Object.defineProperty(this, key, { value, writable: true });
    },
  });
}

/** The envelope of such a member. */
export function unopenedOf(holder: object, key: string | number): Fields | undefined {
  if (!Object.hasOwn(holder, UNOPENED)) return undefined;
  const own: { readonly get?: { (): unknown; readonly [UNOPENED]?: Fields } } = Object.getOwnPropertyDescriptor(holder, key) ?? {};
  return own.get?.[UNOPENED];
}

/** What `console.log` shows. The worker does not copy instances of classes. */
class StoredValue {
  readonly bytes: number | undefined;

  constructor(bytes: number | undefined) {
    this.bytes = bytes;
  }
}

/** Makes a placeholder. Any use other than passing it on throws, so that it is never mistaken for an empty value. */
export function standInFor(reference: Reference, name: string): unknown {
  const refuse = (): never => {
    const remedy = "Use 'await load(value)' of @millrace/codec, or name the variable in the task's 'fetch' or 'input'";
    throw new CodecError('not-loaded', `The value of '${name}' is in the object store, and was not loaded. ${remedy}`);
  };
  return new Proxy(new StoredValue(reference.fields.size), {
    get(_target, member) {
      if (member === REFERENCE) return reference;
      return member === 'then' || member === Symbol.toStringTag ? undefined : refuse();
    },
    has: refuse,
    set: refuse,
    ownKeys: refuse,
  });
}

export function referenceOf(value: unknown): Reference | undefined {
  return typeof value === 'object' && value !== null ? (value as { readonly [REFERENCE]?: Reference })[REFERENCE] : undefined;
}

/**
 * Resolves with a variable of a job, which it loads if it is in the object store. A list or an object with such values in it is copied
 * with all of them loaded. Any other value is returned as it is. Rejects with a `CodecError`.
 *
 * @example
 * const scan = await load(job.variables.scan);
 */
export async function load<T>(value: T): Promise<T> {
  return (await loadWithin(value, new Set())) as T;
}

/** `around` has the lists and objects that contain the value, which ends a cycle. */
async function loadWithin(value: unknown, around: Set<object>): Promise<unknown> {
  const reference = referenceOf(value);
  if (reference !== undefined) return reference.load();
  if (typeof value !== 'object' || value === null || around.has(value)) return value;
  if (!Array.isArray(value) && (ArrayBuffer.isView(value) || Object.prototype.toString.call(value) !== '[object Object]')) return value;
  around.add(value);
  const changed: [string, unknown][] = [];
  for (const name of Object.keys(value)) {
    const part: unknown = unopenedOf(value, name) ? undefined : Reflect.get(value, name);
    if (typeof part !== 'object') continue;
    const loaded = await loadWithin(part, around);
    if (loaded !== part) changed.push([name, loaded]);
  }
  around.delete(value);
  if (changed.length === 0) return value;
  const parts = Object.fromEntries(changed);
  return Array.isArray(value) ? Object.assign([...(value as unknown[])], parts) : { ...value, ...parts };
}
