/**
 * Turns an entry of a job's journal, the broker's record of the handler's durable steps, waits and calls, into the value that the handler
 * gets. A "fan-out" is a `ctx.callAll`: one entry for many child jobs.
 */
import type { JobCodec, JournalEntry } from '@millrace/client';
import { parseJson } from '@millrace/client/internal';
import { resultOfCall } from '../job/run-result.ts';
import { withoutEnvelopes } from '../job/unopened.ts';
import type { Opening } from './entries.ts';
import { errorOf } from './step-failed.ts';
import type { ChildOutcome } from './steps.ts';

/** Parses the value of an entry. Throws if this worker cannot read it, as when the value is encrypted and the worker has no codec. */
export function storedValue({ name, value }: Pick<JournalEntry, 'name' | 'value'>, codec: JobCodec | undefined): unknown {
  if (value === '') return undefined;
  return codec ? codec.unpack(parseJson(value)) : withoutEnvelopes(parseJson(value), value, name);
}

/** Like {@link storedValue}. `children` are the outcomes of a fan-out; `name` is the one that the handler gave. */
export function resultOf(
  name: string,
  entry: JournalEntry,
  children: readonly JournalEntry[] | undefined,
  codec: JobCodec | undefined,
): unknown {
  const outcomeOf = (child: JournalEntry): ChildOutcome<object> => {
    const value = storedValue(child, codec) as object | undefined;
    return child.failure
      ? { status: 'rejected', reason: errorOf(name, child.failure, value, {}) }
      : { status: 'fulfilled', value: resultOfCall(value) as object };
  };
  if (children !== undefined) return children.map(outcomeOf);
  const value = storedValue(entry, codec);
  return entry.kind === 'call' && !entry.failure ? resultOfCall(value) : value;
}

/**
 * Whether a call in the handler fits its entry: a fan-out must have the inputs with which its jobs have run. A digest of 0 means that there
 * is no checksum, and matches any other.
 */
export function hasSameInputs(opening: Opening, { fanOut, failure }: JournalEntry): boolean {
  if (opening.kind !== 'call') return true;
  const { all } = opening;
  return all && fanOut
    ? all.total === fanOut.total && (all.digest === fanOut.digest || all.digest === 0 || fanOut.digest === 0)
    : !fanOut && (!all || failure !== undefined);
}
