/** Converts rejections and other answers of a partition to status codes. No other file does this. */

import { reasonOfRecord } from '../../../../core/protocol/legacy-texts.ts';
import type { Problem } from '../../../../core/protocol/problem.ts';
import type { Reason } from '../../../../core/protocol/reasons.ts';
import type { AnyRecord, RejectionType } from '../../../../core/protocol/record.ts';
import { withCommand } from '../../../../core/protocol/rejection-prefix.ts';
import { type Status, status } from '../../../../core/protocol/status.ts';
import type { Answer } from '../../../partition/replica/partition.ts';

/** Longest text of a refusal, in UTF-16 units. */
const DETAILS_MAX = 4096;

/** Half of a surrogate pair cannot be sent. Cutting a text can leave one. */
const LONE_SURROGATE = /\p{Surrogate}/gu;

/** Why a call is refused: the status that it ends with. */
export interface Refusal extends Problem {
  readonly code: Status;
  /** Branch on this or on the code, never on the text. Code that rewords a refusal must keep it. */
  readonly reason?: Reason | undefined;
  /** The command has certainly changed nothing and never will, so it may go to another cluster. */
  readonly isUnwritten?: boolean;
}

/** Creates a {@link Refusal}. A text that is too long is cut. */
export function refuse(code: Status, text: string, reason?: Reason): Refusal {
  const problem = text.length <= DETAILS_MAX ? text : `${text.slice(0, DETAILS_MAX).replace(LONE_SURROGATE, '')}...`;
  return reason === undefined ? { code, problem } : { code, problem, reason };
}

/** The time after which a caller that is too fast may try again, in milliseconds. */
export function retryAfterMsOf({ reason }: Refusal): number | undefined {
  return reason?.name === 'RATE_LIMITED' ? reason.retryAfterMs : undefined;
}

const codes: Readonly<Record<RejectionType, Status>> = {
  INVALID_ARGUMENT: status.INVALID_ARGUMENT,
  NOT_FOUND: status.NOT_FOUND,
  ALREADY_EXISTS: status.ALREADY_EXISTS,
  INVALID_STATE: status.FAILED_PRECONDITION,
  PROCESSING_ERROR: status.INTERNAL,
  EXCEEDED_BATCH_RECORD_SIZE: status.UNKNOWN,
  UNAUTHORIZED: status.PERMISSION_DENIED,
  FORBIDDEN: status.PERMISSION_DENIED,
  NULL_VAL: status.UNKNOWN,
};

/**
 * Returns the refusal for a rejection. Its text is the same as that of Zeebe, because some clients
 * parse it.
 */
export function rejected(intent: string, type: RejectionType, text: string, reason?: Reason): Refusal {
  return refuse(codes[type], withCommand(intent, type, text), reason);
}

/**
 * Returns the record that answers a command, or a refusal. RESOURCE_EXHAUSTED always means that
 * nothing was written, so the client can safely repeat the call.
 */
export function recordOrRefusal(answer: Answer): AnyRecord | Refusal {
  switch (answer.kind) {
    case 'record': {
      const { record } = answer;
      if (record.recordType !== 'COMMAND_REJECTION') return record;
      const reason = reasonOfRecord(record);
      if (reason?.name === 'UNSUPPORTED_COMMAND') return refuse(status.UNIMPLEMENTED, record.rejectionReason, reason);
      return rejected(record.intent, record.rejectionType, record.rejectionReason, reason);
    }
    case 'exhausted':
      return refuse(status.RESOURCE_EXHAUSTED, answer.reason, answer.isPastAllowance && { name: 'ALLOWANCE_USED_UP' });
    case 'tooLarge':
      return refuse(status.INVALID_ARGUMENT, answer.reason, { name: 'MESSAGE_TOO_LARGE' });
    case 'unavailable':
      return refuse(status.UNAVAILABLE, answer.reason);
  }
}

/** Whether the rules refuse the caller, so that no other target would answer either. */
export function isDenial({ code }: Refusal): boolean {
  return code === status.PERMISSION_DENIED || code === status.UNAUTHENTICATED;
}

export const BAD_TOKEN = refuse(status.INVALID_ARGUMENT, 'Expected the page token of an earlier response, but got another text');
