/** Which host names a browser and a program may use, wherever the connection arrives. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { describe, expect, test } from 'vitest';
import { foreignPageProblem } from './foreign-page.ts';

const BROWSER = { 'user-agent': 'Mozilla/5.0', 'accept-language': 'en' };
const FOREIGN = 'other.example:8080';
const RULES = { allowedHosts: ['Jobs.Example'], isIdentified: false };

describe.each([
  ['on loopback', { localAddress: '127.0.0.1', localPort: 8080 }],
  ['behind a port mapping', { localAddress: '127.0.0.1', localPort: 9000 }],
  ['in a container', { localAddress: '172.17.0.2', localPort: 8080 }],
])('%s', (place, socket) => {
  const problemOf = (method: string, headers: IncomingHttpHeaders, rules = RULES): string | undefined =>
    foreignPageProblem({ method, headers: { host: FOREIGN, ...headers }, socket } as IncomingMessage, rules);

  test.each<[string, string, IncomingHttpHeaders]>([
    ['reads', 'GET', BROWSER],
    ['writes', 'POST', { ...BROWSER, origin: `http://${FOREIGN}` }],
    ['poses as a program', 'GET', { 'user-agent': 'curl/8', 'accept-language': '' }],
    ['poses as a proxy with TLS', 'GET', { ...BROWSER, 'x-forwarded-proto': 'https' }],
    ['has a name that only begins like a local one', 'GET', { ...BROWSER, host: 'localhost.other.example' }],
    ['has a name with a final dot', 'GET', { ...BROWSER, host: 'other.example.' }],
    ['has a name that is no URL', 'GET', { ...BROWSER, host: 'other.example:port' }],
  ])('a page that %s is refused', (_, method, headers) => {
    expect(problemOf(method, headers)).toContain('--allowed-hosts');
  });

  test.each(['localhost:9000', '127.0.0.1', '[::1]:8080', '10.0.0.7:8080', 'broker-0:8080', 'millrace.shop.svc', 'jobs.example'])(
    'a browser may call %s',
    (host) => {
      expect(problemOf('POST', { ...BROWSER, host, origin: `http://${host}` })).toBeUndefined();
    },
  );

  test.each<[string, string, IncomingHttpHeaders]>([
    ['a client that reads', 'GET', { 'user-agent': 'zeebe-client-java/8.6' }],
    ["Node's fetch", 'GET', { 'user-agent': 'node', 'accept-language': '*', 'sec-fetch-mode': 'cors' }],
    ['a client that writes', 'POST', {}],
    ['a browser behind a proxy with TLS', 'GET', { ...BROWSER, 'x-forwarded-proto': 'https', 'sec-fetch-site': 'same-origin' }],
  ])('%s may use any name', (_, method, headers) => {
    expect(problemOf(method, headers)).toBeUndefined();
  });

  test('a browser with credentials may use any name, unless it is on this machine', () => {
    expect(problemOf('GET', BROWSER, { ...RULES, isIdentified: true }) === undefined).toBe(place !== 'on loopback');
  });
});
