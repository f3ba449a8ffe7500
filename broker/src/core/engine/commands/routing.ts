/**
 * Processors of ROUTING. When partitions are added or removed, correlation keys and request ids are hashed over the new number of
 * partitions. The deployment partition tells the others, and they send each other the messages and subscriptions that have to move. An hour
 * later nobody remembers requests that were answered before, and no packet from before is under way. Then requests go to the new partition
 * at once, and the routing can change again.
 */

import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { beginTransfer } from '../fleet/message-transfer.ts';
import { isInFleet } from '../fleet/removal-report.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { acknowledge, distribute, isProcessedDistribution } from '../routing/distribution.ts';

type Command = RecordOf<'ROUTING'>;

export const routingCommands: Processors<'ROUTING'> = { CHANGE: change, SETTLE: settle };

/** Begins to route over the present number of partitions. If the last change is not settled yet, this is called again when it is. */
export function changeRouting(p: Processing): void {
  const { routing } = p;
  const partitionCount = p.state.removal.open?.partitionCount ?? p.partitionCount;
  // In a fleet the number never falls, because other clusters keep using the highest one that they have received.
  if (partitionCount < routing.partitionCount && isInFleet(p.state)) return;
  const isSettled = routing.previousCount === routing.partitionCount;
  if (p.state.partition.addition?.isComplete !== true || !isSettled || partitionCount === routing.partitionCount) return;
  const key = p.nextKey();
  const value = { partitionCount, previousCount: routing.partitionCount };
  p.emit('ROUTING', 'CHANGED', key, value);
  distribute(p, 'ROUTING', 'CHANGE', key, value);
  beginTransfer(p);
}

function change(p: Processing, command: Command): Rejection | undefined {
  if (!isProcessedDistribution(p, command.key)) {
    p.emit('ROUTING', 'CHANGED', command.key, command.value);
    beginTransfer(p);
  }
  acknowledge(p, command.key);
  return undefined;
}

function settle(p: Processing, command: Command): Rejection | undefined {
  if (p.config.partition !== p.config.deploymentPartition) {
    if (!isProcessedDistribution(p, command.key)) p.emit('ROUTING', 'SETTLED', command.key, command.value);
    acknowledge(p, command.key);
    return undefined;
  }
  if (p.state.routing.settling.due(p.nowMs, 1).length === 0)
    return rejection('INVALID_STATE', 'Expected a change of the routing whose time is over, but there is none');
  const key = p.nextKey();
  const { partitionCount } = p.routing;
  const value = { partitionCount, previousCount: partitionCount };
  p.emit('ROUTING', 'SETTLED', key, value);
  distribute(p, 'ROUTING', 'SETTLE', key, value);
  p.effects.push({ kind: 'partitionsChanged' });
  changeRouting(p);
  return undefined;
}
