/** The interface of all ways to authenticate. */

/** Gives calls their `authorization` header. */
export interface Authenticator {
  /**
   * The value of the header; undefined for none. The result is a promise only while the value is
   * being fetched. Rejects with UNAUTHENTICATED or UNAVAILABLE.
   */
  authorization(): string | undefined | Promise<string | undefined>;
  /**
   * Tells that the gateway refused this value. Returns whether a new one may be had, so that
   * another attempt makes sense.
   */
  invalidate(authorization: string | undefined): boolean;
  /** Ends its own requests and starts no more. Whoever needs one is rejected with CLOSED. */
  close?(): void;
}
