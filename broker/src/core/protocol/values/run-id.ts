/** Records about the ids and sequences that runs hold. */
import { type FieldValue, flag, int, key, list, remoteKey, shape, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/** The hold of an id, of a sequence, or of an id within a sequence. */
export const idHold = shape({
  tenantId: text('<default>'),
  /** See the job option of this name. */
  idScope: text(),
  /** The id or the sequence. It decides which partition and cluster has the hold. */
  businessId: text(),
  /** The key with which the run began that took the id. */
  runKey: remoteKey(),
  /** The same for the newest of the runs that share the hold. */
  latestKey: remoteKey(),
  /** The request that took the id; empty unless the hold notes it. See `notesRequest`. */
  requestId: text(),
  /** Milliseconds that it had left when it came here. In a change: that it is to have left. */
  timeToLive: int(),
  /** Milliseconds since 1970. */
  deadline: int(-1),
  /** It is on its way to another cluster, and stays until that has it. */
  isLeaving: flag(),
  /** A gateway has found that its runs on a former owner have ended, so a debounce need not look there. */
  isOver: flag(),
  /** It has come from another cluster, which its exported records tell. */
  hasArrived: flag(),
});

export type Hold = FieldValue<typeof idHold>;

/** What tells one hold from another. */
export type HoldName = Pick<Hold, 'tenantId' | 'idScope' | 'businessId'>;

/**
 * RUN_ID: the partition has `hold` under the key of the record, or has it no longer. Users see HELD and RELEASED as the events of a
 * message. MIGRATED: the messages with these `keys` become holds, under the same keys. INHERITED: the run with the key of the record
 * had no hold, and now has the `runKey` of `hold`.
 */
export const runId = valueType({
  number: 243,
  level: 5,
  intents: { HELD: 0, RELEASED: 1, MIGRATE: 2, MIGRATED: 3, INHERITED: 4 },
  fields: { hold: idHold, keys: list(key()) },
});
