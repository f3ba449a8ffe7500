/** Stands for a stored value that a handler has not loaded. */
import type { Fields } from './envelope.ts';
import { CodecError } from './errors.ts';

export interface Reference {
  readonly fields: Fields;
  /** Loads the value each time. */
  load(): Promise<unknown>;
}

/** A program may hold the ES module and the CommonJS one. */
const REFERENCE = Symbol.for('millrace.codec.reference');

/** What `console.log` shows. The worker does not copy instances of classes. */
class StoredValue {
  readonly bytes: number | undefined;

  constructor(bytes: number | undefined) {
    this.bytes = bytes;
  }
}

/** Each use but passing it on throws, so that it is never taken for an empty value. */
export function standInFor(reference: Reference, name: string): unknown {
  const refuse = (): never => {
    const cure = "Use 'await load(value)' of @millrace/codec, or name the variable in the task's 'fetch' or 'input'";
    throw new CodecError('not-loaded', `The value of '${name}' is in the object store, and was not loaded. ${cure}`);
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
 * Resolves with a variable of a job, which it loads if it is in the object store. Any other value is returned as it is. Rejects with
 * a `CodecError`.
 *
 * @example
 * const scan = await load(job.variables.scan);
 */
export async function load<T>(value: T): Promise<T> {
  const reference = referenceOf(value);
  return reference === undefined ? value : ((await reference.load()) as T);
}
