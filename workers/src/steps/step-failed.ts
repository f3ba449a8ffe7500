/**
 * The failures of durable steps and calls: how they are stored in the job's journal, the broker's record from which a replay of the handler
 * gets earlier outcomes, and which errors the handler gets for them.
 */
import type { JournalEntry, JournalFailure } from '@millrace/client';
import { BpmnError, isError, messageOf, NonRetryable, shortened } from '../job/errors.ts';

/**
 * A step or a call has failed. The handler must get the same error the first time and in each replay, so the error has no `cause`: decide
 * by `type` and `code`.
 */
export class StepFailed extends Error {
  override readonly name = 'StepFailed';
  /** Name of the step or the call. */
  readonly step: string;
  /** Name of the original error's class; `Canceled` for a call whose instance was canceled. */
  readonly type: string;
  /** The `code` of the original error, as text. */
  readonly code: string | undefined;

  constructor(step: string, { type, message, code }: JournalFailure, options?: ErrorOptions) {
    super(message, options);
    this.step = step;
    this.type = type;
    this.code = code === '' ? undefined : code;
  }

  /** Whether it is an error of this kind, from whatever copy of the package. */
  static is(thrown: unknown): thrown is StepFailed {
    return isError(thrown) && thrown.name === 'StepFailed' && 'step' in thrown && 'type' in thrown;
  }
}

/** Longest type and code of a failure, in UTF-16 units. */
const LABEL_LENGTH_MAX = 256;

/** The text as it comes back from the broker, whose strings are UTF-8. */
const wellFormed = (text: string): string => text.replace(/\p{Surrogate}/gu, '\uFFFD');

export function journalFailureOf(thrown: unknown): JournalFailure {
  const { code } = Object(thrown) as { readonly code?: unknown };
  return {
    type: wellFormed(typeOf(thrown).slice(0, LABEL_LENGTH_MAX)),
    message: wellFormed(shortened(messageOf(thrown))),
    code: typeof code === 'string' || typeof code === 'number' ? wellFormed(`${code}`.slice(0, LABEL_LENGTH_MAX)) : '',
  };
}

function typeOf(thrown: unknown): string {
  if (BpmnError.is(thrown)) return 'BpmnError';
  if (NonRetryable.is(thrown)) return 'NonRetryable';
  if (!isError(thrown) || typeof thrown.name !== 'string') return 'Error';
  // Many subclasses of Error do not set a name.
  const className = thrown.name === 'Error' && thrown.constructor !== Object ? thrown.constructor?.name : undefined;
  return className || thrown.name;
}

/** Whether no further try of the step can help. */
export function endsTries({ type }: JournalFailure): boolean {
  return type === 'BpmnError' || type === 'NonRetryable';
}

/** What the handler gets for an entry that has failed. */
export function errorOf(
  name: string,
  failure: JournalFailure,
  variables: object | undefined,
  options: ErrorOptions,
): StepFailed | BpmnError {
  if (failure.type !== 'BpmnError') return new StepFailed(name, failure, options);
  return new BpmnError(failure.code, failure.message, variables === undefined ? options : { ...options, variables });
}

/**
 * The value that is stored with a failed try. It says whether a retry follows, so a later change of `attempts` does not change a replay.
 */
export const retryMark = (isRetried: boolean): string => `{"retried":${isRetried}}`;

/** Whether a retry follows this failed try. Undefined if the entry does not say, as in journals of early SDK releases. */
export function retryMarkOf({ value }: Pick<JournalEntry, 'value'>): boolean | undefined {
  return [true, false].find((isRetried) => value === retryMark(isRetried));
}
