/** Stands in for every server that a foreign diagram names. It is the worker's only allowed host, and all hosts are mapped to it. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { httpTask } from '@millrace/http-tasks';

export interface LocalApi {
  readonly handler: ReturnType<typeof httpTask>;
  /** Method and target of each request. */
  readonly requests: readonly string[];
  close(): void;
}

/** A request gets the body of the first response whose name occurs in its path and query, else `{}`. Each secret of the files is made up. */
export async function startLocalApi(files: readonly string[], responses: Readonly<Record<string, unknown>>): Promise<LocalApi> {
  const requests: string[] = [];
  const server = createServer(({ method, url = '' }, response) => {
    requests.push(`${method} ${url}`);
    response.end(JSON.stringify(Object.entries(responses).find(([part]) => url.includes(part))?.[1] ?? {}));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const names = files.flatMap((file) => [...readFileSync(file, 'utf8').matchAll(/secrets\.(\w+)/g)].map(([, name]) => name));
  const env = Object.fromEntries(names.map((name) => [`SECRET_${name}`, `made-up-${name}`]));
  const handler = httpTask({ allowedHosts: [host], hostMappings: [`*=http://${host}`], env });
  return { handler, requests, close: () => server.close().closeAllConnections() };
}
