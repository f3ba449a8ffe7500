/**
 * A leader gives a job back that has reached no worker, and does not repeat that. If the instance is frozen or has left by
 * then, its move carries the return. Otherwise the job would wait for the end of its lease.
 */
import { counterOfKey, NO_KEY } from '../../../protocol/key.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import type { Processing } from '../../processing/processing.ts';
import type { Move } from '../../state/moves.ts';

/** Most moves that one step opens again. */
const REOPENED_MAX = 1_000;

/** Takes a JOB YIELD over, and returns whether it did. Only one with a deadline can be repeated safely. */
export function noteReturn(p: Processing, { key, value }: RecordOf<'JOB'>): boolean {
  const { deadline } = value;
  const row = deadline < 0 ? undefined : p.state.moves.departureOf(key);
  if (row === undefined || row.phase === 'WAITING' || row.value.returnedJobs.length >= row.value.keys.length) return false;
  if (!row.value.returnedJobs.some((job) => job.key === key && job.deadline === deadline))
    p.emit('INSTANCE_MOVE', 'JOB_RETURNED', counterOfKey(row.value.moveKey), { returnedJobs: [{ key, deadline }] });
  p.answer(p.compose('JOB', 'YIELDED', key, value));
  return true;
}

/** A move is settled without an answer when its target is removed. If that comes back, it may lack the returns, so it gets them again. */
export function repeatReturns(p: Processing, clusterId: number): void {
  const moves = [...p.state.moves.departures.entries()].filter(
    ([, { phase, value }]) =>
      phase === 'SETTLED' && value.clusterId === clusterId && value.returnedJobs.some(({ deadline }) => deadline > p.nowMs),
  );
  for (const [key] of moves.slice(0, REOPENED_MAX)) p.emit('INSTANCE_MOVE', 'JOB_RETURNED', key, {});
}

/** The returned jobs with the counters of the target. None before its verdict. */
export function returnsForTarget({ returnedJobs, keys, otherKey }: Move): Move['returnedJobs'] {
  if (otherKey < 0n || returnedJobs.length === 0) return [];
  const counters = new Map(keys.map((pair) => [pair.key, counterOfKey(pair.otherKey)]));
  return returnedJobs.map(({ key, deadline }) => ({ key: counters.get(key) ?? NO_KEY, deadline }));
}

export function returnJobs(p: Processing, { returnedJobs }: Move): void {
  for (const { key, deadline } of returnedJobs) p.follow('JOB', 'YIELD', key, { deadline });
}
