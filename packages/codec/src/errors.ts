/** The errors of the payload codec, which encrypts variables and offloads large ones to an object store. */
import { type ErrorCode, MillraceError } from '@millrace/client';

/** Why a value cannot be written or read. Only `unavailable` is temporary. */
export type CodecFailure =
  | 'malformed'
  | 'not-configured'
  | 'not-loaded'
  | 'no-subject'
  | 'key-missing'
  | 'key-deleted'
  | 'object-missing'
  | 'damaged'
  | 'too-large'
  | 'unavailable';

/** None is NOT_FOUND, which callers take for a job or an instance that is gone. */
const CODES: Partial<Record<CodecFailure, ErrorCode>> = {
  'no-subject': 'INVALID_ARGUMENT',
  'too-large': 'INVALID_ARGUMENT',
  damaged: 'DATA_LOSS',
  unavailable: 'UNAVAILABLE',
};

/** A value cannot be written or read. The message never has the value. */
export class CodecError extends MillraceError {
  readonly failure: CodecFailure;

  constructor(failure: CodecFailure, message: string, options: ErrorOptions = {}) {
    super(CODES[failure] ?? 'FAILED_PRECONDITION', message, {
      retryable: failure === 'unavailable',
      details: { reason: message },
      ...options,
    });
    this.failure = failure;
  }

  /** Whether it is an error of this kind, from whatever copy of the package. */
  static override is(thrown: unknown): thrown is CodecError {
    return MillraceError.is(thrown) && 'failure' in thrown;
  }
}

/** Calls a key store or an object store. Any error other than a `CodecError` counts as temporary, and becomes `unavailable`. */
export async function askStore<T>(store: 'key' | 'object', call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    if (CodecError.is(error)) throw error;
    const { message, name } = Object(error) as Partial<Error>;
    const reason = message || name || String(error);
    throw new CodecError('unavailable', `The ${store} store of the codec has failed: ${reason}`, { cause: error });
  }
}

/** Adds the variable to the message of a failure. */
export async function ofVariable<T>(name: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw CodecError.is(error) ? new CodecError(error.failure, `Variable '${name}': ${error.message}`, { cause: error }) : error;
  }
}
