/** Clients for the tests of real servers. */
import { type Client, type ClientOptions, createClient } from '@millrace/client';
import { onTestFinished } from 'vitest';
import type { Server } from './backend.ts';

/** Returns a client of a server or an address that ignores the environment, and is closed when the running test ends. */
export function connect(to: Pick<Server, 'gatewayAddress'> | string | undefined, options: ClientOptions = {}): Client {
  if (to === undefined) throw new Error('Expected a server to connect to, but it does not run');
  const client = createClient({ address: typeof to === 'string' ? to : to.gatewayAddress, env: {}, ...options });
  onTestFinished(() => client.close());
  return client;
}
