/** Tells the clients of this process which runs a worker works on. They warn when a handler enqueues a job with the id of its own run. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Runner } from './runner.ts';

const CHANNEL = 'millrace:held-run';

export function answerForHeldRuns(held: Runner['held'], stop: AbortSignal): void {
  const answer = (message: unknown): void => {
    const query = message as { readonly key: string; isHeld: boolean };
    query.isHeld ||= held.values().some(({ raw, phase }) => phase === 'working' && raw.processInstanceKey === query.key);
  };
  subscribe(CHANNEL, answer);
  stop.addEventListener('abort', () => unsubscribe(CHANNEL, answer), { once: true });
}
