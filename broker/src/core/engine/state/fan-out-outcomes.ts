/**
 * Reads the outcomes of a fan-out from the rows of its children. A fan-out is one entry in the journal of a job's handler that calls a
 * child job for each of many inputs.
 */
import { joinValues } from '../../protocol/entry-values.ts';
import { NO_KEY } from '../../protocol/key.ts';
import { journalEntry } from '../../protocol/values/journal.ts';
import type { Entry, Journals } from './journals.ts';

/** Limits for the outcomes that are kept for a retry, because the retry of an ended run must bring them along in one command. */
const RETRIED = { bytesMax: 1024 * 1024, childrenMax: 10_000 };

/** The outcome of a child that has no row, because its fan-out was stopped before the child had ended. */
const UNFINISHED = journalEntry.codec.complete({
  kind: 'CALL',
  form: 'CHILD',
  isFailed: true,
  failureType: 'Canceled',
  failureMessage: 'The fan-out was stopped before this child had ended.',
});

/** The outcomes of a fan-out that has settled, in the order of the inputs. */
export function* outcomesOf(journals: Journals, { jobKey, fanOutNumber, fanOut }: Entry, offset: number): Iterable<Entry> {
  const children = journals.of(jobKey).fanOuts.get(fanOutNumber)?.children;
  const keys = Array.from({ length: Math.max(0, fanOut.total - offset) }, (_, index) => children?.get(offset + index) ?? NO_KEY);
  for (const [index, key] of keys.entries()) {
    journals.paged.requireFrom(keys, index);
    yield key < 0 ? UNFINISHED : journals.entries.known(key).value;
  }
}

/** Serializes the outcomes for a retry: the digest of the inputs, then failure and value of each child. Undefined: they are too large. */
export function packOutcomes(journals: Journals, fanOut: Entry): string | undefined {
  const { outcomeBytes, children } = journals.of(fanOut.jobKey).fanOuts.sums;
  if (outcomeBytes > RETRIED.bytesMax || children > RETRIED.childrenMax) return undefined;
  const outcomes = [...outcomesOf(journals, fanOut, 0)].flatMap(({ isFailed, failureType, failureMessage, failureCode, value }) => [
    JSON.stringify(isFailed ? { isFailed, failureType, failureMessage, failureCode } : {}),
    value || 'null',
  ]);
  return joinValues([String(fanOut.fanOut.digest), ...outcomes]);
}
