/** Ends a run whose handler must not go on. The handler does not get the error: it would take it for a failure of its step. */
import { messageOf, NonRetryable } from '../job/errors.ts';
import { asDeparture, type Outcome, outcome } from '../job/outcome.ts';

/** The handler does not fit the journal of its run. */
export class Departure extends Error {}

export function refusalOf(label: string, error: unknown): Outcome {
  const message = `The worker refused ${label}. ${messageOf(error)}`;
  const failure = outcome.fail(message, { retries: 0, cause: new NonRetryable(message, { cause: error }) });
  return error instanceof Departure ? asDeparture(failure) : failure;
}
