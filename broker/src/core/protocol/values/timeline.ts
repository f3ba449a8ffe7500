/** Records that let a cluster be restored to a point in time, and that say when it was. */
import { enumValue, int, list, shape, since } from '../field.ts';
import { valueType } from '../value-type.ts';

/** The feature level of planned promotions. */
export const PROMOTION_LEVEL = 2;

/** As `lostUntil`: the former timeline may go on until this one is resumed. */
export const UNTIL_RESUME = -1;

/** The phases of one attempt at a planned promotion, in their order. */
export const INTAKES = ['CLOSING', 'CLOSED', 'OPEN'] as const;

/**
 * TIMELINE: the place of a partition in the life of its cluster.
 *
 * - NOTE_CAUSES stands in front of commands of other partitions. `causes` has the highest position of each sender that
 *   has caused one of them. A restore includes these commands only if it includes their causes.
 * - RESTORED is the first record after a restore, and pauses the partition until RESUMED. Its key is the last one that
 *   counts as used. What followed from commands behind `cutPosition` has not happened. `cutTime` is the time of the last
 *   command that has, in milliseconds since 1970. `promotion` says whether a standby has written it. `lostUntil`: how long the
 *   former timeline may have run; 0 if nothing is lost. RESUMED repeats it for the schedules. `cutKey`: the last key
 *   that was given out before the cut; 0 if nothing is lost.
 * - QUIESCE prepares the `attempt` at a planned promotion. From the `intake` CLOSING on, the leader takes no commands. CLOSED
 *   follows the last one, and OPEN calls the attempt off.
 */
export const timeline = valueType({
  number: 215,
  level: 1,
  intents: { NOTE_CAUSES: 0, CAUSES_NOTED: 1, RESTORED: 2, RESUME: 3, RESUMED: 4, QUIESCE: 5, QUIESCED: 6 },
  intentLevels: { QUIESCE: PROMOTION_LEVEL, QUIESCED: PROMOTION_LEVEL },
  fields: {
    causes: list(shape({ partitionId: int(), position: int() })),
    cutPosition: int(),
    cutTime: int(),
    promotion: since(PROMOTION_LEVEL, enumValue(['NONE', 'PLANNED', 'FORCED'], 'NONE')),
    attempt: since(PROMOTION_LEVEL, int()),
    intake: since(PROMOTION_LEVEL, enumValue(INTAKES, 'OPEN')),
    lostUntil: since(3, int()),
    cutKey: since(3, int()),
  },
});
