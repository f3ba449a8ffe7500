/** The broker keeps the limit and the suspension of a queue as those of a job type with a prefix. People see the queue. */
import { QUEUE_PREFIX } from '../../../broker/src/core/protocol/run-queue.ts';
import { t } from './words.ts';

/** Undefined for a real job type. */
export function queueOf(type: string): string | undefined {
  return type.startsWith(QUEUE_PREFIX) ? type.slice(QUEUE_PREFIX.length) : undefined;
}

export function nameOfType(type: string): string {
  const name = queueOf(type);
  return name === undefined ? type : t('Queue {name}', { name });
}
