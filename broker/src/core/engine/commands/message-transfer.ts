/**
 * Processors of MESSAGE_TRANSFER and FORWARDED_COMMAND. When the number of partitions changes, correlation keys are hashed to other
 * partitions. Each partition then sends the affected messages and subscriptions to their new partitions in numbered slices, which are
 * acknowledged one by one, and forwards the commands that still reach it.
 */
import { rejection } from '../../protocol/record.ts';
import { continueTransfer, sliceTaken, takeSlice } from '../fleet/message-transfer.ts';
import type { Processors } from '../processing/processing.ts';
import { receiveForwarded } from '../routing/routing.ts';

export const messageTransferCommands: Processors<'MESSAGE_TRANSFER'> = {
  CONTINUE(p) {
    continueTransfer(p);
    return undefined;
  },
  /** A partition that does not know of the change yet rejects the slice, and gets it again later. */
  TAKE(p, { value }) {
    const { partitionId, partitionCount, number } = value;
    if (partitionCount !== p.routing.partitionCount)
      return rejection('INVALID_STATE', `Expected messages for ${p.routing.partitionCount} partitions, but they are for ${partitionCount}`);
    takeSlice(p, value);
    p.send(partitionId, 'MESSAGE_TRANSFER', 'ACKNOWLEDGE', -1, { partitionId: p.config.partitionId, partitionCount, number });
    return undefined;
  },
  ACKNOWLEDGE(p, { value }) {
    const sent = p.state.messageTransfers.sent?.value;
    const { partitionId, partitionCount, number } = value;
    if (sent?.number !== number || sent.partitionCount !== partitionCount || !sent.partitions.includes(partitionId))
      return rejection('NOT_FOUND', `Expected partition ${partitionId} to owe an answer to slice ${number}, but it has given it`);
    sliceTaken(p, sent, partitionId);
    return undefined;
  },
};

export const forwardedCommandCommands: Processors<'FORWARDED_COMMAND'> = {
  PROCESS(p, { value }) {
    receiveForwarded(p, value);
    return undefined;
  },
};
