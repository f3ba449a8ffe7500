/**
 * Keeps business ids unique across a change of the routing. A running instance stays where it is when the change gives its business id to
 * another partition; it is then a stray. The other partition gets a reservation of the id, a row that refuses a second instance until the
 * first has ended.
 */
import { partitionOfKey, wireKey } from '../../protocol/key.ts';
import { type IdReservation, idReservation } from '../../protocol/values/run-id.ts';
import { scheduleRoutingKey } from '../../protocol/values/schedule.ts';
import type { Processing } from '../processing/processing.ts';
import { decides } from '../routing/routing.ts';
import type { BusinessId, CreationRow } from '../state/creations.ts';
import { sendToOwner, sendToReservation } from './reservations.ts';
import { RUNNING_MS_MAX } from './reserved-ids.ts';

/** From this feature level, a change of the routing sends these reservations. */
export const STRAY_RESERVATIONS_LEVEL = 6;

/** Keeps these reservations apart from those of runs. */
const SCOPE_PREFIX = 'millrace:instance:';

/** Whether an instance's business id needs this protection. Enqueued jobs have reservations anyway, and scheduled instances may overlap. */
function isUnique(row: CreationRow | undefined): row is CreationRow {
  if (row === undefined || row.isCalled === true || row.value.businessId === '' || row.value.enqueued.idScope !== '') return false;
  return !row.value.businessId.startsWith(scheduleRoutingKey(''));
}

function reservationOf({ tenantId, bpmnProcessId, businessId }: BusinessId, runKey = -1n, timeToLive = 0): IdReservation {
  return idReservation.complete({ tenantId, idScope: SCOPE_PREFIX + bpmnProcessId, businessId, runKey, latestKey: runKey, timeToLive });
}

/** The reservation that another partition needs for an instance of this one; undefined if it needs none. */
export function reservationOfInstance(p: Processing, key: number): IdReservation | undefined {
  const row = p.state.creations.get(key);
  // A migration can give several instances one business id. Only the first gets a reservation.
  if (!isUnique(row) || p.state.creations.runningWith(row.value)[0] !== key) return undefined;
  return { ...reservationOf(row.value, wireKey(p.config.partition, key), RUNNING_MS_MAX), deadline: p.nowMs + RUNNING_MS_MAX };
}

/** Whether a reservation comes back to the partition of its instance, which does not need it. */
export function isOfOwnInstance(p: Processing, { idScope, runKey }: IdReservation): boolean {
  return idScope.startsWith(SCOPE_PREFIX) && partitionOfKey(runKey) === p.config.partition;
}

/** Whether an instance with the business id runs on another partition. */
export function runsElsewhere(p: Processing, id: BusinessId): boolean {
  const { runIds } = p.state;
  return (runIds.get(runIds.keyOf(reservationOf(id)))?.deadline ?? 0) > p.nowMs;
}

function isStray(p: Processing, row: CreationRow | undefined): row is CreationRow {
  return p.state.partition.level >= STRAY_RESERVATIONS_LEVEL && isUnique(row) && !decides(p, row.value.businessId);
}

/** Must be called when an instance ends, leaves the partition, or gets another process id. `row`: its creation before that. */
export function releaseBusinessId(p: Processing, key: number, row = p.state.creations.get(key)): void {
  if (isStray(p, row)) sendToReservation(p, reservationOf(row.value, wireKey(p.config.partition, key)));
}

/** Reserves the business id of an instance for the process that it was migrated to. */
export function reserveMigratedId(p: Processing, key: number): void {
  const reservation = isStray(p, p.state.creations.get(key)) ? reservationOfInstance(p, key) : undefined;
  if (reservation !== undefined) sendToOwner(p, reservation, true);
}
