/**
 * When an activated job reaches no worker, the leader returns it with JOB YIELD, and does not repeat that command. If the job's instance is
 * moving or has moved to another partition by then, the move carries the return to the target. Otherwise the job would wait there for the
 * end of its lease.
 */
import { counterOfKey, NO_KEY } from '../../../protocol/key.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import type { Processing } from '../../processing/processing.ts';
import type { Move } from '../../state/moves.ts';

/** Most moves that one step opens again. */
const REOPENED_MAX = 1_000;

/** Adds a JOB YIELD to the move of its job, and returns whether it did. Only a yield that names its lease by deadline is safe to repeat. */
export function noteReturn(p: Processing, { key, value }: RecordOf<'JOB'>): boolean {
  const { deadline } = value;
  const row = deadline < 0 ? undefined : p.state.moves.departureOf(key);
  if (row === undefined || row.phase === 'WAITING' || row.value.returnedJobs.length >= row.value.keys.length) return false;
  if (!row.value.returnedJobs.some((job) => job.key === key && job.deadline === deadline))
    p.emit('INSTANCE_MOVE', 'JOB_RETURNED', counterOfKey(row.value.moveKey), { returnedJobs: [{ key, deadline }] });
  p.answer(p.compose('JOB', 'YIELDED', key, value));
  return true;
}

/** When a target cluster is removed, its moves end without an answer. If it comes back, it may lack the returns, so it gets them again. */
export function repeatReturns(p: Processing, clusterId: number): void {
  const moves = [...p.state.moves.departures.entries()].filter(
    ([, { phase, value }]) =>
      phase === 'SETTLED' && value.clusterId === clusterId && value.returnedJobs.some(({ deadline }) => deadline > p.nowMs),
  );
  for (const [key] of moves.slice(0, REOPENED_MAX)) p.emit('INSTANCE_MOVE', 'JOB_RETURNED', key, {});
}

/** The returned jobs with their keys at the target. Empty until the target has confirmed the move and named those keys. */
export function returnsForTarget({ returnedJobs, keys, otherKey }: Move): Move['returnedJobs'] {
  if (otherKey < 0n || returnedJobs.length === 0) return [];
  const counters = new Map(keys.map((pair) => [pair.key, counterOfKey(pair.otherKey)]));
  return returnedJobs.map(({ key, deadline }) => ({ key: counters.get(key) ?? NO_KEY, deadline }));
}

export function returnJobs(p: Processing, { returnedJobs }: Move): void {
  for (const { key, deadline } of returnedJobs) p.follow('JOB', 'YIELD', key, { deadline });
}
