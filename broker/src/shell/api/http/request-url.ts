/** Reads the address that an HTTP request asks for. */
import type { IncomingMessage } from 'node:http';

/** The scheme and host of a request target in absolute form, as sent to HTTP proxies. */
const ORIGIN = /^https?:\/\/[^/?#]*/i;
/** Clients send several slashes when the address of their server ends with one. */
const SLASHES = /^[/\\]+/;

/** Returns path and query. It never throws, because vulnerability scanners send arbitrary text. */
export function urlOf({ url = '' }: Pick<IncomingMessage, 'url'>): URL {
  return new URL(`http://server/${url.replace(ORIGIN, '').replace(SLASHES, '')}`);
}
