/** Validates and converts the names of queues. A queue groups enqueued jobs of any type, so that they share a limit and a suspension. */
import { invalidArgument } from '../errors/errors.ts';

/** Rejects an empty name or one that is no string. The broker checks the length. */
export function checkedQueue(queue: string | undefined): string | undefined {
  if (queue === undefined || (typeof queue === 'string' && queue !== '')) return queue;
  throw invalidArgument(`Expected a queue that is a text and not empty, but got ${queue === '' ? "''" : typeof queue}`);
}

/** The pseudo job type under which the broker stores a queue's limit and suspension. */
export function typeOfQueue(queue: string): string {
  return `millrace:queue:${checkedQueue(queue)}`;
}
