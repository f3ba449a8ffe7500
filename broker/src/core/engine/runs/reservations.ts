/** Writes, changes and moves id reservations, on this partition or through a delivery. `reserved-ids.ts` says when. */
import { partitionOfKey } from '../../protocol/key.ts';
import { deliveryOfReservation } from '../../protocol/legacy-reservations.ts';
import { type IdReservation, idReservation } from '../../protocol/values/run-id.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { dispatchMessage } from '../routing/fleet-deliveries.ts';
import { decides } from '../routing/routing.ts';

/** Most reservations that one step migrates. */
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

/** Asks no former owner. `messageKey`: the row that stays here until the acknowledgement. */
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
 * Changes a reservation, unless another run has the id. Returns false if it is not held here. With a time to live, `latestKey` is the run
 * that has ended last. Without one, it is a run that joins; or it is `runKey`, and the id is freed. See also {@link handBack}.
 */
export function changeReservation(p: Processing, change: IdReservation): boolean {
  const key = p.state.runIds.keyOf(change);
  const held = p.state.runIds.get(key);
  if (held === undefined || held.isLeaving) return false;
  const { runKey, latestKey, timeToLive } = change;
  if (held.runKey !== runKey) return true;
  // It keeps its key, because the search for held routing keys looks at each key once.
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

/** Takes what has reached the owner: a reservation that `isMoved`, or a change that has found none on its way. */
export function receiveReservation(p: Processing, sent: IdReservation, isMoved: boolean): void {
  if (isMoved ? isReservedAlready(p, sent) : sent.latestKey !== sent.runKey && sent.timeToLive <= 0) return;
  const [key, reservation] = [p.nextKey(), { ...sent, deadline: Math.min(Number.MAX_SAFE_INTEGER, p.nowMs + sent.timeToLive) }];
  writeReservation(p, 'HELD', key, reservation);
  if (reservation.timeToLive <= 0) writeReservation(p, 'RELEASED', key, reservation);
}

/** A reservation comes back if the drain ends while it is under way. Then it replaces the row that it has left. */
function isReservedAlready(p: Processing, sent: IdReservation): boolean {
  const key = p.state.runIds.keyOf(sent);
  const held = p.state.runIds.get(key);
  if (held?.isLeaving !== true) return held !== undefined;
  writeReservation(p, 'RELEASED', key, held);
  return isReservedAlready(p, sent);
}

/** Sends a reservation away from a cluster that drains, or no longer owns its routing key. */
export function moveReservation(p: Processing, key: number, reservation: IdReservation): void {
  // One that is leaving without a delivery has come from another partition, which gets the acknowledgement.
  if (reservation.isLeaving ? p.state.fleetDeliveries.pending.total === 0 : reservation.deadline <= p.nowMs)
    writeReservation(p, 'RELEASED', key, reservation);
  else if (!reservation.isLeaving) sendToOwner(p, { ...reservation, timeToLive: reservation.deadline - p.nowMs }, true, key);
}
