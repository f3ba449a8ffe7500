/** Begins a request to an allowed server: directly, through a forward proxy, or through a tunnel of that proxy. */
import { type ClientRequest, request as httpRequest, type OutgoingHttpHeaders, type RequestOptions } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { isIP } from 'node:net';
import { connect } from 'node:tls';
import { CallError } from './call-error.ts';
import { portOf } from './hosts.ts';
import { addressOf, type ForwardProxy } from './proxies.ts';

interface Options {
  readonly method: string;
  readonly path: string;
  readonly headers: OutgoingHttpHeaders;
  /** Also ends a tunnel that is not open yet. */
  readonly signal: AbortSignal;
}

/** The proxy is only told the name of `server`, so it leads to no other host than the allow-list has accepted. */
export function beginRequest(server: URL, proxy: ForwardProxy | undefined, options: Options): ClientRequest {
  if (proxy === undefined) return requestTo(server, options);
  // RFC 9112, 3.2.2.
  if (server.protocol === 'http:')
    return askProxy(proxy, { ...options, path: server.origin + options.path, headers: { ...options.headers, host: server.host } });
  const createConnection: RequestOptions['createConnection'] = (_, done) => {
    const authority = `${server.hostname}:${portOf(server)}`;
    const fail = done as (error: Error) => void;
    const asking = askProxy(proxy, { method: 'CONNECT', path: authority, headers: { host: authority }, signal: options.signal });
    asking.on('error', fail).on('connect', ({ statusCode = 0 }, socket) => {
      if (statusCode >= 200 && statusCode < 300)
        return done(null, connect({ socket, host: addressOf(server), servername: nameOf(server) }));
      socket.destroy();
      const remedy = statusCode === 407 ? 'check the user and password in HTTPS_PROXY' : 'allow the host there, or add it to NO_PROXY';
      return fail(
        new CallError('CONNECTION_FAILED', `Expected a tunnel from the proxy ${proxy.url.host}, but it answered ${statusCode}: ${remedy}`),
      );
    });
    asking.end();
    return undefined;
  };
  // Without an agent, Node takes 80 for the default port, and writes it into `Host`.
  return requestTo(server, { ...options, defaultPort: 443, createConnection });
}

function askProxy({ url, credentials }: ForwardProxy, options: Options): ClientRequest {
  const authorization = credentials === undefined ? {} : { 'proxy-authorization': `Basic ${Buffer.from(credentials).toString('base64')}` };
  // The global agent can have a proxy of its own. Without `servername`, the proxy's certificate would have to fit `Host`.
  return requestTo(url, { ...options, headers: { ...options.headers, ...authorization }, agent: false, servername: nameOf(url) });
}

function requestTo({ protocol, origin }: URL, options: RequestOptions & { readonly servername?: string }): ClientRequest {
  return (protocol === 'https:' ? httpsRequest : httpRequest)(origin, options);
}

/** RFC 6066, 3: an address is no server name. */
function nameOf(url: URL): string {
  return isIP(addressOf(url)) === 0 ? url.hostname : '';
}
