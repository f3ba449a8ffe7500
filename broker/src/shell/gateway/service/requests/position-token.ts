/**
 * Position tokens say where a command was written. A later read can wait until it sees this
 * position.
 */
import type { PositionToken } from '@millrace/proto/v1/position';
import type { Partition } from '../../../partition/replica/partition.ts';

/** Returns the token of a position. */
export function positionToken(partition: Partition, position: number): PositionToken {
  return { partitionId: partition.number, position: BigInt(position) };
}
