/**
 * Declares the records of disaster recovery. A *timeline* is one unbroken history of a cluster. A restore from a backup begins a new one,
 * and so does the *promotion* of a standby (a copy of the cluster at another site). A planned promotion loses nothing. A restore or a
 * forced promotion loses the work after the *cut*: the point of the log up to which it recovers.
 */
import { enumValue, int, list, shape, since } from '../field.ts';
import { valueType } from '../value-type.ts';

/** The feature level of planned promotions. */
export const PROMOTION_LEVEL = 2;

/** A value of `lostUntil`: the former cluster may still be running, and is assumed to stop only when this one is resumed. */
export const UNTIL_RESUME = -1;

/** The phases of one attempt at a planned promotion, in their order. */
export const INTAKES = ['CLOSING', 'CLOSED', 'OPEN'] as const;

/**
 * TIMELINE: what a partition records to make a restore consistent, and what a restore records in the partition.
 *
 * - NOTE_CAUSES precedes commands that other partitions have sent. For each sender, `causes` has the highest log position that has caused
 *   one of them. A restore includes these commands only if it also includes their causes.
 * - RESTORED is the first record after a restore, and pauses the partition until RESUMED. Its key is the last one that counts as used. The
 *   commands after `cutPosition` are lost, with all their effects. `cutTime` is the time of the last command that is not lost, in
 *   milliseconds since 1970, and `cutKey` is the last key that was issued before the cut. `promotion` says whether a standby has written
 *   the record. `lostUntil` is the latest time at which the former cluster may still have worked. RESUMED repeats it, so that schedules
 *   skip the times that may have started already. `cutKey` and `lostUntil` are 0 if nothing is lost.
 * - QUIESCE stops the partition for the planned promotion with the number `attempt`. With the `intake` CLOSING, the leader stops taking
 *   commands. CLOSED follows when it has processed the last one, and OPEN calls the attempt off.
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
