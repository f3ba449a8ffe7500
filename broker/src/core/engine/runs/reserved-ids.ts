/**
 * Decides when runs take, share, keep and free the reservations of their ids. A run is the process instance of an enqueued job. A
 * reservation is the row that keeps a second run from taking an id. It is on the partition that the id is hashed to, the id's owner.
 *
 * A sequence, a named group of runs that execute one after another, is reserved like an id. Overlapping runs of one id can share a
 * reservation: they then have the same `runKey`, the key of the run that took it.
 */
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

/** Limit for the reservations of one partition: those of open runs, and those that are kept after the end. */
export const RESERVED_IDS: SharedLimit = { sharedMax: 10_000_000, tenantShare: 10_000, totalMax: 12_500_000 };

/** An open run's reservation expires so long after the run's delay, in case the news of its end is lost with a cluster. Milliseconds. */
export const RUNNING_MS_MAX = 366 * 24 * 3_600_000;

/** Undefined: the id of the command is free. */
export function findReservation(p: Processing, creation: Creation): IdReservation | undefined {
  const held = p.state.runIds.get(p.state.runIds.keyOf(reservationOf(creation, 0)));
  return held !== undefined && held.deadline > p.nowMs ? held : undefined;
}

/** Tells the reservation of a creation, wherever it is, that the run `latestKey` now shares it. */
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
 * Reserves the id that a new run has within its sequence. If the sequence's reservation is on another partition, the id's is sent there,
 * and a short-lived one here keeps out duplicates until it has arrived.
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
  // The present owner must get the news too, because a former owner is asked only while it has rows from before the change.
  sendToOwner(p, kept, false);
}

/**
 * Must be called before an instance ends. Its id stays reserved for `keepIdMs`, unless `isFreed` is set. A debounced run keeps the id only
 * for the time left from the completed run whose id it took.
 */
export function keepId(p: Processing, processInstanceKey: number, isFreed = false): void {
  const row = p.state.creations.get(processInstanceKey);
  if (row === undefined || row.isCalled === true) return;
  if (row.value.enqueued.inSequence.id !== '') keepIdInSequence(p, row.value, isFreed);
  if (row.value.enqueued.runKey < 0n || isInSequence(row.value)) return;
  if (isShared(p, row.value, processInstanceKey)) return;
  const { debounceMs, keepIdMs, latestWins, keptUntilMs } = row.value.enqueued;
  const timeToLive = debounceMs > 0 ? keptUntilMs - p.nowMs : keepIdMs;
  if (isFreed || timeToLive <= 0) return giveIdUp(p, row.value, processInstanceKey);
  // The reservation also deduplicates the first request. If a later call has shortened its life, that request needs a row of its own.
  if ((latestWins || debounceMs > 0) && timeToLive < REQUEST_KEPT_MS) keepOwnRequest(p, row.value);
  const [reservation, ownKey] = [reservationOf(row.value, timeToLive), wireKey(p.config.partition, processInstanceKey)];
  sendToReservation(p, precedes(reservation.runKey, ownKey) ? { ...reservation, latestKey: ownKey } : reservation);
}

/**
 * Passes the id to another open run that has it, or else frees it. Without a reservation, a new owner of the id would not find that run.
 */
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

/**
 * A debounced run has no reservation if another run had the id at its start. This gives one to the newest such run, and returns its key,
 * unless another open run has a reservation.
 */
function inherit(p: Processing, creation: Creation, keys: readonly number[]): number | undefined {
  const isDebounced = (key: number): boolean => (p.state.creations.get(key)?.value.enqueued.debounceMs ?? 0) > 0;
  const heir = keys.findLast((key) => reservationKeyOf(p, key) < 0n && isDebounced(key) && needsId(p, key));
  if (heir === undefined || keys.some((key) => reservationKeyOf(p, key) >= 0n && needsId(p, key))) return undefined;
  const [reservation, ownKey] = [reservationOf(creation, 0), wireKey(p.config.partition, heir)];
  // A reservation can only be renamed to an earlier run. So a later run shares it under the existing `runKey`.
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

/** Frees the id of a creation, wherever its reservation is, unless that has another `runKey` by now. */
export function freeId(p: Processing, creation: Creation): void {
  keepOwnRequest(p, creation);
  sendToReservation(p, reservationOf(creation, 0));
}

/**
 * Notes that the runs of a reservation have ended, unless a run later than `latestKey` has joined them. The id stays taken. A former owner
 * of the id starts no runs, so it sends the reservation to the present owner instead.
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

/**
 * A reservation can double as the record of its request ({@link notesRequest}). Before such a reservation ends early, this stores the
 * request in a row of its own, so that a repeat is still recognized.
 */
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
