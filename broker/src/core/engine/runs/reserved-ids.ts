/** When runs take, share, keep and free their ids and sequences. */
import { counterOfKey, wireKey } from '../../protocol/key.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import type { Value } from '../../protocol/value-types.ts';
import { jobOptions } from '../../protocol/values/job-options.ts';
import { processInstanceCreation } from '../../protocol/values/process-instance.ts';
import { type IdReservation, idReservation } from '../../protocol/values/run-id.ts';
import type { Processing } from '../processing/processing.ts';
import { ownsRoutingKey } from '../routing/claims.ts';
import { decides } from '../routing/routing.ts';
import { type BusinessId, isInSequence } from '../state/creations.ts';
import { notesRequest, REQUEST_KEPT_MS } from '../state/requests.ts';
import { isUndoing, openRun } from './open-run.ts';
import {
  changeReservation,
  handBack,
  moveReservation,
  precedes,
  sendToOwner,
  sendToReservation,
  writeReservation,
} from './reservations.ts';

type Creation = Value<'PROCESS_INSTANCE_CREATION'>;

/** The ids that one partition holds: those of running jobs, and those that are kept after the end. */
export const RESERVED_IDS: SharedLimit = { sharedMax: 10_000_000, tenantShare: 10_000, totalMax: 12_500_000 };

/** An id is held for so long after the delay, in case the end of its run is lost with a cluster. Milliseconds. */
export const RUNNING_MS_MAX = 366 * 24 * 3_600_000;

/** Undefined: the id of the command is free. */
export function findReservation(p: Processing, creation: Creation): IdReservation | undefined {
  const held = p.state.runIds.get(p.state.runIds.keyOf(reservationOf(creation, 0)));
  return held !== undefined && held.deadline > p.nowMs ? held : undefined;
}

/** Tells the reservation in `runKey`, wherever it is, of a further run that shares it. */
export function shareReservation(p: Processing, creation: Creation, latestKey: bigint): void {
  sendToReservation(p, { ...reservationOf(creation, 0), latestKey });
}

/** Takes the id of a new run. */
export function reserveId(p: Processing, creation: Creation, timeToLive = runningMsOf(p, creation)): void {
  const requestId = notesRequest(creation) ? creation.requestId : '';
  const held = reservationOf(creation, timeToLive);
  const expired = p.state.runIds.keyOf(held);
  if (expired >= 0 && (creation.enqueued.ifExists !== 'KEEP' || creation.enqueued.debounceMs > 0)) keepRequest(p, creation);
  if (expired >= 0) writeReservation(p, 'RELEASED', expired, held);
  const taken = idReservation.copy(held);
  taken.requestId = requestId;
  taken.deadline = p.nowMs + timeToLive;
  writeReservation(p, 'HELD', p.nextKey(), taken);
}

function runningMsOf(p: Processing, { enqueued }: Creation): number {
  return Math.max(enqueued.delayMs, enqueued.atMs - p.nowMs) + RUNNING_MS_MAX;
}

/** The creation of a run in a sequence, changed so that it names the reservation of its id. */
export function idInSequence(creation: Creation): Creation {
  const { idScope, runKey } = creation.enqueued.inSequence;
  return { ...creation, requestId: '', enqueued: { ...creation.enqueued, idScope, runKey } };
}

/**
 * Takes the id of a new run in a sequence. If the reservations are elsewhere, a brief one here keeps out duplicates until that has got
 * there.
 */
export function reserveIdInSequence(p: Processing, created: Creation): void {
  const id = idInSequence(created);
  if (decides(p, id.businessId) && findReservation(p, created) !== undefined) return reserveId(p, id);
  reserveId(p, id, REQUEST_KEPT_MS);
  sendToOwner(p, reservationOf(id, runningMsOf(p, id)), true);
}

function keepIdInSequence(p: Processing, creation: Creation, isFreed: boolean): void {
  const kept = reservationOf(idInSequence(creation), isFreed ? 0 : creation.enqueued.keepIdMs);
  const isDecided = decides(p, creation.businessId);
  if (isDecided && ownsRoutingKey(p, creation.businessId)) return sendToReservation(p, kept);
  changeReservation(p, isDecided ? kept : { ...kept, timeToLive: Math.min(kept.timeToLive, REQUEST_KEPT_MS) });
  // A former owner is asked only while it has rows from before the change.
  sendToOwner(p, kept, false);
}

/** Must be called before an instance ends. Its id stays taken for `keepIdMs`, wherever it is held, unless it `isFreed` or debounced. */
export function keepId(p: Processing, processInstanceKey: number, isFreed = false): void {
  const row = p.state.creations.get(processInstanceKey);
  if (row === undefined || row.isCalled === true) return;
  if (row.value.enqueued.inSequence.id !== '') keepIdInSequence(p, row.value, isFreed);
  if (row.value.enqueued.runKey < 0n || isInSequence(row.value)) return;
  if (isShared(p, row.value, processInstanceKey)) return;
  const { debounceMs, keepIdMs, latestWins, keptUntilMs } = row.value.enqueued;
  const timeToLive = debounceMs > 0 ? keptUntilMs - p.nowMs : keepIdMs;
  if (isFreed || timeToLive <= 0) return giveIdUp(p, row.value, processInstanceKey);
  // A later call may have shortened the time for which the id was to note the request of the first.
  if ((latestWins || debounceMs > 0) && timeToLive < REQUEST_KEPT_MS) keepOwnRequest(p, row.value);
  const [reservation, ownKey] = [reservationOf(row.value, timeToLive), wireKey(p.config.partition, processInstanceKey)];
  sendToReservation(p, precedes(reservation.runKey, ownKey) ? { ...reservation, latestKey: ownKey } : reservation);
}

