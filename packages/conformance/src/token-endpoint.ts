/**
 * A token endpoint for tests (OAuth 2.0 client credentials, RFC 6749, section 4.4). It counts its
 * requests.
 */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** What the endpoint does. */
export interface TokenBehaviour {
  /** HTTP status of its answers. Default: 200, with a token. */
  readonly status?: number;
  /** Time until it answers, ms. Default: 0. */
  readonly delayMs?: number;
  /** Answers 401 unless the secret comes by HTTP Basic, as RFC 6749, section 2.3.1, allows. Default: false. */
  readonly onlyBasic?: boolean;
}

/** A running token endpoint. */
export interface TokenEndpoint {
  readonly url: string;
  /** Times of the requests, ms since the start. */
  readonly requestedAtMs: readonly number[];
  /** Largest number of requests at the same time. */
  readonly concurrentMax: number;
  /** Changes what the endpoint does. */
  follow(behaviour: TokenBehaviour): void;
  close(): void;
}

/** Header of calls with a token from the endpoint. */
export const AUTHORIZATION = 'Bearer conformance';
const BASIC = `Basic ${btoa('conformance:conformance')}`;
/** Life of a token, longer than every scenario. */
const TOKEN_LIFE_SECONDS = 3_600;

/** Starts the endpoint on a free port of the loopback interface. */
export async function startTokenEndpoint(first: TokenBehaviour): Promise<TokenEndpoint> {
  const startMs = performance.now();
  const requestedAtMs: number[] = [];
  let behaviour = first;
  let concurrent = 0;
  let concurrentMax = 0;
  const server = createServer((request, response) => {
    requestedAtMs.push(performance.now() - startMs);
    concurrentMax = Math.max(concurrentMax, ++concurrent);
    request.resume();
    const isRefused = behaviour.onlyBasic === true && request.headers.authorization !== BASIC;
    const { status = isRefused ? 401 : 200, delayMs = 0 } = behaviour;
    setTimeout(() => {
      concurrent -= 1;
      response.writeHead(status, { 'content-type': 'application/json' });
      const token = { access_token: AUTHORIZATION.slice('Bearer '.length), token_type: 'Bearer', expires_in: TOKEN_LIFE_SECONDS };
      response.end(JSON.stringify(status === 200 ? token : { error: isRefused ? 'invalid_client' : 'temporarily_unavailable' }));
    }, delayMs);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/oauth/token`,
    requestedAtMs,
    get concurrentMax() {
      return concurrentMax;
    },
    follow(next) {
      behaviour = next;
    },
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
