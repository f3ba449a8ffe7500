/** Finds the log position that a query of the history must wait for, so that its answer is current enough to decide about a command. */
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
