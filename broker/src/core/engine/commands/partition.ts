/**
 * Processors of PARTITION: the leader sets what the engine uses from now on, for example the time zone; and the deployment partition raises
 * the feature level of all partitions. The feature level says which records and formats a cluster may write.
 */
import { rangeText } from '../../protocol/levels.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { partition } from '../../protocol/values/partition.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { acknowledge, answerWhenDistributed, distribute } from '../routing/distribution.ts';

type Command = RecordOf<'PARTITION'>;

export const partitionCommands: Processors<'PARTITION'> = { CONFIGURE: configure, RAISE_LEVEL: raise };

function configure(p: Processing, { value }: Command): undefined {
  // The level may have risen while the command waited.
  const level = Math.max(value.level, p.state.partition.configuration.level);
  p.answer(p.emit('PARTITION', 'CONFIGURED', -1, { ...value, level }));
}

function raise(p: Processing, { key, value: { level } }: Command): Rejection | undefined {
  if (level > p.levels.max)
    return rejection('INVALID_STATE', `Expected a feature level that this broker supports (${rangeText(p.levels)}), but it is ${level}`);
  const configured = raiseLevel(p, level);
  if (p.config.partition !== p.config.deploymentPartition) {
    // Only a distributed command has a key.
    if (key < 0) p.answer(configured);
    else acknowledge(p, key);
    return undefined;
  }
  // Also if this partition had the level: another one may have begun at a lower one.
  if (p.partitionCount > 1) distribute(p, 'PARTITION', 'RAISE_LEVEL', p.nextKey(), partition.codec.complete({ level }));
  answerWhenDistributed(p, configured);
  return undefined;
}

/** Raises the level of this partition. It never falls, so a repeat changes nothing. */
export function raiseLevel(p: Processing, level: number): RecordOf<'PARTITION'> {
  return p.emit('PARTITION', 'CONFIGURED', -1, { ...p.state.partition.configuration, level: Math.max(level, p.state.partition.level) });
}
