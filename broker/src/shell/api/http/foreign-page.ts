/**
 * Protects the HTTP ports from cross-site request forgery and DNS rebinding: finds requests that another site's page makes in a browser.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { hostname as machineName } from 'node:os';
import { TLSSocket } from 'node:tls';

const LOOPBACK = /^(::ffff:)?127\.\d+\.\d+\.\d+$|^::1$/;
/** Names that nobody on the internet can own. */
const PRIVATE_NAME = /^[^.]+$|\.(localhost|internal|svc|cluster\.local)$/;

export interface PageRules {
  /** Further names of this server, beside those that nobody on the internet can own. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** Whether the request has valid credentials. A browser stores those by host name, so it would not send them to an attacker's name. */
  readonly isIdentified: boolean;
}

/** Returns why a request is refused; undefined if it is not. */
export function foreignPageProblem(request: IncomingMessage, rules: PageRules): string | undefined {
  return crossSiteProblem(request) ?? rebindingProblem(request, rules);
}

/** The part of {@link foreignPageProblem} that finds a page which was loaded from another origin. */
export function crossSiteProblem({ headers }: IncomingMessage): string | undefined {
  return headers['sec-fetch-site'] === 'cross-site' || isFromOtherOrigin(headers)
    ? 'the request comes from a page of another site'
    : undefined;
}

/**
 * DNS rebinding: the owner of a name lets it lead to this server after a page was loaded from elsewhere. The browser then takes the
 * server for a part of that site. Neither the port nor the address tells, because port mappings and containers change them.
 */
function rebindingProblem(request: IncomingMessage, { allowedHosts = [], isIdentified }: PageRules): string | undefined {
  const { host = 'localhost' } = request.headers;
  const { hostname, port } = URL.parse(`http://${host}`) ?? { hostname: undefined, port: '' };
  if (hostname !== undefined && isOwnName(hostname, allowedHosts)) return undefined;
  const { localAddress = '', localPort } = request.socket;
  const isDirectlyLocal = LOOPBACK.test(localAddress) && Number(port || 80) === localPort;
  if ((isIdentified && !isDirectlyLocal) || hasCheckedCertificate(request) || isFromProgram(request)) return undefined;
  return `this server was called '${hostname ?? host}', which a page of another site can do, too: call it by its IP address or localhost, or add the name to --allowed-hosts`;
}

function isOwnName(hostname: string, allowedHosts: readonly string[]): boolean {
  if (PRIVATE_NAME.test(hostname) || isIP(hostname.replace(/^\[|\]$/g, '')) > 0) return true;
  return [machineName(), ...allowedHosts].some((name) => name.toLowerCase() === hostname);
}

/**
 * Whether the request came over TLS, which rules out rebinding, as the certificate would not match the attacker's name. Behind a reverse
 * proxy, `sec-fetch-site` proves it: browsers send it to such a name only over TLS, and no script can set it.
 */
function hasCheckedCertificate({ socket, headers }: IncomingMessage): boolean {
  return socket instanceof TLSSocket || (headers['x-forwarded-proto'] === 'https' && headers['sec-fetch-site'] !== undefined);
}

/**
 * Whether no page can have sent the request, so that clients may use any name. By the Fetch standard, a browser adds `origin` to all
 * methods but GET and HEAD, and `accept-language` to all. Node's `fetch` sends the latter too, but with `sec-fetch-mode` alone.
 */
function isFromProgram({ method, headers }: IncomingMessage): boolean {
  if (headers.origin !== undefined || headers['sec-fetch-site'] !== undefined) return false;
  if (method !== 'GET' && method !== 'HEAD') return true;
  const namesNoBrowser = headers['user-agent']?.startsWith('Mozilla/') === false;
  return namesNoBrowser && (headers['accept-language'] === undefined || headers['sec-fetch-mode'] !== undefined);
}

/**
 * Compares `origin`, which browsers send with every command, with `host`. `sec-fetch-site` is not enough: browsers send it only over TLS or
 * to localhost, and they count another port or a sibling host as the same site.
 */
function isFromOtherOrigin(headers: IncomingHttpHeaders): boolean {
  const { origin } = headers;
  if (origin === undefined || headers['sec-fetch-site'] === 'same-origin') return false;
  // These headers need a CORS preflight, which the broker never allows. So the page is ours, behind a reverse proxy that has changed
  // `host`, or that proxy has allowed the request.
  if (headers['x-requested-with'] !== undefined || /^application\/json/i.test(headers['content-type'] ?? '')) return false;
  return !URL.canParse(origin) || new URL(origin).host !== headers.host;
}
