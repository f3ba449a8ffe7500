/** The command that raises the feature level, and its use by a single broker. */
import type { Problem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import { partition } from '../../../core/protocol/values/partition.ts';
import type { LocalReplica } from './local-replicas.ts';

/** The deployment partition also tells the others. */
export function raiseLevelCommand(level: number): AnyCommand {
  return { valueType: 'PARTITION', intent: 'RAISE_LEVEL', key: -1, value: partition.codec.complete({ level }) };
}

/** A single broker has nobody to wait for. An unused one needs no command: its partitions begin at the highest level. */
export async function raiseAlone(first: LocalReplica, level: number): Promise<Problem | undefined> {
  const state = first.state().partition;
  if (state.level >= level || !state.isUsed) return undefined;
  const answer = await first.partition.submit(raiseLevelCommand(level), { exempt: true });
  const problem = answer.kind === 'record' ? answer.record.rejectionReason : answer.reason;
  return problem === '' ? undefined : { problem };
}
