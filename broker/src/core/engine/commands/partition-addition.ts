/**
 * Processors of PARTITION_ADDITION. The deployment partition first tells all partitions how many there
 * are, because signals go to all. Then it sends the new ones what is deployed, one deployment after the
 * other. What is deployed or deleted meanwhile goes to the new partitions, too.
 */

import { PARTITIONS_PER_CLUSTER } from '../../protocol/key.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { valueTypes } from '../../protocol/value-types.ts';
import { definitionKeys, nextDeployment } from '../bpmn/deployment/stored-deployments.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { acknowledge, distribute, distributeAfter, isProcessedDistribution } from '../routing/distribution.ts';
import { copyLimits, renewLimits } from './job-limit.ts';
import { raiseLevel } from './partition.ts';
import { skipDeletedKeys } from './partition-removal.ts';
import { changeRouting } from './routing.ts';
import { copySuspensions } from './suspension.ts';

type Command = RecordOf<'PARTITION_ADDITION'>;

export const partitionAdditionCommands: Processors<'PARTITION_ADDITION'> = { ADD: add, ANNOUNCE: announce };

function add(p: Processing, { value }: Command): Rejection | undefined {
  const { partitionCount: previousCount } = p;
  const { partitionCount, firstReplicas } = value;
  if (p.state.partition.addition?.isComplete === false)
    return rejection('INVALID_STATE', `Expected to add partitions, but those up to ${previousCount} are still being added`);
  if (p.state.removal.open !== undefined)
    return rejection('INVALID_STATE', "Expected to add partitions, but some are still being removed: see 'millrace status'");
  if (partitionCount <= previousCount || partitionCount >= PARTITIONS_PER_CLUSTER)
    return rejection(
      'INVALID_ARGUMENT',
      `Expected a number of partitions from ${previousCount + 1} to ${PARTITIONS_PER_CLUSTER - 1}, but it is ${partitionCount}`,
    );
  const key = p.nextKey();
  const adding = { partitionCount, previousCount, firstReplicas, definitionKeys: definitionKeys(p.state) };
  p.answer(p.emit('PARTITION_ADDITION', 'ADDING', key, adding));
  const announced = { partitionCount, previousCount, routedCount: p.routing.partitionCount, level: p.state.partition.level };
  distribute(p, 'PARTITION_ADDITION', 'ANNOUNCE', key, valueTypes.PARTITION_ADDITION.codec.complete(announced));
  skipDeletedKeys(p, previousCount);
  copySuspensions(p, previousCount);
  copyLimits(p, previousCount);
  const fleet = p.state.fleet.value;
  if (fleet !== undefined) distributeAfter(p, previousCount, 'FLEET', 'DISTRIBUTE', p.nextKey(), fleet);
  p.effects.push({ kind: 'partitionsChanged' });
  return undefined;
}

function announce(p: Processing, command: Command): Rejection | undefined {
  if (!isProcessedDistribution(p, command.key)) p.emit('PARTITION_ADDITION', 'ANNOUNCED', command.key, command.value);
  if (command.value.level > p.state.partition.level) raiseLevel(p, command.value.level);
  acknowledge(p, command.key);
  return undefined;
}

/** Whether a distribution is the step of an addition that is under way. */
export function isOfAddition(p: Processing, distributionKey: number): boolean {
  return p.state.partition.addition?.distributionKey === distributionKey;
}

/** Sends the next deployment after the new partitions have the one before, or ends the addition. */
export function continueAddition(p: Processing): void {
  const value = p.state.partition.addition?.value;
  if (value === undefined) return;
  const { partitionCount, previousCount } = value;
  const next = nextDeployment(p.state, value.definitionKeys, value.copied);
  if (next === undefined) {
    p.emit('PARTITION_ADDITION', 'ADDED', -1, { partitionCount, previousCount });
    p.effects.push({ kind: 'partitionsChanged' });
    changeRouting(p);
    renewLimits(p, ({ concurrency, rateCount }) => concurrency > 0 && rateCount === 0);
    return;
  }
  const key = p.nextKey();
  p.emit('PARTITION_ADDITION', 'COPYING', key, { partitionCount, previousCount, copied: next.end });
  distributeAfter(p, previousCount, 'DEPLOYMENT', 'DISTRIBUTE', key, next.deployment);
}
