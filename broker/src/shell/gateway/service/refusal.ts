/** Converts rejections and other answers of a partition to status codes. No other file does this. */

import type { Problem } from '../../../core/protocol/problem.ts';
import type { AnyRecord, RejectionType } from '../../../core/protocol/record.ts';
import { type Status, status } from '../../../core/protocol/status.ts';
import type { Answer } from '../../partition/replica/partition.ts';

/** Longest text of a refusal, in UTF-16 units. */
const DETAILS_MAX = 4096;

/** Half of a surrogate pair cannot be sent. Cutting a text can leave one. */
const LONE_SURROGATE = /\p{Surrogate}/gu;

/** Why a call is refused: the status that it ends with. */
export interface Refusal extends Problem {
  readonly code: Status;
  /** The caller is too fast, and may try again after so many milliseconds. */
  readonly retryAfterMs?: number | undefined;
  /** The command has certainly changed nothing and never will, so it may go to another cluster. */
  readonly isUnwritten?: boolean;
}

/** Creates a {@link Refusal}. A text that is too long is cut. */
export function refuse(code: Status, problem: string): Refusal {
  return { code, problem: problem.length <= DETAILS_MAX ? problem : `${problem.slice(0, DETAILS_MAX).replace(LONE_SURROGATE, '')}...` };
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

/** Start of the text with which the engine rejects a command that it does not support. */
const UNSUPPORTED = 'Expected a command that this version supports';

/**
 * Returns the refusal for a rejection. Its text is the same as that of Zeebe, because some clients
 * parse it.
 */
export function rejected(intent: string, type: RejectionType, reason: string): Refusal {
  return refuse(codes[type], `Command '${intent}' rejected with code '${type}': ${reason}`);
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
      if (record.rejectionReason.startsWith(UNSUPPORTED)) return refuse(status.UNIMPLEMENTED, record.rejectionReason);
      return rejected(record.intent, record.rejectionType, record.rejectionReason);
    }
    case 'exhausted':
      return refuse(status.RESOURCE_EXHAUSTED, answer.reason);
    case 'tooLarge':
      return refuse(status.INVALID_ARGUMENT, answer.reason);
    case 'unavailable':
      return refuse(status.UNAVAILABLE, answer.reason);
  }
}
