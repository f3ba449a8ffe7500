/**
 * Node's fetch gives up after 300 s without headers or data, and a provider has no option for that. Its diagnostics channel hands out
 * each request before it is sent, whatever the dispatcher, so the limits are lifted there for the requests of a model call alone.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';

const CHANNEL = 'undici:request:create';

const calls = new AsyncLocalStorage<symbol>();

/** Runs `call` so that only its own abort signal limits the time of its requests. */
export async function withoutFetchTimeouts<T>(call: () => Promise<T>): Promise<T> {
  const own = Symbol();
  const lift = (message: unknown): void => {
    if (calls.getStore() === own) Object.assign((message as { readonly request: object }).request, { headersTimeout: 0, bodyTimeout: 0 });
  };
  subscribe(CHANNEL, lift);
  try {
    return await calls.run(own, call);
  } finally {
    unsubscribe(CHANNEL, lift);
  }
}
