/** Ends an execution whose handler must not go on. The handler does not get the error: it would take it for a failure of its step. */
import type { AttemptScope } from '../execution/attempt.ts';
import { messageOf, NonRetryable } from '../job/errors.ts';
import { concealed } from '../job/job-codec.ts';
import { asDeparture, type FailOutcome, type Outcome, outcome, parkedOutcome } from '../job/outcome.ts';
import { type Journal, unstoredStepText } from './journal.ts';

/** An incident, which undoes nothing. */
export function refusalOf(label: string, error: unknown): FailOutcome {
  const message = `The worker refused ${label}. ${messageOf(error)}`;
  return asDeparture(outcome.fail(message, { retries: 0, cause: new NonRetryable(message, { cause: error }) }));
}

/** Leaves a run to a worker that fits its journal. Without an entry, the failure becomes an incident. */
export async function handBack({ codec }: AttemptScope, journal: Journal, failure: FailOutcome): Promise<Outcome> {
  const problem = codec ? concealed(failure.message, codec) : failure.message;
  if (!(journal.hasEntries && (await journal.handBack(problem)))) return asDeparture(failure);
  return journal.isParked ? parkedOutcome() : outcome.giveBack();
}

/** It survives interceptors that copy an outcome, unlike the cause, which a codec replaces. */
const finalMark = Symbol.for('millrace.finalFailure');

/** Marks an uncaught `NonRetryable`, or final failure of a step or call. */
export const asFinal = (end: Outcome): Outcome => Object.assign(end, { [finalMark]: true });

/** How a delivery ends. `refusal` is that of a checkpoint, which takes the place of what the handler has decided. */
export function finalOutcome(own: Outcome, refusal: Outcome | undefined, journal: Journal | undefined): Outcome {
  // Only the timeout ends an attempt during that write.
  if (own.kind === 'fail' && journal?.isStoringResult) return asDeparture({ ...own, retries: 0, message: unstoredStepText(own.message) });
  return own.kind === 'later' || own.kind === 'giveBack' ? own : guardingUndo(refusal ?? own, journal);
}

/** No other failure may start an undo. In an old journal, steps fail by the attempts of their job. */
function guardingUndo(end: Outcome, journal: Journal | undefined): Outcome {
  if (end.kind !== 'fail' || !journal || journal.isOld || finalMark in end || NonRetryable.is(end.cause)) return end;
  return journal.settled.some(({ hasUndo }) => hasUndo) ? asDeparture({ ...end }) : end;
}
