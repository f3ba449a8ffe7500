/**
 * Processors of COMMAND_DISTRIBUTION: another partition has acknowledged a distributed command, or is late.
 *
 * Partition 1 distributes deployments and similar commands to all others, and repeats each until it is acknowledged.
 */
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { answerDistributed, sendAgain, sendNext } from '../routing/distribution.ts';
import { continueAddition, isOfAddition } from './partition-addition.ts';

type Command = RecordOf<'COMMAND_DISTRIBUTION'>;

export const commandDistributionCommands: Processors<'COMMAND_DISTRIBUTION'> = { ACKNOWLEDGE: acknowledged, RETRY: retry };

function acknowledged(p: Processing, command: Command): Rejection | undefined {
  const { partitionId } = command.value;
  const row = p.state.distributions.get(command.key);
  if (row === undefined || !row.value.partitions.includes(partitionId))
    return rejection('NOT_FOUND', `Expected partition ${partitionId} to owe an answer to ${command.key}, but it has given it`);
  const { valueType, intent } = row.value;
  p.emit('COMMAND_DISTRIBUTION', 'ACKNOWLEDGED', command.key, { valueType, intent, partitionId });
  if (row.value.partitions.length === 1) {
    p.emit('COMMAND_DISTRIBUTION', 'FINISHED', command.key, { valueType, intent });
    if (isOfAddition(p, command.key)) continueAddition(p);
    else if (row.value.valueType === 'DEPLOYMENT') p.emit('DEPLOYMENT', 'FULLY_DISTRIBUTED', command.key, { deploymentKey: command.key });
    answerDistributed(p);
  }
  sendNext(p, partitionId);
  return undefined;
}

function retry(p: Processing, command: Command): Rejection | undefined {
  const sent = p.state.distributions.sent.get(command.value.partitionId);
  if (sent === undefined || sent.distributionKey !== command.key)
    return rejection('INVALID_STATE', `Expected to send ${command.key} again, but it was acknowledged`);
  sendAgain(p, command.value.partitionId);
  return undefined;
}
