/** The format of what this SDK stores, and the option that once selected it. */
import { invalidArgument } from './errors/errors.ts';

/** Names the format of runs, journals and outbox rows, in their field `edition`. Older data has the format 0. */
export const FORMAT = 2027;

/** The key of an option of `enqueue`. With 0, the job has that format, its rules for `after` and `debounce`, and by default an incident. */
export const FORMAT_OF_JOB: unique symbol = Symbol.for('millrace.formatOfJob');

/** The option `edition` has no effect. Throws MillraceError INVALID_ARGUMENT for another value than 2027. */
export function checkEdition(option: unknown): void {
  if (option !== undefined && option !== FORMAT)
    throw invalidArgument(`Expected edition to be ${FORMAT}, but got ${JSON.stringify(option)}. Remove the option, which has no effect`);
}

/** The format that a call with an undo names in its place, so that a broker which would ignore the undo refuses the call. */
export const FORMAT_OF_CALL_WITH_UNDO = 2028;
