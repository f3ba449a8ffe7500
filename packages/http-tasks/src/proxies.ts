/** Which forward proxy the variables HTTP_PROXY, HTTPS_PROXY and NO_PROXY choose for a server. They are read as curl reads them. */
import { BlockList, isIP } from 'node:net';
import { unescape as percentDecoded } from 'node:querystring';
import { CallError } from './call-error.ts';
import { isHttp, portOf } from './hosts.ts';

export interface ForwardProxy {
  /** Without credentials. */
  readonly url: URL;
  /** `user:password`, if its URL has them. */
  readonly credentials: string | undefined;
}

/** The proxies of a worker. */
export class Proxies {
  readonly #http: string;
  readonly #https: string;
  readonly #exceptions: readonly string[];

  constructor(env: Readonly<Record<string, string | undefined>>) {
    const read = (name: string): string => (env[name] || env[name.toUpperCase()] || '').trim();
    this.#http = read('http_proxy');
    this.#https = read('https_proxy');
    this.#exceptions =
      read('no_proxy')
        .toLowerCase()
        .match(/[^\s,]+/g) ?? [];
  }

  /** Undefined for a direct connection. Throws CallError if the variable names no proxy that the worker can use. */
  proxyFor(server: URL): ForwardProxy | undefined {
    const [name, given] = server.protocol === 'https:' ? ['HTTPS_PROXY', this.#https] : ['HTTP_PROXY', this.#http];
    if (given === '' || this.#exceptions.some((entry) => isExcepted(server, entry))) return undefined;
    const text = given.includes('://') ? given : `http://${given}`;
    const url = URL.canParse(text) ? new URL(text) : undefined;
    // The value can contain a password, so the message does not quote it.
    if (url === undefined || !isHttp(url))
      throw new CallError(
        'INVALID_INPUT',
        `Expected the worker's ${name} to be a URL with http:// or https://, but it is none: correct it, or add the host to NO_PROXY`,
      );
    const hasCredentials = url.username !== '' || url.password !== '';
    return { url: new URL(url.origin), credentials: hasCredentials ? percentDecoded(`${url.username}:${url.password}`) : undefined };
  }
}

/** The name or address of a host as sockets take it: IPv6 without brackets. */
export function addressOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, '');
}

/** An entry is `*`, a range of addresses, or an address or a domain with its subdomains, with or without a port. */
function isExcepted(server: URL, entry: string): boolean {
  if (entry === '*') return true;
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(entry) ?? [];
  if (port !== undefined && Number(port) !== portOf(server)) return false;
  const [name = '', bits] = (bracketed ?? plain ?? entry).split('/');
  const host = addressOf(server).replace(/\.$/, '');
  const version = isIP(host);
  if (version === 0) return `.${host}`.endsWith(`.${name.replace(/^\*?\.|\.$/g, '')}`);
  const [family, bitsMax] = version === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  if (isIP(name) !== version || (bits !== undefined && !(/^\d+$/.test(bits) && Number(bits) <= bitsMax))) return false;
  const range = new BlockList();
  range.addSubnet(name, Number(bits ?? bitsMax), family);
  return range.check(host, family);
}
