/** The error class of the client, and what makes one out of other errors. */
import { type Metadata, status } from '@grpc/grpc-js';
import { explainHttpStatus, explainMessageSize, explainMissingMethod, isNotSent, reasonOfText } from './error-texts.ts';
import { decodeReason, STATUS_DETAILS } from './status-details.ts';

/**
 * The reason why a call failed: the names of gRPC statuses, and two codes of the client. CLOSED:
 * the client was closed. MALFORMED_ANSWER: the answer cannot be read, for example because its
 * variables are not JSON.
 */
export type ErrorCode = Exclude<keyof typeof status, 'OK'> | 'CLOSED' | 'MALFORMED_ANSWER';

/** What is known about a failure. */
export interface ErrorDetails {
  /** Name of the RPC, such as 'CompleteJob'. */
  readonly method?: string | undefined;
  /** Gateway of the call, host:port. */
  readonly address?: string | undefined;
  /** The text of the gateway or of the library, unchanged. */
  readonly reason?: string | undefined;
  /**
   * Which of several causes of the code it is, such as 'RATE_LIMITED' or 'DEFINITION_NOT_FOUND'. Later versions may add more.
   * Undefined if the code says all, and for most refusals of Zeebe.
   */
  readonly typedReason?: string | undefined;
  /** Size of the request, bytes. */
  readonly requestBytes?: number | undefined;
  /** Number of attempts, when there was more than one. */
  readonly attempts?: number | undefined;
  /**
   * true: the gateway certainly did nothing. Without it, a command that ended with UNAVAILABLE or
   * DEADLINE_EXCEEDED may have been written.
   */
  readonly notWritten?: boolean | undefined;
  /**
   * true: the outcome of an earlier attempt is unknown. A NOT_FOUND or ALREADY_EXISTS may then mean
   * that it succeeded.
   */
  readonly maybeWritten?: boolean | undefined;
  /**
   * Why there was no connection to the gateway. `failed`: it was refused or ended. `timedOut`: nothing answered within
   * `connectTimeout`, as when a broker stands still or a firewall drops the packets. Undefined for all other errors.
   */
  readonly connect?: 'failed' | 'timedOut' | undefined;
  /** After a rate limit of the caller or its tenant was exceeded: how long to wait before trying again, ms. */
  readonly retryAfterMs?: number | undefined;
  /** Of `result`: the incident that stops the instance. It may be in a called one. */
  readonly incident?:
    | Readonly<Record<'incidentKey' | 'processInstanceKey' | 'elementId' | 'errorType' | 'errorMessage', string>>
    | undefined;
  /** Of `result`: the last error of a run that has ended as failed. */
  readonly failure?: string | undefined;
}

/** Codes by the number of their gRPC status. */
const CODE_BY_STATUS = new Map<number, ErrorCode>();
for (const [name, number] of Object.entries(status)) {
  if (typeof number === 'number' && number !== 0) CODE_BY_STATUS.set(number, name as ErrorCode);
}
const RETRYABLE_CODES: ReadonlySet<string> = new Set(['RESOURCE_EXHAUSTED', 'UNAVAILABLE', 'DEADLINE_EXCEEDED']);

/** Marks the prototype of MillraceError in every copy of the package. */
const MARK = Symbol.for('millrace.MillraceError');

/** The name of a gRPC status number; UNKNOWN when there is none. */
export function codeOf(number: number): ErrorCode {
  return CODE_BY_STATUS.get(number) ?? 'UNKNOWN';
}

/**
 * The error that every method of this package throws or rejects with. Branch on `code`, not on the
 * message. `MillraceError.is` and `instanceof` also know errors of another copy of the package.
 *
 * @example
 * try {
 *   await client.cancelInstance({ processInstanceKey });
 * } catch (error) {
 *   if (!MillraceError.is(error) || error.code !== 'NOT_FOUND') throw error;
 *   // The instance has ended already.
 * }
 */
export class MillraceError extends Error {
  override readonly name = 'MillraceError';
  /** The reason; it stays the same in later versions. */
  readonly code: ErrorCode;
  /** Whether the same call can succeed later and can do no harm. */
  readonly retryable: boolean;
  /** What else is known. */
  readonly details: ErrorDetails;

  constructor(code: ErrorCode, message: string, settings: { retryable?: boolean; details?: ErrorDetails; cause?: unknown } = {}) {
    super(message, 'cause' in settings ? { cause: settings.cause } : undefined);
    this.code = code;
    this.retryable = settings.retryable ?? false;
    const { details = {} } = settings;
    const ofText = code === 'RESOURCE_EXHAUSTED' && details.typedReason === undefined ? reasonOfText(message) : undefined;
    this.details = ofText === undefined ? details : { ...details, ...ofText };
  }

  // Makes `instanceof` work across copies of this package: Next.js bundles one for each part of an application, and all share one client.
  // Subclasses keep the ordinary test.
  static {
    Object.defineProperty(MillraceError.prototype, MARK, { value: true });
    Object.defineProperty(MillraceError, Symbol.hasInstance, {
      value(this: unknown, value: unknown): boolean {
        if (this !== MillraceError) return Function.prototype[Symbol.hasInstance].call(this, value);
        return typeof value === 'object' && value !== null && MARK in value && !Object.hasOwn(value, MARK);
      },
    });
  }

