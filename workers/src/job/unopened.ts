/**
 * Protects a worker that has no codec from encoded variables. A codec replaces an encrypted, offloaded or binary value with an "envelope"
 * object (docs/reference/codec-format.md), which a handler could mistake for the real value. So each member that holds an envelope becomes
 * a getter that throws. A placeholder object would not do, because it could not throw in a condition or a comparison.
 */
import { NonRetryable } from './errors.ts';
import { copyOf, UNOPENED } from './job-copy.ts';

const MEMBER = 'millrace:codec';
let hasHidden = false;
const refusals = new WeakSet<object>();

/** Whether an error only says that this worker lacks a codec. Another worker may have it, so the run must not end. */
export function isUnopened(error: unknown): boolean {
  return refusals.has(error as object);
}

/**
 * Hides the envelopes of a value that was parsed from `text`, in place. Throws `NonRetryable` if the value itself is one.
 * `needsCodec` is named in the error.
 */
export function withoutEnvelopes<T>(value: T, text: string, name = '', needsCodec = 'the worker'): T {
  if (!text.includes(`"${MEMBER}"`)) return value;
  const refuse = (path: string): never => {
    const remedy = `Give ${needsCodec} the option 'codec'`;
    const error = new NonRetryable(`The value of '${path}' is sealed, stored or binary, and only a codec can read it. ${remedy}`);
    refusals.add(error);
    throw error;
  };
  const visit = (holder: object, around: string): void => {
    for (const [key, part] of Object.entries(holder) as [string, unknown][]) {
      if (typeof part !== 'object' || part === null) continue;
      const path = around === '' ? key : `${around}.${key}`;
      if (isEnvelope(part)) hide(holder, key, part, () => refuse(path));
      else visit(part, path);
    }
  };
  if (typeof value !== 'object' || value === null) return value;
  if (isEnvelope(value)) refuse(name);
  visit(value, name);
  return value;
}

function isEnvelope(value: object): boolean {
  return Object.hasOwn(Object((value as Record<string, unknown>)[MEMBER]) as object, 'v');
}

function hide(holder: object, key: string, envelope: object, refuse: () => never): void {
  hasHidden = true;
  Object.defineProperty(holder, UNOPENED, { value: true });
  Object.defineProperty(holder, key, {
    get: Object.assign(refuse, { [UNOPENED]: envelope }),
    set(this: object, value: unknown) {
      Object.defineProperty(this, key, { value, writable: true });
    },
  });
}

/** Restores the envelopes in arrays and objects that a handler passes on unread, so that they can be serialized. */
export function passedOn<T>(value: T): T {
  try {
    return hasHidden ? copyOf(value, new Map(), true) : value;
  } catch {
    // Serializing the value will fail too, with an error that says why.
    return value;
  }
}
