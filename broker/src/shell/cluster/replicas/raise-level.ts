/** The command that raises the feature level, which decides what records and formats may be written, and its use by a single broker. */
import type { Problem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { partition } from '../../../core/protocol/values/partition.ts';
import type { LocalReplica } from './local-replicas.ts';

/** Send it to partition 1, which passes the new level on to the other partitions. */
export function raiseLevelCommand(level: number): AnyCommand {
  return { valueType: 'PARTITION', intent: 'RAISE_LEVEL', key: -1, value: partition.codec.complete({ level }) };
}

/**
 * Raises the level of a single broker, which has no other members to wait for. A broker that has never been used needs no command, because
 * its partitions begin at the highest level.
 */
export async function raiseAlone(first: LocalReplica, level: number): Promise<Problem | undefined> {
  const state = first.state().partition;
  if (state.level >= level || !state.isUsed) return undefined;
  const answer = await first.partition.submit(raiseLevelCommand(level), { exempt: true });
  const problem = answer.kind === 'record' ? answer.record.rejectionReason : answer.reason;
  return problem === '' ? undefined : { problem };
}
