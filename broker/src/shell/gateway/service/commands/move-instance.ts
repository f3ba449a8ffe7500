/** Moves a root instance to another partition, checks whether it could move, or calls its move off. */
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Value } from '../../../../core/protocol/value-types.ts';
import { instanceMove } from '../../../../core/protocol/values/instance-move.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import { operations } from '../operations/operations.ts';

/** `clusterId` and `partitionId` name the target. `allowsSignals`: move even an instance that waits for a signal, which it could miss. */
export interface MoveRequest {
  readonly processInstanceKey: bigint;
  readonly clusterId: number;
  readonly partitionId?: number | undefined;
  readonly allowsSignals?: boolean | undefined;
  /** Default MOVE. CHECK changes nothing, and finds only the obstacles that the source knows. */
  readonly mode?: 'MOVE' | 'CHECK' | 'CANCEL' | undefined;
}

export interface MoveResult extends Pick<Value<'INSTANCE_MOVE'>, 'clusterId' | 'partitionId' | 'obstacle' | 'reason' | 'frozenMs'> {
  readonly outcome: 'MOVED' | 'MOVABLE' | 'REFUSED';
  /** The key of the instance at the target; -1 unless it has moved. */
  readonly movedKey: bigint;
}

/** It is answered when the target has decided. After a time-out the move goes on, and a repeat waits for the same move. */
export const moveInstance: CommandRpc<MoveRequest, MoveResult> = {
  name: 'MoveInstance',
  operation: operations.moveInstance,
  keyOf: ({ processInstanceKey }) => processInstanceKey,
  prepare: ({ processInstanceKey, clusterId, partitionId = 0, allowsSignals = false, mode = 'MOVE' }) => ({
    valueType: 'INSTANCE_MOVE',
    intent: mode,
    key: counterOfKey(processInstanceKey),
    value: instanceMove.codec.complete({ processInstanceKey: counterOfKey(processInstanceKey), clusterId, partitionId, allowsSignals }),
  }),
  respond(answer) {
    const record = expectRecord(answer, 'INSTANCE_MOVE');
    if (isProblem(record)) return record;
    const { otherKey: movedKey, clusterId, partitionId, obstacle, reason, frozenMs } = record.value;
    const outcome = record.intent === 'MOVED' || record.intent === 'REFUSED' ? record.intent : 'MOVABLE';
    return { outcome, movedKey, clusterId, partitionId, obstacle, reason, frozenMs };
  },
};
