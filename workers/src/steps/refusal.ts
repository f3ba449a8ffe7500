/**
 * The outcomes with which the worker itself ends a call of a handler with durable steps: after a mistake of the handler, or when its code
 * does not match the job's journal, the broker's record of its earlier steps. The handler does not get these errors, because it could catch
 * them as failures of its steps.
 *
 * A run that fails for good is "undone": the compensations of its steps run. An incident only pauses it, so doubtful cases raise one.
 */
import type { AttemptScope } from '../execution/attempt.ts';
import { messageOf, NonRetryable } from '../job/errors.ts';
import { concealed } from '../job/job-codec.ts';
import { asIncident, type FailOutcome, type Outcome, outcome, parkedOutcome } from '../job/outcome.ts';
import { type Journal, unstoredStepText } from './journal.ts';

/** A failure that always raises an incident, so that a bad release neither ends nor undoes a run. */
export function refusalOf(label: string, error: unknown): FailOutcome {
  const message = `The worker refused ${label}. ${messageOf(error)}`;
  return asIncident(outcome.fail(message, { retries: 0, cause: new NonRetryable(message, { cause: error }) }));
}

/**
 * Hands the run back to the broker, for a worker whose code matches its journal. If the journal has no entry, any code matches it, so the
 * failure becomes an incident.
 */
export async function handBack({ codec }: AttemptScope, journal: Journal, failure: FailOutcome): Promise<Outcome> {
  const problem = codec ? concealed(failure.message, codec) : failure.message;
  if (!(journal.hasEntries && (await journal.handBack(problem)))) return asIncident(failure);
  return journal.isParked ? parkedOutcome() : outcome.giveBack();
}

/** A symbol property survives interceptors that copy an outcome. The `cause` would not do, since a codec replaces it. */
const finalMark = Symbol.for('millrace.finalFailure');

/** Marks a deliberate failure, which may undo the run: an uncaught `NonRetryable`, or the final failure of a step or call. */
export const asFinal = (end: Outcome): Outcome => Object.assign(end, { [finalMark]: true });

/** The outcome that is sent for a delivery. `own` is that of the handler. `refusal` is set if a checkpoint was refused, and replaces it. */
export function finalOutcome(own: Outcome, refusal: Outcome | undefined, journal: Journal | undefined): Outcome {
  // Only the task's timeout can end an attempt while a step's result is being stored. A retry would run that step again, so it is an
  // incident.
  if (own.kind === 'fail' && journal?.isStoringResult) return asIncident({ ...own, retries: 0, message: unstoredStepText(own.message) });
  return own.kind === 'later' || own.kind === 'giveBack' ? own : guardingUndo(refusal ?? own, journal);
}

/**
 * Turns a failure into an incident if it would undo the run without being marked by `asFinal`, since it may be a bug. A journal that an
 * earlier SDK release has begun is exempt: there, a failed step uses up the job's attempts like any other error.
 */
function guardingUndo(end: Outcome, journal: Journal | undefined): Outcome {
  if (end.kind !== 'fail' || !journal || journal.isOld || finalMark in end || NonRetryable.is(end.cause)) return end;
  return journal.hasWorkToUndo ? asIncident({ ...end }) : end;
}
