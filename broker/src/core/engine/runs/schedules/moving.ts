/**
 * Moves a schedule to the partition and cluster that its id is hashed to, after partitions or clusters have changed. It uses the protocol
 * that moves process instances: the schedule travels with its open run, or alone if it has none.
 */
import { wireKey } from '../../../protocol/key.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import type { InstanceRows } from '../../../protocol/values/instance-rows.ts';
import type { ScheduleValue } from '../../../protocol/values/schedule.ts';
import type { Processing } from '../../processing/processing.ts';
import type { Move } from '../../state/moves.ts';
import { type Backoff, backoffMs } from '../../state/resending.ts';
import { nameOfSchedule } from '../../state/schedules.ts';
import { clusterOfSchedule, isMisplaced } from './placement.ts';
import { ScheduleDraft, WAITING_MAX } from './schedule-draft.ts';
import { hasStarted, withSpan } from './started-times.ts';

const MOVE_BACKOFF: Backoff = { firstMs: 2_000, maxMs: 300_000 };
/**
 * After its run has blocked so many moves, a schedule leaves without the run. It cannot stay: gateways ask its former partition only for an
 * hour.
 */
const BLOCKED_MOVES_MAX = 8;
const RUN_OBSTACLES: ReadonlySet<Move['obstacle']> = new Set(['BANNED', 'SIGNAL', 'TOO_LARGE', 'NO_DEFINITION', 'SUSPENDED']);

export function moveSchedule(p: Processing, { key }: RecordOf<'SCHEDULE'>): undefined {
  const draft = ScheduleDraft.of(p, key);
  if (draft === undefined || !isMisplaced(p, draft.value)) return;
  const { progress } = draft;
  progress.moveAtMs = p.nowMs + backoffMs(MOVE_BACKOFF, progress.moves++);
  draft.save(progress.dueAtMs);
  const rootKey = needsRun(draft.value) ? progress.runKey : key;
  p.follow('INSTANCE_MOVE', 'MOVE', rootKey, { processInstanceKey: rootKey, clusterId: clusterOfSchedule(p, draft.value) });
}

/** Whether a schedule moves only together with its run. */
export function needsRun({ progress }: ScheduleValue): boolean {
  return progress.runKey >= 0 && progress.blockedMoves < BLOCKED_MOVES_MAX;
}

/** Must be called after a move was refused; counts the moves that the run has blocked. `wasSealed`: the rows had been sent already. */
export function scheduleStays(p: Processing, { processInstanceKey: rootKey, obstacle }: Move, wasSealed: boolean): void {
  const ofRun = p.state.schedules.ofRun(rootKey);
  const draft = ScheduleDraft.of(p, ofRun ?? rootKey);
  if (draft === undefined) return;
  const isBlocked = ofRun !== undefined && (RUN_OBSTACLES.has(obstacle) || (obstacle === 'BUSY' && !wasSealed));
  if (isBlocked && isMisplaced(p, draft.value)) draft.progress.blockedMoves++;
  draft.save(draft.progress.dueAtMs);
  // A run that was left behind may have ended meanwhile.
  if (ofRun === undefined) p.follow('SCHEDULE', 'TRIGGER', draft.key, {});
}

/**
 * At the target: returns the arriving schedules as they are to be stored. A local schedule of the same name, as after a restore, is removed
 * and merged into the arriving one.
 */
export function adoptSchedules(p: Processing, { schedules, elements }: InstanceRows): InstanceRows['schedules'] {
  return schedules.map(({ key, value }) => {
    const arriving = new ScheduleDraft(p, key, value);
    const { progress } = arriving;
    if (elements.length > 0) progress.lastRun = { ...progress.lastRun, instanceKey: wireKey(p.config.partition, progress.runKey) };
    else if (progress.runKey >= 0) arriving.runEnded('UNSPECIFIED');
    const copy = ScheduleDraft.of(p, p.state.schedules.keyOf(nameOfSchedule(value)));
    if (copy !== undefined) p.emit('SCHEDULE', 'REMOVED', copy.key, { scheduleId: value.scheduleId, tenantId: value.tenantId });
    const kept = copy === undefined ? arriving : merged(arriving, copy);
    p.follow('SCHEDULE', 'TRIGGER', key, {});
    return { key, value: { ...kept.value, progress: { ...kept.progress, moveAtMs: 0, moves: 0, blockedMoves: 0 } } };
  });
}

/** Merges two copies of a schedule. The one that was changed last wins, and no occurrence that either has started starts again. */
function merged(arriving: ScheduleDraft, copy: ScheduleDraft): ScheduleDraft {
  const [older, newer] = arriving.progress.changedAtMs > copy.progress.changedAtMs ? [copy, arriving] : [arriving, copy];
  const { progress } = newer;
  for (const span of older.progress.started) progress.started = withSpan(progress.started, span, newer.next);
  const waiting = new Set([...progress.waiting, ...(progress.isPaused ? [] : older.progress.waiting)]);
  progress.waiting = [...waiting].filter((timeMs) => !hasStarted(progress.started, timeMs)).slice(0, WAITING_MAX);
  progress.deferred = progress.deferred.filter((timeMs) => progress.waiting.includes(timeMs));
  if (older.progress.lastRun.timeMs > progress.lastRun.timeMs) {
    progress.lastRun = older.progress.lastRun;
    progress.runKey = older.progress.runKey;
  }
  return newer;
}
