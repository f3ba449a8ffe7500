/** The retry table: what each gRPC status means for a job command. */
import { MillraceError } from '@millrace/client';
import type { Status } from './gateway.ts';

/**
 * What a status says about a job command. `retry-unwritten`: the broker has not written it, so it
 * is sent again. `retry-unknown`: the broker has perhaps written it. Sending it again is safe,
 * because the broker refuses the second one with NOT_FOUND. `gone`: there is no such job any more.
 * `refused`: the broker will never accept this command.
 */
export type ErrorClass = 'retry-unwritten' | 'retry-unknown' | 'gone' | 'refused';

const errorClasses: Readonly<Record<Status, ErrorClass>> = {
  RESOURCE_EXHAUSTED: 'retry-unwritten',
  UNAUTHENTICATED: 'retry-unwritten',
  PERMISSION_DENIED: 'refused',
  UNAVAILABLE: 'retry-unknown',
  DEADLINE_EXCEEDED: 'retry-unknown',
  CANCELLED: 'retry-unknown',
  ABORTED: 'retry-unknown',
  INTERNAL: 'retry-unknown',
  UNKNOWN: 'retry-unknown',
  DATA_LOSS: 'retry-unknown',
  NOT_FOUND: 'gone',
  ALREADY_EXISTS: 'refused',
  FAILED_PRECONDITION: 'refused',
  INVALID_ARGUMENT: 'refused',
  OUT_OF_RANGE: 'refused',
  UNIMPLEMENTED: 'refused',
};

/**
 * The class of a status. A message that is too large is refused, although gRPC reports
 * RESOURCE_EXHAUSTED.
 */
export function classifyError(status: Status, message: string, cause?: unknown): ErrorClass {
  if (status !== 'RESOURCE_EXHAUSTED') return errorClasses[status];
  // A custom gateway gives only a message. The constructor of `MillraceError` derives the reason from it.
  const { details } = new MillraceError(status, message, MillraceError.is(cause) ? { details: cause.details } : {});
  return details.typedReason === 'MESSAGE_TOO_LARGE' ? 'refused' : errorClasses[status];
}
