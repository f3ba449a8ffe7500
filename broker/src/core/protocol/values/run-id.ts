/** Records about id reservations, which keep a second run from taking an id or a sequence. */
import { type FieldValue, flag, int, key, list, remoteKey, shape, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/** The reservation of an id, of a sequence, or of an id within a sequence. */
export const idReservation = shape({
  tenantId: text('<default>'),
  /** See the job option of this name. */
  idScope: text(),
  /** The id or the sequence. It decides which partition and cluster has the reservation. */
  businessId: text(),
  /** The key with which the run began that took the id. */
  runKey: remoteKey(),
  /** The same for the newest of the runs that share the reservation. */
  latestKey: remoteKey(),
  /** The request that took the id; empty unless the reservation notes it. See `notesRequest`. */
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

export type IdReservation = FieldValue<typeof idReservation>;

/** What tells one reservation from another. */
export type ReservationName = Pick<IdReservation, 'tenantId' | 'idScope' | 'businessId'>;

/**
 * RUN_ID: the partition has `hold` under the key of the record, or has it no longer. Users see HELD and RELEASED as the events of a
 * message. MIGRATED: the messages with these `keys` become reservations, under the same keys. INHERITED: the run with the key of the record
 * had no reservation, and now has the `runKey` of `hold`.
 */
export const runId = valueType({
  number: 243,
  level: 5,
  intents: { HELD: 0, RELEASED: 1, MIGRATE: 2, MIGRATED: 3, INHERITED: 4 },
  // Stored records call a reservation `hold`.
  fields: { hold: idReservation, keys: list(key()) },
});
