/** Raises a partition with the data of an old release to the lowest feature level at which this build processes commands. */
import { raiseLevel } from '../commands/partition.ts';
import type { Processing } from '../processing/processing.ts';

/** Far more keys than the commands that a leader can leave without events may use. */
export const SKIPPED_KEYS = 2 ** 32;

/**
 * Must come first in a step. Its events belong to that step, because a replay takes every event as proof that its command is processed.
 *
 * `isInherited`: a former leader has left the command without events. That leader may have answered it and the commands behind it,
 * with keys that this level would give to other things. So those keys are never used.
 */
export function raiseOldPartition(p: Processing, isInherited: boolean): void {
  const { command, levels, state } = p;
  if (state.partition.level >= levels.min || (command.valueType === 'PARTITION' && command.value.level >= levels.min)) return;
  raiseLevel(p, levels.min);
  // Every release takes the key of an event as used. Without causes, this event has no other effect.
  if (isInherited) p.emit('TIMELINE', 'CAUSES_NOTED', state.partition.lastKey + SKIPPED_KEYS, {});
}
