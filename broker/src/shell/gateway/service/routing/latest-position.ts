/** Finds the position that a look at the history must wait for before a command is judged by it. */
import type { PositionToken } from '../../../downstream/read-model/queries.ts';
import type { Partition } from '../../../partition/replica/partition.ts';

/**
 * Returns the last command that the leader has processed. A follower may be behind an answer that the caller already
 * has. Rejects with `SilentLeader`.
 */
export async function latestPosition(partition: Partition): Promise<PositionToken> {
  const { processedPosition } = (await partition.leaderStatus?.()) ?? partition.status();
  return { partitionId: partition.number, position: BigInt(processedPosition) };
}
