/**
 * Names the entries of a job's journal, the broker's record of the handler's durable steps, sleeps, waits and calls. An entry is identified
 * by its kind, its name and its occurrence, which counts the uses of that name from 1.
 *
 * In a loop, the handler passes a key for each item. It becomes part of the name, as in `pay[7]`, so brokers, codecs and other workers need
 * not know about keys. Names that begin with `millrace:` are those of the SDK's own entries.
 */
import { createHash } from 'node:crypto';
import type { JournalEntry } from '@millrace/client';

export type Identity = Pick<JournalEntry, 'kind' | 'name' | 'occurrence'>;

/** Longest name of an entry, in UTF-16 units. */
const NAME_LENGTH_MAX = 256;
/** Begins the name of the entry that records the answer of `ctx.patched`, which guards a change of the handler's code. */
export const PATCH_PREFIX = 'millrace:patch:';
/** That entry's value for a deprecated patch, whose old code is gone. A replay need not ask for it, so the call can later be deleted. */
export const DEPRECATED_PATCH = '"deprecated"';
/** That entry's value for the answer false, which is recorded only after an interrupted attempt. A replay need not ask for it either. */
export const OLD_WAY = 'false';
/** Is appended to the lease token of an outcome, to tell the broker that a step has begun whose result is not in the journal. */
export const CUT_OFF_SUFFIX = '+interrupted';
/** The entry that tells the broker that steps with an undo (a compensation) follow, so a cancellation must let a worker run those. */
export const UNDO_ANNOUNCED = { kind: 'step', name: 'millrace:undo', occurrence: 1 } as const;
/** The entry by which the broker tells the worker that holds a job that the job's run is ending and must be undone. */
export const UNDO_WANTED = { kind: 'step', name: 'millrace:undoing', occurrence: 1 } as const;
/** Begins a name that is still encrypted, because no codec has decoded it. */
export const SEALED_PREFIX = '<sealed>';
export const RESTART_NAME = 'millrace:restart';

export const shown = (value: unknown): string =>
  typeof value === 'string' ? `'${value.slice(0, 40)}'` : value === null ? 'null' : typeof value;

// Half of a surrogate pair would come back from the broker as another character.
const isName = (name: unknown): name is string =>
  typeof name === 'string' && name !== '' && name.length <= NAME_LENGTH_MAX && !/\p{Surrogate}/u.test(name);

/** Joins a name and an optional key as `name[key]`. Throws if either is invalid. */
export function entryName(kind: string, name: unknown, key?: unknown): string {
  if (!isName(name))
    throw new TypeError(
      `Expected the name of the ${kind} first, a text of 1 to ${NAME_LENGTH_MAX} whole characters, but got ${shown(name)}`,
    );
  if (key === undefined) return name;
  if (!((typeof key === 'string' && key !== '') || (typeof key === 'number' && Number.isFinite(key)) || typeof key === 'bigint'))
    throw new TypeError(`Expected a text or a finite number as key, such as the id of an item, but got ${shown(key)}`);
  if (name.includes('[')) throw new TypeError(`Expected no '[' in a name that has a key, but got ${shown(name)}`);
  const whole = `${name}[${key}]`;
  if (isName(whole)) return whole;
  throw new RangeError(`Expected name and key to have at most ${NAME_LENGTH_MAX - 2} whole characters together. Use a hash as key`);
}

/** The opposite of {@link entryName}. */
export function splitName(whole: string): { readonly base: string; readonly key?: string } {
  const at = whole.endsWith(']') ? whole.indexOf('[') : -1;
  return at < 0 ? { base: whole } : { base: whole.slice(0, at), key: whole.slice(at + 1, -1) };
}

/** The identity of a step that records something about the entry at this position, such as `pay (undo)`. */
export function followUpOf(name: string, what: string, position: number): Identity {
  const suffix = ` (${what})`;
  const start = name.slice(0, NAME_LENGTH_MAX - suffix.length).replace(/\p{Surrogate}/u, '');
  return { kind: 'step', name: start + suffix, occurrence: position + 1 };
}

/** The name of the entry of a `ctx.receive` for these message names. A hash replaces a list that is too long. */
export function receiveName(names: readonly string[]): string {
  const whole = `receive:${names.join(',')}`;
  return whole.length <= NAME_LENGTH_MAX ? whole : `receive:#${createHash('sha256').update(whole).digest('hex')}`;
}

/** Compares texts by code point, as all SDKs do. JavaScript's own order compares UTF-16 units. */
export const byCodePoint = (one: string, other: string): number => Buffer.compare(Buffer.from(one), Buffer.from(other));
