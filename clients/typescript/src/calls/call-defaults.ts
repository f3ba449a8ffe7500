/** Settings for every call of a client. */
import type { CallOptions } from '../options.ts';
import type { Transport } from './transport.ts';

/**
 * The transport with defaults for the options of its calls. Headers of both are sent; those of the
 * call win.
 */
export function withCallDefaults(transport: Transport, defaults: CallOptions): Transport {
  const merged = (options: CallOptions | undefined): CallOptions => {
    const given = Object.fromEntries(Object.entries(options ?? {}).filter(([, value]) => value !== undefined));
    const headers = defaults.headers === undefined ? undefined : { headers: { ...defaults.headers, ...options?.headers } };
    return { ...defaults, ...given, ...headers };
  };
  return {
    tenantId: transport.tenantId,
    hasInterceptors: transport.hasInterceptors,
    deadline: defaults.deadline ?? transport.deadline,
    unary: (method, request, traits, options) => transport.unary(method, request, traits, merged(options)),
    serverStream(method, request, deadlineMs, options, pinned) {
      const all = merged(options);
      // Do not apply the default deadline to an endless stream, which it would cut off again and again.
      return transport.serverStream(
        method,
        request,
        deadlineMs,
        deadlineMs === undefined ? { ...all, deadline: options?.deadline } : all,
        pinned,
      );
    },
    bidiStream: (method, options) => transport.bidiStream(method, merged(options)),
  };
}
