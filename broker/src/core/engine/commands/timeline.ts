/**
 * Processors of TIMELINE, which serve backup and disaster recovery. A timeline is one unbroken history of a cluster.
 *
 * - NOTE_CAUSES records the positions in other partitions' logs that the next commands depend on, so that a restore is consistent.
 * - QUIESCE stops or reopens the intake of commands for the planned promotion of a standby cluster.
 * - RESUME ends the pause in which a partition starts after a restore.
 */
import { rejection } from '../../protocol/record.ts';
import { UNTIL_RESUME } from '../../protocol/values/timeline.ts';
import type { Processors } from '../processing/processing.ts';

export const timelineCommands: Processors<'TIMELINE'> = {
  NOTE_CAUSES(p, { value }) {
    p.answer(p.emitWhole('TIMELINE', 'CAUSES_NOTED', -1, value));
    return undefined;
  },
  QUIESCE(p, { value }) {
    if (!p.state.timeline.isBefore(value))
      return rejection('INVALID_STATE', `Expected the next phase of promotion ${value.attempt}, but ${value.intake} is over`);
    if (value.intake === 'OPEN') p.effects.push({ kind: 'resumed' });
    p.answer(p.emitWhole('TIMELINE', 'QUIESCED', -1, value));
    return undefined;
  },
  RESUME(p, { value }) {
    // A repeat is no fault: the operator asks all partitions again if one could not be reached.
    if (p.state.timeline.isPaused) p.effects.push({ kind: 'resumed' });
    const { lostUntil } = p.state.timeline;
    p.answer(p.emitWhole('TIMELINE', 'RESUMED', -1, { ...value, lostUntil: lostUntil === UNTIL_RESUME ? p.nowMs : lostUntil }));
    return undefined;
  },
};
