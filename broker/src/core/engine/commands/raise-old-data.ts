/**
 * Raises a partition with the data of an old release to the lowest feature level at which this build processes commands. The feature level
 * says which records and formats may be written.
 */
import { raiseLevel } from '../commands/partition.ts';
import type { Processing } from '../processing/processing.ts';

/** Far more keys than a former leader can have given out for commands whose events never reached the log. */
export const SKIPPED_KEYS = 2 ** 32;

/**
 * Must come first in an engine step. Its events belong to that step, because a replay takes any event as proof that its command was
 * processed.
 *
 * `isInherited`: a former leader has committed the command, but not its events. That leader may have answered this and later commands with
 * keys that the new level would give to other things. So those keys are skipped.
 */
export function raiseOldPartition(p: Processing, isInherited: boolean): void {
  const { command, levels, state } = p;
  if (state.partition.level >= levels.min || (command.valueType === 'PARTITION' && command.value.level >= levels.min)) return;
  raiseLevel(p, levels.min);
  // Every release treats the key of an event as used. This event has an empty value, so that is its only effect.
  if (isInherited) p.emit('TIMELINE', 'CAUSES_NOTED', state.partition.lastKey + SKIPPED_KEYS, {});
}
