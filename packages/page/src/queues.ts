/**
 * Shows queues by their own names. A queue is a named group of enqueued jobs. The broker stores its limit and its suspension under a pseudo
 * job type: a prefix and the queue's name.
 */
import { QUEUE_PREFIX } from '../../../broker/src/core/protocol/run-queue.ts';
import { t } from './words.ts';

/** The name of the queue that a pseudo job type stands for; undefined for a real job type. */
export function queueOf(type: string): string | undefined {
  return type.startsWith(QUEUE_PREFIX) ? type.slice(QUEUE_PREFIX.length) : undefined;
}

export function nameOfType(type: string): string {
  const name = queueOf(type);
  return name === undefined ? type : t('Queue {name}', { name });
}
