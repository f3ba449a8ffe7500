/** Interceptors: functions that see every command go out and its answer come back. */

/** A command on its way to the gateway. An interceptor may pass on a changed copy. */
export interface Call<Q = unknown> {
  /** Name of the gRPC service, such as 'gateway_protocol.Gateway'. */
  readonly service: string;
  /** Name of the RPC, such as 'CompleteJob'. */
  readonly method: string;
  /** The message as the contract defines it. */
  readonly request: Q;
  /** Metadata. The authorization is added after the last interceptor. */
  readonly headers: Readonly<Record<string, string>>;
  /** How long one attempt may take, ms. */
  readonly deadlineMs: number;
  /** Ends the call when it is aborted. */
  readonly signal: AbortSignal | undefined;
}

/**
 * Wraps commands. It is called once for each command; retries happen inside `next`. It may change
 * the call, answer without calling `next`, wait, or throw another error. Streams and polls do not
 * pass interceptors.
 *
 * @example
 * const timing: Interceptor = async (call, next) => {
 *   const startMs = performance.now();
 *   try {
 *     return await next(call);
 *   } finally {
 *     console.log(call.method, performance.now() - startMs);
 *   }
 * };
 * const client = createClient({ interceptors: [timing] });
 */
export type Interceptor = <Q, A>(call: Call<Q>, next: (call: Call<Q>) => Promise<A>) => Promise<A>;

/**
 * Combines interceptors into one; the first becomes the outermost. Returns undefined for an empty
 * list.
 */
export function composeInterceptors(interceptors: readonly Interceptor[]): Interceptor | undefined {
  return interceptors.reduceRight<Interceptor | undefined>((inner, outer) => (inner === undefined ? outer : nest(outer, inner)), undefined);
}

function nest(outer: Interceptor, inner: Interceptor): Interceptor {
  return (call, next) => outer(call, (passed) => inner(passed, next));
}
