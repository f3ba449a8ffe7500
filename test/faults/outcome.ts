/** What a client knows after a call. */
import { MillraceError } from '@millrace/client';
import type { Outcome } from './durability/promises.ts';

/** Codes after which a command may have taken effect. */
const UNKNOWN: ReadonlySet<string> = new Set(['UNAVAILABLE', 'CANCELLED', 'DEADLINE_EXCEEDED', 'UNKNOWN', 'INTERNAL', 'CLOSED']);

/** Resolves with the outcome of a call. Errors that are none of the client end the test. */
export async function outcomeOf(call: () => Promise<void>): Promise<Outcome> {
  try {
    await call();
    return 'acknowledged';
  } catch (error) {
    if (!MillraceError.is(error)) throw error;
    const { notWritten, maybeWritten } = error.details;
    return maybeWritten === true || (UNKNOWN.has(error.code) && notWritten !== true) ? 'unknown' : 'refused';
  }
}
