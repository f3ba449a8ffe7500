/** The pauses between the tries of a step. They are sleeps, but in format 2027 their run is retrying, and a manual retry ends them. */
import type { Value } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import type { Entry } from '../state/journals.ts';
import { settleByTimer } from './time-outs.ts';

/** As many characters as the message of a failed job has. */
const MESSAGE_LENGTH_MAX = 10_000;

/** `failure` is the try that the sleep follows. */
type Pause = { readonly key: number; readonly sleep: Entry; readonly failure: Entry };

/** What a job that is parked says of its earliest pause. */
export function stepBackoffOf(p: Processing, jobKey: number): Partial<Value<'JOB'>> {
  const [first] = pausesOf(p, jobKey).sort((one, other) => one.sleep.dueDate - other.sleep.dueDate);
  if (first === undefined) return { stepDueAt: -1 };
  return { stepDueAt: first.sleep.dueDate, errorMessage: p.redacted(first.failure.failureMessage).slice(0, MESSAGE_LENGTH_MAX) };
}

export function endStepBackoffs(p: Processing, jobKey: number, elementInstanceKey: number): void {
  const { timers } = p.state;
  const pauses = new Set(pausesOf(p, jobKey).map(({ key }) => key));
  for (const key of timers.ofElement(elementInstanceKey).filter((one) => pauses.has(timers.table.known(one).value.entryKey)))
    settleByTimer(p, key);
}

/** A handler may give a sleep the name of a step. But only a pause is opened after a failure that the handler has not been given. */
function pausesOf({ state: { journals } }: Processing, jobKey: number): Pause[] {
  const journal = journals.of(jobKey);
  if (journal.edition === 0) return [];
  return journal.open().flatMap(([key, sleep]) => {
    if (sleep.kind !== 'SLEEP') return [];
    const keyOfTry = (occurrence: number): number | undefined => journal.keyOf({ kind: 'STEP', name: sleep.name, occurrence });
    let tries = 0;
    while (keyOfTry(tries + 1) !== undefined) tries++;
    const lastKey = keyOfTry(tries);
    if (lastKey === undefined) return [];
    const failure = journals.entries.known(lastKey).value;
    return failure.isFailed && lastKey < key && sleep.openedAfter < failure.order ? { key, sleep, failure } : [];
  });
}
