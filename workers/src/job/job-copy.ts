/**
 * Deep copies of a job, so that a handler's changes to its variables do not affect the next attempt.
 *
 * In a worker without a codec, an encrypted or offloaded value is "unopened": it is a getter that throws, and that carries the value's
 * encoded form (its "envelope"). Copying must preserve such getters without calling them.
 */
import type { Job } from './job.ts';

/** Marks an array or object that has unopened members. The getter of each such member holds its envelope under the same symbol. */
export const UNOPENED: unique symbol = Symbol.for('millrace.unopened');

/**
 * Copies lists and plain objects at any depth. Other objects, which only an interceptor or a test can have put there, are shared.
 * With `passesOn`, unopened members are replaced by their envelopes, so that the copy can be sent to the broker.
 */
export function copyOf<T>(value: T, copies = new Map<object, object>(), passesOn = false): T {
  if (typeof value !== 'object' || value === null) return value;
  const known = copies.get(value);
  if (known) return known as T;
  const prototype: unknown = Object.getPrototypeOf(value);
  // The prototype of a plain object has none itself, in whatever realm.
  if (!Array.isArray(value) && prototype !== null && Object.getPrototypeOf(prototype) !== null) return value;
  if (Object.hasOwn(value, UNOPENED)) return copyOfUnopened(value, copies, passesOn) as T;
  // Spreading copies a member named `__proto__` as data, instead of setting the prototype.
  const copy = (Array.isArray(value) ? [...value] : { ...value }) as Record<string, unknown>;
  copies.set(value, copy);
  for (const name of Object.keys(copy)) copy[name] = copyOf(copy[name], copies, passesOn);
  return copy as T;
}

function copyOfUnopened(holder: object, copies: Map<object, object>, passesOn: boolean): object {
  const copy = Object.defineProperty(Array.isArray(holder) ? [] : {}, UNOPENED, { value: true });
  copies.set(holder, copy);
  for (const name of Object.keys(holder)) {
    const own: { readonly get?: { (): unknown; readonly [UNOPENED]?: object } } = Object.getOwnPropertyDescriptor(holder, name) ?? {};
    const envelope = own.get?.[UNOPENED];
    const value: unknown = envelope ?? copyOf(Reflect.get(holder, name), copies, passesOn);
    Object.defineProperty(copy, name, envelope && !passesOn ? own : { value, enumerable: true, writable: true, configurable: true });
  }
  return copy;
}

/** Copies a job. Values in `checkpoints`, which an earlier attempt has saved, replace the variables with the same names. */
export function copyOfJob(job: Job, checkpoints: object = {}): Job {
  const all = (): PropertyDescriptorMap => ({
    ...Object.getOwnPropertyDescriptors(job.variables),
    ...Object.getOwnPropertyDescriptors(checkpoints),
  });
  const variables = Object.keys(checkpoints).length > 0 ? Object.defineProperties({}, all()) : job.variables;
  return { ...job, headers: { ...job.headers }, variables: copyOf(variables) };
}