  /** Whether a value is an error of this class, from any copy of the package. */
  static is(value: unknown): value is MillraceError {
    if (typeof value !== 'object' || value === null) return false;
    const shape = value as Partial<MillraceError>;
    return (
      shape.name === 'MillraceError' &&
      typeof shape.code === 'string' &&
      typeof shape.retryable === 'boolean' &&
      typeof shape.details === 'object'
    );
  }

  /**
   * Makes a MillraceError of anything that was thrown. A MillraceError stays; a gRPC status keeps
   * its code; an abort becomes CANCELLED; everything else becomes UNKNOWN with the value as
   * `cause`. `details` are added to those that the error has.
   */
  static from(thrown: unknown, details: ErrorDetails = {}): MillraceError {
    if (MillraceError.is(thrown)) return withDetails(thrown, details);
    if (isStatus(thrown)) return fromStatus(thrown, details);
    const reason = messageOf(thrown);
    const code = isError(thrown) && thrown.name === 'AbortError' ? 'CANCELLED' : 'UNKNOWN';
    return new MillraceError(code, messageFor(code, reason, details), { details: { ...details, reason }, cause: thrown });
  }
}

/**
 * Whether a value is an error. `instanceof Error` is false for errors of another realm: Jest, for
 * example, runs programs in a realm of their own, and the errors of Node come from outside.
 */
export function isError(value: unknown): value is Error {
  if (typeof value !== 'object' || value === null) return false;
  return (
    value instanceof Error || ('name' in value && typeof value.name === 'string' && 'message' in value && typeof value.message === 'string')
  );
}

/** The message of a thrown value. */
export function messageOf(thrown: unknown): string {
  return isError(thrown) ? thrown.message : String(thrown);
}

/** An INVALID_ARGUMENT for something that was not sent. */
export function invalidArgument(reason: string, cause?: unknown): MillraceError {
  return new MillraceError('INVALID_ARGUMENT', reason, {
    details: { reason, notWritten: true },
    ...(cause === undefined ? {} : { cause }),
  });
}

/**
 * The error with this value of `retryable` and further details; the same object when nothing
 * changes.
 */
export function withRetryable(error: MillraceError, retryable: boolean, details: ErrorDetails): MillraceError {
  if (retryable === error.retryable && Object.keys(details).length === 0) return error;
  return copyOf(error, retryable, { ...error.details, ...details });
}

/** The error with one more sentence in its message. */
export function withHint(error: MillraceError, hint: string): MillraceError {
  return copyOf(error, error.retryable, error.details, `${error.message.replace(/\.$/, '')}. ${hint}`);
}

/** Whether a message was too large. Sending it again does not help. */
export function isTooLarge(error: MillraceError): boolean {
  return error.code === 'RESOURCE_EXHAUSTED' && error.details.typedReason === 'MESSAGE_TOO_LARGE';
}

function withDetails(error: MillraceError, details: ErrorDetails): MillraceError {
  return Object.keys(details).length === 0 ? error : copyOf(error, error.retryable, { ...details, ...error.details });
}

function copyOf(error: MillraceError, retryable: boolean, details: ErrorDetails, message = error.message): MillraceError {
  const copy = new MillraceError(error.code, message, { retryable, details, cause: error.cause });
  if (error.stack !== undefined) copy.stack = error.stack;
  return copy;
}

interface Status {
  readonly code: number;
  readonly details: string;
  readonly metadata?: Partial<Pick<Metadata, 'get'>>;
}

function isStatus(value: unknown): value is Status {
  return isError(value) && 'code' in value && typeof value.code === 'number' && 'details' in value && typeof value.details === 'string';
}

function fromStatus(thrown: Status, details: ErrorDetails): MillraceError {
  const http = explainHttpStatus(thrown.details, details.requestBytes);
  const code = http?.code ?? codeOf(thrown.code);
  const reason = http?.reason ?? explainMissingMethod(explainMessageSize(thrown.details));
  const typed = decodeReason(thrown.metadata?.get?.(STATUS_DETAILS)[0]);
  const known = { ...details, reason, ...typed, ...(isNotSent(thrown.details) && { notWritten: true }) };
  const error = new MillraceError(code, messageFor(code, reason, details), {
    retryable: RETRYABLE_CODES.has(code),
    details: known,
    cause: thrown,
  });
  return isTooLarge(error) ? withRetryable(error, false, {}) : error;
}

function messageFor(code: ErrorCode, reason: string, details: ErrorDetails): string {
  const method = details.method === undefined ? '' : `${details.method} `;
  return `${method}${code}: ${reason}`;
}

/** The error of a call that `close` has ended or prevented. */
export function closedError(method: string): MillraceError {
  const reason = 'Expected an open client, but it was closed';
  return new MillraceError('CLOSED', reason, { details: { method, reason } });
}
