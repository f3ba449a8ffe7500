/** A server on loopback that records its requests, and a way to run one job against it. */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { Job, Outcome } from '@millrace/worker';
import { onTestFinished } from 'vitest';
import { type HttpTaskOptions, httpTask } from './http-task.ts';
import { INPUTS_HEADER } from './task-model.ts';
import { textOf } from './values.ts';

export interface Seen {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  /** The bytes of the body. An echo of the request leaves them out. */
  readonly bytes: () => Buffer;
}

export interface LocalServer {
  readonly host: string;
  readonly url: string;
  readonly seen: readonly Seen[];
}

/** By default, it answers with the request as JSON. It stops with the test. */
export async function localServer(
  answer: (request: Seen, response: ServerResponse) => unknown = (request, response) => response.end(JSON.stringify(request)),
): Promise<LocalServer> {
  const seen: Seen[] = [];
  const server = createServer((request, response) => {
    void buffer(request).then((bytes) => {
      const one = {
        method: request.method ?? '',
        url: request.url ?? '',
        headers: request.headers,
        body: bytes.toString(),
        bytes: () => bytes,
      };
      seen.push(one);
      answer(one, response);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { host, url: `http://${host}`, seen };
}

/** A worker that may call this server. The function runs one job with these headers, whose model has written these inputs. */
export function workerFor(
  { host, url }: LocalServer,
  options: Partial<HttpTaskOptions> = {},
): (variables?: object, headers?: Record<string, string>, signal?: AbortSignal) => Promise<Outcome> {
  const handler = httpTask({ allowedHosts: [host], env: {}, ...options });
  return (variables = {}, headers = {}, signal = new AbortController().signal) => {
    const inputs = { url, ...variables };
    const mappings = Object.entries(inputs).map(([name, value]) => [[name], typeof value === 'string' ? value : `=${textOf(value)}`]);
    const all = { [INPUTS_HEADER]: JSON.stringify({ local: Object.keys(inputs), mappings }), ...headers };
    return handler({ key: '2', id: '1', variables: inputs, headers: all, retries: 3 } as unknown as Job, { signal });
  };
}

/** Matches the outcome of a call that failed with this code. */
export function failedWith(code: string, retries?: number): object {
  return { kind: 'fail', retries, variables: { error: { code } } };
}
