/** Repeats a failed call of a store, so that a brief fault costs no job a retry. */
import pRetry from 'p-retry';
import { askStore, CodecError } from './errors.ts';

/** In milliseconds. A store that fails slowly, as S3 does after its own retries, is not called again. */
const QUICK_RETRIES = { retries: 2, minTimeout: 50, randomize: true, maxRetryTime: 1_000 };

/** Calls a key store or an object store, and retries temporary failures. The call must be safe to repeat. */
export function askStoreWithRetries<T>(store: 'key' | 'object', call: () => Promise<T>): Promise<T> {
  return pRetry(() => askStore(store, call), { ...QUICK_RETRIES, shouldRetry: ({ error }) => CodecError.is(error) && error.retryable });
}
