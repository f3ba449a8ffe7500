/**
 * Declares the records of id reservations, which keep a second run (an enqueued job) from taking an id that is in use. The name of a
 * sequence (runs that execute one after another) is reserved in the same way. A reservation lives on the partition and cluster that its id
 * hashes to. When partitions or clusters change, it moves to the new owner, while its runs stay where they are.
 */
import { type FieldValue, flag, int, key, list, remoteKey, shape, text } from '../field.ts';
import { valueType } from '../value-type.ts';

/** The reservation of an id, of a sequence, or of an id within a sequence. */
export const idReservation = shape({
  tenantId: text('<default>'),
  /** The scope within which the id is unique: usually the process of the job type. */
  idScope: text(),
  /** The id or the sequence. It decides which partition and cluster has the reservation. */
  businessId: text(),
  /** The first key of the run that took the id. A run's key changes when it moves. */
  runKey: remoteKey(),
  /** The same for the newest of the runs that share the reservation. */
  latestKey: remoteKey(),
  /** The request that took the id, if the reservation lasts long enough to deduplicate that request, which saves a row. Otherwise empty. */
  requestId: text(),
  /** The milliseconds that it had left when it came to this partition. In an update: the milliseconds that it is to have left. */
  timeToLive: int(),
  /** Milliseconds since 1970. */
  deadline: int(-1),
  /** It is on its way to another cluster, and stays until that has it. */
  isLeaving: flag(),
  /** A gateway has found that its runs, which were on the id's former owner, have ended. So a debounced enqueue need not look there. */
  isOver: flag(),
  /** It has come from another cluster. Its exported records show that. */
  hasArrived: flag(),
});

export type IdReservation = FieldValue<typeof idReservation>;

/** What tells one reservation from another. */
export type ReservationName = Pick<IdReservation, 'tenantId' | 'idScope' | 'businessId'>;

/**
 * RUN_ID: HELD stores the reservation `hold` under the key of the record, and RELEASED removes it. Old releases stored reservations as
 * buffered messages, so exporters see both as events of a message. MIGRATED: the old messages with these `keys` become reservations, under
 * the same keys. INHERITED: the run with the key of the record had no reservation, and now has the one with the `runKey` of `hold`.
 */
export const runId = valueType({
  number: 243,
  level: 5,
  intents: { HELD: 0, RELEASED: 1, MIGRATE: 2, MIGRATED: 3, INHERITED: 4 },
  // Stored records call a reservation `hold`.
  fields: { hold: idReservation, keys: list(key()) },
});
