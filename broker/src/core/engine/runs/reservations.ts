/**
 * Writes, changes and moves id reservations. A reservation is the row that keeps a second run from taking an id. It is on the partition
 * that the id is hashed to, the id's owner. A change for another partition or cluster travels as a delivery, which is repeated until it is
 * acknowledged. `reserved-ids.ts` decides when reservations change.
 */
import { partitionOfKey } from '../../protocol/key.ts';
import { deliveryOfReservation } from '../../protocol/legacy-reservations.ts';
import { type IdReservation, idReservation } from '../../protocol/values/run-id.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { dispatchMessage } from '../routing/fleet-deliveries.ts';
import { decides } from '../routing/routing.ts';

/** Old releases stored reservations as buffered messages. One engine step converts at most so many of them. */
export const MIGRATED_AT_ONCE_MAX = 1_000;

const NO_KEYS: readonly number[] = [];

export const runIdCommands: Processors<'RUN_ID'> = {
  MIGRATE(p) {
    p.emit('RUN_ID', 'MIGRATED', -1, { keys: p.state.runIds.legacyKeys(MIGRATED_AT_ONCE_MAX) });
    return undefined;
  },
};

export function writeReservation(p: Processing, intent: 'HELD' | 'RELEASED', key: number, reservation: IdReservation): void {
  p.emitWhole('RUN_ID', intent, key, { hold: reservation, keys: NO_KEYS });
}

/** Does {@link changeReservation} wherever the reservation is. */
export function sendToReservation(p: Processing, change: IdReservation): void {
  if (!decides(p, change.businessId) || !changeReservation(p, change)) dispatchMessage(p, deliveryOfReservation(change, false));
}

/**
 * Sends a reservation, or a change of it, straight to the id's present owner, without asking former owners on the way. `messageKey`: the
 * row that stays here until the acknowledgement.
 */
export function sendToOwner(p: Processing, reservation: IdReservation, isMoved: boolean, messageKey = -1): void {
  const { era = 0, clusters = [] } = p.state.fleet.list ?? {};
  dispatchMessage(p, { ...deliveryOfReservation(reservation, isMoved), messageKey, era, asked: clusters.map(({ id }) => id) });
}

/** Gives the reservation of a run back to an earlier run that is still open. */
export function handBack(p: Processing, reservation: IdReservation, earlierKey: bigint): void {
  sendToReservation(p, { ...reservation, latestKey: earlierKey, timeToLive: 1 });
}

/** Whether both keys are of one partition, and the first is the older one. */
export function precedes(key: bigint, other: bigint): boolean {
  return key < other && partitionOfKey(key) === partitionOfKey(other);
}

/**
 * Applies a change to a reservation, unless another run has the id by now. Returns false if the reservation is not on this partition. The
 * fields of `change` say what has happened:
 *
 * - With a time to live: the run `latestKey` has ended, and the id stays reserved for that time. If `latestKey` is older than `runKey`, the
 *   reservation returns to that run instead ({@link handBack}).
 * - Without one: the run `latestKey` joins the reservation. If `latestKey` equals `runKey`, the id is freed instead.
 */
export function changeReservation(p: Processing, change: IdReservation): boolean {
  const key = p.state.runIds.keyOf(change);
  const held = p.state.runIds.get(key);
  if (held === undefined || held.isLeaving) return false;
  const { runKey, latestKey, timeToLive } = change;
  if (held.runKey !== runKey) return true;
  // The row keeps its key, because the scan for ids that belong to other clusters visits each key only once.
  if (timeToLive > 0 && precedes(latestKey, runKey))
    writeReservation(p, 'HELD', key, { ...held, runKey: latestKey, latestKey, requestId: '' });
  else if (timeToLive > 0) {
    const kept = idReservation.copy(held);
    if (precedes(latestKey, held.latestKey) || latestKey !== runKey) kept.latestKey = latestKey;
    kept.deadline = p.nowMs + timeToLive;
    writeReservation(p, 'HELD', key, kept);
  } else if (latestKey === runKey) writeReservation(p, 'RELEASED', key, held);
  else if (!precedes(latestKey, held.latestKey)) writeReservation(p, 'HELD', key, { ...held, latestKey });
  return true;
}

/** Stores what has arrived at the id's owner: a moved reservation (`isMoved`), or a change that has met no reservation on its way. */
export function receiveReservation(p: Processing, sent: IdReservation, isMoved: boolean): void {
  if (isMoved ? isReservedAlready(p, sent) : sent.latestKey !== sent.runKey && sent.timeToLive <= 0) return;
  const [key, reservation] = [p.nextKey(), { ...sent, deadline: Math.min(Number.MAX_SAFE_INTEGER, p.nowMs + sent.timeToLive) }];
  writeReservation(p, 'HELD', key, reservation);
  if (reservation.timeToLive <= 0) writeReservation(p, 'RELEASED', key, reservation);
}

/** Whether the id is taken here. If a cluster's drain ends while a reservation is leaving, it returns and replaces the row that it left. */
function isReservedAlready(p: Processing, sent: IdReservation): boolean {
  const key = p.state.runIds.keyOf(sent);
  const held = p.state.runIds.get(key);
  if (held?.isLeaving !== true) return held !== undefined;
  writeReservation(p, 'RELEASED', key, held);
  return isReservedAlready(p, sent);
}

/** Sends a reservation away from a cluster that drains, or no longer owns its routing key. */
export function moveReservation(p: Processing, key: number, reservation: IdReservation): void {
  // A leaving row without a pending delivery was transferred from another partition. That one gets the acknowledgement, so the row can go.
  if (reservation.isLeaving ? p.state.fleetDeliveries.pending.total === 0 : reservation.deadline <= p.nowMs)
    writeReservation(p, 'RELEASED', key, reservation);
  else if (!reservation.isLeaving) sendToOwner(p, { ...reservation, timeToLive: reservation.deadline - p.nowMs }, true, key);
}
