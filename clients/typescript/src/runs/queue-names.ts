/** Names the queue of runs in requests. */
import { invalidArgument } from '../errors/errors.ts';

/** The broker checks the length. */
export function checkedQueue(queue: string | undefined): string | undefined {
  if (queue === undefined || (typeof queue === 'string' && queue !== '')) return queue;
  throw invalidArgument(`Expected a queue that is a text and not empty, but got ${queue === '' ? "''" : typeof queue}`);
}

/** The job type whose limit and suspension are those of a queue. */
export function typeOfQueue(queue: string): string {
  return `millrace:queue:${checkedQueue(queue)}`;
}
