/**
 * Lets the clients in this process ask, over a Node diagnostics channel, whether a handler is working on a given run (an enqueued job). A
 * client uses the answer to warn when a handler enqueues a job with the id of its own run.
 */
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
