/** The operator's list of hosts that HTTP tasks may call, and the mappings that redirect a host's requests to another server. */
import { CallError } from './call-error.ts';

/** Whether a URL belongs to a host of the operator's list. */
export type HostPattern = (url: URL) => boolean;

const PATTERN = /^(?:(https?):\/\/)?(\*\.)?([^\s:/?#@*\\[\]]+|\[[\da-f:.]+\])(?::(\d{1,5}))?\/?$/i;

/** Reads `name`, `*.name`, `name:port`, each with or without a scheme. Without a port, it is the scheme's default. Throws RangeError. */
export function hostPattern(text: string): HostPattern {
  const [, scheme, wildcard, name, port] = PATTERN.exec(text) ?? [];
  if (name === undefined || !URL.canParse(`http://${name}:${port ?? 80}`))
    throw new RangeError(`Expected a host such as api.example.com, *.example.com, 10.0.0.7:8080 or https://example.com, but got '${text}'`);
  // The parser that reads the URLs of tasks also spells the name, so both agree on case, Unicode and the forms of IP addresses.
  const { hostname } = new URL(`http://${name}`);
  return (url) =>
    (scheme === undefined || url.protocol === `${scheme.toLowerCase()}:`) &&
    (wildcard === undefined ? url.hostname === hostname : url.hostname.endsWith(`.${hostname}`)) &&
    (port === undefined ? url.port === '' : Number(port) === portOf(url));
}

export function portOf({ port, protocol }: URL): number {
  return Number(port || (protocol === 'https:' ? 443 : 80));
}

/** Splits `left=right`. Throws RangeError. */
export function splitPair(text: string, example: string): readonly [string, string] {
  const at = text.indexOf('=');
  if (at < 1) throw new RangeError(`Expected a pair such as ${example}, but got '${text}'`);
  return [text.slice(0, at), text.slice(at + 1)];
}

export function isHttp({ protocol }: URL): boolean {
  return protocol === 'http:' || protocol === 'https:';
}

/** The allow-list and the host mappings of a worker. */
export class Hosts {
  /** Whether the list allows more than one host. */
  readonly areSeveral: boolean;
  readonly #allowed: readonly HostPattern[];
  readonly #mappings: readonly { readonly matches: HostPattern; readonly server: URL }[];

  /** Throws RangeError for an empty list, an entry that is not valid, and a mapping to a server that is not allowed. */
  constructor(allowed: readonly string[], mappings: readonly string[]) {
    if (allowed.length === 0)
      throw new RangeError('Expected the hosts that tasks may call, but got none: add --allow-host api.example.com');
    this.areSeveral = allowed.length > 1 || allowed.some((host) => host.includes('*'));
    this.#allowed = allowed.map(hostPattern);
    this.#mappings = mappings.map((text) => {
      const [host, to] = splitPair(text, 'api.example.com=http://127.0.0.1:4000');
      const server = URL.canParse(to) ? new URL(to) : undefined;
      if (server === undefined || !isHttp(server) || server.href !== `${server.origin}/`)
        throw new RangeError(`Expected a server without a path, such as http://127.0.0.1:4000, but '${host}' is mapped to '${to}'`);
      if (!this.#allows(server))
        throw new RangeError(`Expected '${to}' to be an allowed host, but it is not: add --allow-host ${server.host}`);
      return { matches: host === '*' ? () => true : hostPattern(host), server };
    });
  }

  /** The server that gets the request for a URL. `shown` stands for the URL in the error, if it is not allowed. */
  serverOf(url: URL, shown: string): URL {
    const server = this.#mappings.find(({ matches }) => matches(url))?.server ?? url;
    if (isHttp(url) && this.#allows(server)) return server;
    throw new CallError('HOST_NOT_ALLOWED', `Expected an allowed host, but ${shown} is none: add it to the worker with --allow-host`);
  }

  #allows(url: URL): boolean {
    return this.#allowed.some((matches) => matches(url));
  }
}
