/** HTTP requests with the TLS settings of a client and the proxy of the environment. Node's own `fetch` uses neither. */

import { Agent as HttpAgent, request as httpRequest, type IncomingMessage, type ProxyEnv } from 'node:http';
import { Agent, type AgentOptions, request as httpsRequest } from 'node:https';
import { isIP } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { checkServerIdentity, createSecureContext } from 'node:tls';
import { timerMs } from '../calls/cancellation.ts';
import { certificatesFrom } from '../environment.ts';
import type { ClientOptions } from '../options.ts';
import { parseDuration } from '../values/duration.ts';
import { type Certificates, fromCertificates } from './tls.ts';

/** An idle connection is closed after this time, before a server with Node's default of 5 s does it. Milliseconds. */
const IDLE_MS_MAX = 4_000;

/**
 * Returns the `fetch` with which a client of these options calls the REST API. Wrap it in the option `fetch` to keep the TLS settings.
 * For `https` addresses it uses `tls`, or else the certificates that the environment names; it then reads the whole response, and
 * follows no redirect. If these settings give no connection, it uses the global `fetch`, because the REST API may be behind an
 * ingress with a public certificate. It honors `http_proxy`, `https_proxy` and `no_proxy`, and rejects as `fetch` does.
 *
 * @example
 * const send = createFetch({ tls });
 * createClient({ tls, fetch: (url, init) => traced(() => send(url, init)) });
 */
export function createFetch(options: Pick<ClientOptions, 'tls' | 'env' | 'connectTimeout'> = {}): typeof globalThis.fetch {
  const tls = options.tls ?? certificatesFrom(options.env ?? process.env);
  const connectMs = parseDuration(options.connectTimeout ?? '3s');
  const fetch = proxiedFetch(connectMs);
  if (typeof tls !== 'object') return fetch;
  let agent: (() => Agent) | undefined;
  /** An origin that only the global `fetch` could reach, and for which it is used directly until it fails. */
  let publicOrigin: string | undefined;
  return async (input, init) => {
    const { protocol, origin } = new URL(input instanceof Request ? input.url : input);
    if (protocol !== 'https:') return fetch(input, init);
    let unconnected: unknown;
    if (origin !== publicOrigin) {
      agent ??= fromCertificates(tls, (certificates) => agentOf(certificates, tls.serverName));
      const request = new Request(input instanceof Request ? input.clone() : input, init);
      // The signal of a Request stops following the caller's once the Request is collected.
      const answer = await send(request, { agent: agent(), signal: init?.signal ?? request.signal }, connectMs);
      if (!(answer instanceof Error)) return responseOf(answer);
      unconnected = answer;
    }
    publicOrigin = undefined;
    const response = await fetch(input, init).catch((error: unknown) => {
      // Any other failure may have come after the request was sent, and must not look like a refused connection.
      throw unconnected !== undefined && isUntrusted(error) ? unconnected : error;
    });
    if (response.ok) publicOrigin = origin;
    return response;
  };
}

/** Whether `fetch` has failed because the authority of the server's certificate is unknown. The codes are those of OpenSSL. */
export function isUntrusted(error: unknown): boolean {
  const code = (error as { readonly cause?: { readonly code?: string } } | undefined)?.cause?.code ?? '';
  return /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|CERT_UNTRUSTED|CERT_SIGNATURE/.test(code);
}

/** The proxy variables, if any names a proxy. Like gRPC, it reads only lower-case names, so that both take the same route. */
export function proxyEnv(): ProxyEnv | undefined {
  const { http_proxy, https_proxy, no_proxy, no_grpc_proxy } = process.env;
  if (!http_proxy && !https_proxy) return undefined;
  return { http_proxy, https_proxy, no_proxy: [no_proxy, no_grpc_proxy].filter(Boolean).join(',') };
}

/** The global `fetch`, unless the environment names a proxy. */
function proxiedFetch(connectMs: number): typeof globalThis.fetch {
  const settings = { keepAlive: true, timeout: IDLE_MS_MAX, proxyEnv: proxyEnv() };
  if (settings.proxyEnv === undefined) return globalThis.fetch;
  const agents: { http?: HttpAgent; https?: Agent } = {};
  return async (input, init) => {
    const request = new Request(input, init);
    const agent = request.url.startsWith('https:') ? (agents.https ??= new Agent(settings)) : (agents.http ??= new HttpAgent(settings));
    const answer = await send(request, { agent, signal: init?.signal ?? request.signal }, connectMs);
    if (answer instanceof Error) throw answer;
    return responseOf(answer);
  };
}

function agentOf({ ca, cert, key }: Certificates, servername: string | undefined): Agent {
  const secureContext = createSecureContext({ ca: ca ?? undefined, cert: cert ?? undefined, key: key ?? undefined });
  return new Agent({
    keepAlive: true,
    timeout: IDLE_MS_MAX,
    secureContext,
    proxyEnv: proxyEnv(),
    ...(servername !== undefined && expecting(servername)),
  });
}

/** An IP address may be in a certificate, but must not be sent as the server name (SNI). */
function expecting(servername: string): AgentOptions {
  if (isIP(servername) === 0) return { servername };
  return { servername: '', checkServerIdentity: (_host, certificate) => checkServerIdentity(servername, certificate) };
}

/** Resolves with an error if no connection came up, so that nothing was sent. */
async function send(
  request: Request,
  options: { readonly agent: HttpAgent; readonly signal: AbortSignal },
  connectMs: number,
): Promise<IncomingMessage | Error> {
  const body = Buffer.from(await request.arrayBuffer());
  const isSecure = request.url.startsWith('https:');
  return new Promise((resolve, reject) => {
    const call = (isSecure ? httpsRequest : httpRequest)(
      request.url,
      { ...options, method: request.method, headers: Object.fromEntries(request.headers) },
      resolve,
    );
    const timer = setTimeout(() => call.destroy(new Error(`no connection within ${connectMs} ms`)), timerMs(connectMs));
    let isConnected = false;
    const connected = (): void => {
      isConnected = true;
      clearTimeout(timer);
    };
    call.on('socket', (socket) => (socket.connecting ? socket.once(isSecure ? 'secureConnect' : 'connect', connected) : connected()));
    call.on('error', (cause) => {
      clearTimeout(timer);
      if (options.signal.aborted) reject(options.signal.reason as Error);
      else (isConnected ? reject : resolve)(new TypeError('fetch failed', { cause }));
    });
    call.end(body);
  });
}

async function responseOf(message: IncomingMessage): Promise<Response> {
  const headers = new Headers();
  for (const [name, values = []] of Object.entries(message.headersDistinct)) for (const value of values) headers.append(name, value);
  const body = await buffer(message);
  return new Response(body.length === 0 ? null : body, { status: message.statusCode ?? 0, headers });
}
