/** Builds the metadata of a call: the headers of client and call, and the authorization. */
import { Metadata } from '@grpc/grpc-js';
import type { Authenticator } from '../auth/authenticator.ts';
import { MillraceError, messageOf } from '../errors/errors.ts';
import type { Headers } from '../options.ts';
import { withDeadline } from './cancellation.ts';

/** Metadata that is ready to be sent. */
export interface PreparedMetadata {
  readonly metadata: Metadata;
  /** The value of its authorization header, needed when the gateway refuses it. */
  readonly authorization: string | undefined;
}

/** The metadata of one client. */
export class CallMetadata {
  readonly #headers: Headers | undefined;
  readonly #authenticator: Authenticator;
  readonly #deadlineMs: number;

  /** `deadlineMs`: how long `headers` may take when it is a function. */
  constructor(headers: Headers | undefined, authenticator: Authenticator, deadlineMs: number) {
    this.#headers = headers;
    this.#authenticator = authenticator;
    this.#deadlineMs = deadlineMs;
  }

  /**
   * The headers of the client, overridden by those of the call. Rejects with MillraceError when
   * their function throws.
   */
  async headersOf(method: string, own: Readonly<Record<string, string>> | undefined): Promise<Readonly<Record<string, string>>> {
    const headers = this.#headers;
    if (typeof headers !== 'function') return { ...headers, ...own };
    try {
      return { ...(await withDeadline(headers(), Date.now() + this.#deadlineMs, undefined, 'headers')), ...own };
    } catch (error) {
      throw MillraceError.from(error, { method, notWritten: true });
    }
  }

  /**
   * Adds the authorization to the headers. The result is a promise only while a token is being
   * fetched. Throws MillraceError INVALID_ARGUMENT for headers that cannot be sent.
   */
  prepare(method: string, headers: Readonly<Record<string, string>>): PreparedMetadata | Promise<PreparedMetadata> {
    const metadata = new Metadata();
    try {
      for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
    } catch (error) {
      const reason = `Expected usable metadata, but ${messageOf(error)}`;
      throw new MillraceError('INVALID_ARGUMENT', reason, { details: { method, reason, notWritten: true }, cause: error });
    }
    const authorization = this.#authenticator.authorization();
    if (authorization instanceof Promise) return authorization.then((value) => withAuthorization(metadata, value));
    return withAuthorization(metadata, authorization);
  }
}

function withAuthorization(metadata: Metadata, authorization: string | undefined): PreparedMetadata {
  if (authorization !== undefined) metadata.set('authorization', authorization);
  return { metadata, authorization };
}