/** Another run that is still open gets the id. Without a reservation, a new owner of the id would not find it. */
function giveIdUp(p: Processing, creation: Creation, endingKey: number): void {
  const keys = p.state.creations.runningWith(creation).filter((key) => key !== endingKey);
  const { runKey } = creation.enqueued;
  const heir =
    keys.findLast((key) => reservationKeyOf(p, key) >= 0n && precedes(reservationKeyOf(p, key), runKey) && needsId(p, key)) ??
    inherit(p, creation, keys);
  if (heir === undefined) return freeId(p, creation);
  const [heirKey, ownKey] = [reservationKeyOf(p, heir), wireKey(p.config.partition, heir)];
  if (heirKey !== runKey) {
    keepOwnRequest(p, creation);
    handBack(p, reservationOf(creation, 0), heirKey);
  }
  if (heirKey === runKey || precedes(heirKey, ownKey))
    sendToReservation(p, { ...reservationOf(creation, 0), runKey: heirKey, latestKey: ownKey });
}

/** A debounced run has no reservation if another run had the id at its start. The newest gets one, unless a later run has taken the id. */
function inherit(p: Processing, creation: Creation, keys: readonly number[]): number | undefined {
  const isDebounced = (key: number): boolean => (p.state.creations.get(key)?.value.enqueued.debounceMs ?? 0) > 0;
  const heir = keys.findLast((key) => reservationKeyOf(p, key) < 0n && isDebounced(key) && needsId(p, key));
  if (heir === undefined || keys.some((key) => reservationKeyOf(p, key) >= 0n && needsId(p, key))) return undefined;
  const [reservation, ownKey] = [reservationOf(creation, 0), wireKey(p.config.partition, heir)];
  // A reservation can only be handed back to an earlier run, so a later one shares it.
  p.emit('RUN_ID', 'INHERITED', heir, { hold: precedes(ownKey, reservation.runKey) ? { ...reservation, runKey: ownKey } : reservation });
  return heir;
}

function reservationKeyOf(p: Processing, key: number): bigint {
  return p.state.creations.table.known(key).value.enqueued.runKey;
}

function needsId(p: Processing, key: number): boolean {
  const run = openRun(p, key);
  return run !== undefined && !isUndoing(p, run);
}

/** Whether a run of this partition, other than `exceptKey`, still needs the reservation in `runKey`. */
export function isShared(p: Processing, creation: Creation, exceptKey = -1): boolean {
  const { creations } = p.state;
  const shares = (key: number | undefined): boolean =>
    key !== exceptKey && creations.get(key)?.value.enqueued.runKey === creation.enqueued.runKey;
  if (isInSequence(creation)) return shares(creations.firstOfSequence(creation));
  return creations.runningWith(creation).some((key) => shares(key) && needsId(p, key));
}

/** Frees the id of a creation, wherever it is held, unless another run than that of its `runKey` has it. */
export function freeId(p: Processing, creation: Creation): void {
  keepOwnRequest(p, creation);
  sendToReservation(p, reservationOf(creation, 0));
}

/**
 * Notes that the runs of a reservation have ended, unless one later than `latestKey` has joined them. The id stays taken.
 * A former owner begins no runs, so it hands the reservation to the present one.
 */
export function markOver(p: Processing, reservation: IdReservation, latestKey: bigint, isFormerOwner: boolean): void {
  if (reservation.latestKey !== latestKey) return;
  const key = p.state.runIds.keyOf(reservation);
  if (isFormerOwner) moveReservation(p, key, reservation);
  else writeReservation(p, 'HELD', key, { ...reservation, isOver: true });
}

function keepOwnRequest(p: Processing, creation: Creation): void {
  if (findReservation(p, creation)?.runKey === creation.enqueued.runKey) keepRequest(p, creation);
}

/** An id that ends early cannot tell a repeat of its request any more, so that gets the row which {@link notesRequest} has saved. */
function keepRequest(p: Processing, creation: Creation): void {
  const reservation = findReservation(p, creation);
  if (reservation === undefined || reservation.requestId === '') return;
  const { runKey, requestId } = reservation;
  p.emit('PROCESS_INSTANCE_CREATION', 'JOINED', p.nextKey(), {
    ...creationWith(creation, runKey),
    requestId,
    processInstanceKey: counterOfKey(runKey),
  });
}

/** As much of a creation as names an id, and the run that holds it. */
export function creationWith({ tenantId, bpmnProcessId, businessId }: BusinessId, runKey = -1n, idScope = bpmnProcessId): Creation {
  return processInstanceCreation.codec.complete({
    tenantId,
    bpmnProcessId,
    businessId,
    enqueued: jobOptions.complete({ idScope, runKey }),
  });
}

function reservationOf({ tenantId, businessId, enqueued: { idScope, runKey } }: Creation, timeToLive: number): IdReservation {
  return idReservation.complete({ tenantId, idScope, businessId, runKey, latestKey: runKey, timeToLive });
}
