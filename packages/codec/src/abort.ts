/** Lets the abort signal of a client call end the wait for the payload codec, which may be calling a key store or an object store. */
import { type CallOptions, MillraceError } from '@millrace/client';

/**
 * Rejects with CANCELLED when the signal aborts. The stores take no signal, so an upload that has begun goes on. The codec's garbage
 * collection (`sweep`) later deletes the unused object.
 */
export function unlessAborted<T>(encode: () => Promise<T>, options: Pick<CallOptions, 'signal'> | undefined): Promise<T> {
  const signal = options?.signal;
  if (!signal) return encode();
  return new Promise((resolve, reject) => {
    const reason = 'Expected to finish the call, but its signal was aborted';
    const cancel = (): void => reject(new MillraceError('CANCELLED', reason, { details: { reason, notWritten: true } }));
    if (signal.aborted) return cancel();
    const release = onAbort(signal, cancel);
    encode().finally(release).then(resolve, reject);
  });
}

const waitsBySignal = new WeakMap<AbortSignal, Set<() => void>>();

/** Calls with the same signal share one listener, because Node warns of more than ten. */
function onAbort(signal: AbortSignal, cancel: () => void): () => void {
  const waits = waitsBySignal.get(signal) ?? new Set();
  waitsBySignal.set(signal, waits.add(cancel));
  if (waits.size === 1) signal.addEventListener('abort', cancelWaits);
  return () => {
    waits.delete(cancel);
    if (waits.size === 0) signal.removeEventListener('abort', cancelWaits);
  };
}

function cancelWaits(this: AbortSignal): void {
  for (const cancel of waitsBySignal.get(this) ?? []) cancel();
}
