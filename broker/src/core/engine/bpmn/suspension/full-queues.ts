/**
 * Bounds the queue in which messages and signals wait for a suspended instance, without losing any. One that was accepted is always queued.
 * When that fills the queue, the instance's partition tells the partitions that accept such events to refuse further ones (NOTE). They ask
 * from time to time (CHECK, ASK) until there is room (CLEAR). Each of these commands may be lost: the next event reports again, and the
 * next check asks again.
 */
import { counterOfKey, wireKey } from '../../../protocol/key.ts';
import { type Rejection, rejection } from '../../../protocol/record.ts';
import { type Processing, type Processors, partitionIdOf } from '../../processing/processing.ts';
import type { Awaited } from '../../state/full-queues.ts';
import { DEFERRED_EVENTS_MAX, isQueueFull } from './deferral.ts';

export const fullQueueCommands: Processors<'FULL_QUEUE'> = {
  NOTE(p, { value }) {
    if (p.state.fullQueues.keyOf(value) === undefined) p.emitWhole('FULL_QUEUE', 'NOTED', p.nextKey(), value);
    return undefined;
  },
  CHECK(p, { key }) {
    const value = p.state.fullQueues.table.get(key)?.value;
    if (value === undefined) return rejection('NOT_FOUND', `Expected to check full queue ${key}, but it has room`);
    p.emitWhole('FULL_QUEUE', 'NOTED', key, value);
    p.send(partitionIdOf(p.config, value.processInstanceKey), 'FULL_QUEUE', 'ASK', p.config.partitionId, value);
    return undefined;
  },
  ASK(p, { key: askingPartitionId, value }) {
    if (!isQueueFull(p.state, counterOfKey(value.processInstanceKey))) p.send(askingPartitionId, 'FULL_QUEUE', 'CLEAR', -1, value);
    return undefined;
  },
  CLEAR(p, { value }) {
    const key = p.state.fullQueues.keyOf(value);
    if (key !== undefined && p.state.fullQueues.table.known(key).value.processInstanceKey === value.processInstanceKey)
      p.emitWhole('FULL_QUEUE', 'CLEARED', key, value);
    return undefined;
  },
};

/** Tells a partition of this cluster to refuse a message or signal for which an instance has no room. */
export function reportFullQueue(p: Processing, partitionId: number, instanceKey: number, awaited: Awaited): void {
  p.send(partitionId, 'FULL_QUEUE', 'NOTE', -1, { ...awaited, processInstanceKey: wireKey(p.config.partition, instanceKey) });
}

/** Returns why a client must not publish a message or broadcast a signal. Elements cannot be refused, so they still throw. */
export function refuseForFullQueue(
  p: Processing,
  kind: Awaited['kind'],
  tenantId: string,
  name: string,
  correlationKey = '',
): Rejection | undefined {
  const { fullQueues } = p.state;
  if (fullQueues.table.size === 0) return undefined;
  const full = fullQueues.table.get(fullQueues.keyOf({ kind, tenantId, name, correlationKey }))?.value;
  if (full === undefined) return undefined;
  return rejection(
    'INVALID_STATE',
    `Expected to accept the ${kind.toLowerCase()} '${name}', but the suspended process instance ${full.processInstanceKey} waits for it and holds ${DEFERRED_EVENTS_MAX} events already: resume or cancel that instance, and try again`,
  );
}
