/** The options of clients and calls, with their units and defaults. Types only. */

import type { AuthOptions } from './auth/auth.ts';
import type { Interceptor } from './calls/interceptor.ts';
import type { TlsOptions } from './connection/tls.ts';
import type { VariableCodec } from './values/codec.ts';
import type { Duration } from './values/duration.ts';

/**
 * How the client repeats a failed command. It repeats a command only when that can do no harm.
 *
 * @example
 * createClient({ retry: { attempts: 3, backoff: { to: '1s' } } });
 */
export interface RetryOptions {
  /**
   * Attempts at most, the first one included. 1 switches retries off. Default: 7, which takes about
   * 3 s. Refusals that name a time to wait do not count: only `budget` ends them.
   */
  readonly attempts?: number | undefined;
  /** Each wait is a random part of a bound that begins at `from` and doubles up to `to`. Default: from 100 ms to 5 s. */
  readonly backoff?: { readonly from?: Duration | undefined; readonly to?: Duration | undefined } | undefined;
  /** No attempt begins later than this after the first one. Default: 60 s. */
  readonly budget?: Duration | undefined;
  /**
   * The budget for a command that was never sent because no gateway was reached. Such attempts do not count for `attempts`. Default: the
   * deadline of the command.
   */
  readonly unsentBudget?: Duration | undefined;
}

/**
 * Metadata for every call, or a function that is called before each of them. Names are in lower
 * case, values are ASCII.
 */
export type Headers =
  Readonly<Record<string, string>> | (() => Readonly<Record<string, string>> | Promise<Readonly<Record<string, string>>>);

/**
 * Settings of a client. What is not given comes from the environment, then from the defaults.
 *
 * @example
 * const client = createClient({
 *   addresses: ['gateway-1:26500', 'gateway-2:26500'],
 *   auth: { kind: 'basic', username: 'demo', password: 'demo' },
 *   deadline: '5s',
 * });
 */
export interface ClientOptions {
  /**
   * A gateway: 'host:port', 'grpc://host:port' or, with TLS, 'grpcs://host:port'. Default:
   * 127.0.0.1:26500.
   */
  readonly address?: string | undefined;
  /**
   * Several gateways of one cluster, instead of `address`. Calls go to them in turn. A gateway that
   * does not answer is left out for up to 1 s.
   */
  readonly addresses?: readonly string[] | undefined;
  /**
   * Address of the REST API, which answers queries about instances: 'http://host:port', with or
   * without '/v2'. Default: the gateway says it; if it does not, port 8080 on the host of the gateway.
   */
  readonly restAddress?: string | undefined;
  /** How the client authenticates. Default: not at all. */
  readonly auth?: AuthOptions | undefined;
  /**
   * true: use TLS with the authorities of the system; false: do not use TLS; an object: use TLS
   * with these certificates. Default: what the scheme of the address says, else no TLS.
   */
  readonly tls?: boolean | TlsOptions | undefined;
  /** Metadata of every call. Default: none. */
  readonly headers?: Headers | undefined;
  /** Functions that wrap every command; the first is the outermost one. Default: none. */
  readonly interceptors?: readonly Interceptor[] | undefined;
  /** Encrypts variables, and moves large ones to an object store. Create it with `createCodec` of `@millrace/codec`. Default: none. */
  readonly codec?: VariableCodec | undefined;
  /** How failed commands are repeated; false: never. Default: see RetryOptions. */
  readonly retry?: RetryOptions | false | undefined;
  /**
   * How long one attempt of a command may take. For long polls and awaited results, the time that
   * the gateway waits is added. Default: 10 s.
   */
  readonly deadline?: Duration | undefined;
  /**
   * How long a connection may take. After that, the next gateway is tried and the name is looked up
   * again. Default: 3 s.
   */
  readonly connectTimeout?: Duration | undefined;
  /**
   * Time without traffic on an open call after which the client sends a ping; at least 30 s,
   * because gateways refuse more pings. Default: 45 s.
   */
  readonly keepalive?: Duration | undefined;
  /** Largest answer that is accepted, bytes. At least 4 MiB, because jobs come in answers up to that size. Default: 16 MiB. */
  readonly messageBytesMax?: number | undefined;
  /** Tenant of requests that name none. Default: the default tenant of the cluster. */
  readonly tenantId?: string | undefined;
  /** Has no effect. It is accepted so that older programs still work. */
  readonly edition?: 2027 | undefined;
  /** Name of the program in the user agent of its calls. Default: 'millrace-client'. */
  readonly userAgent?: string | undefined;
  /**
   * Environment variables from which missing settings are read; `{}` reads none. Default:
   * process.env.
   */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /**
   * The function that fetches tokens and asks the REST API. Default: the global `fetch` for tokens, and
   * {@link createFetch} for the REST API. Your own function gets the settings of `tls` only by calling that one.
   */
  readonly fetch?: typeof globalThis.fetch | undefined;
}

/**
 * Settings of one call. They override those of the client.
 *
 * @example
 * await client.completeJob({ jobKey }, { deadline: '2s', retry: false });
 */
export interface CallOptions {
  /**
   * How long one attempt may take. Default: that of the client, to which awaited results add the
   * time that the gateway waits; for long polls that time and 5 s.
   */
  readonly deadline?: Duration | undefined;
  /** Ends the call with CANCELLED when it is aborted. */
  readonly signal?: AbortSignal | undefined;
  /** Metadata of the call. It overrides metadata of the client with the same name. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** How the call is repeated; false: never. Default: as the client says. */
  readonly retry?: RetryOptions | false | undefined;
}

/** How to close a client. */
export interface CloseOptions {
  /** Time that commands have to end; default 1 s. */
  readonly grace?: Duration;
}
