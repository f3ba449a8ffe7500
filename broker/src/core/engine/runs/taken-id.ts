/** What ENQUEUE does about the runs that have its id or its sequence. */

import { namesOfRun } from '../../protocol/job-definition.ts';
import { counterOfKey, wireKey } from '../../protocol/key.ts';
import { type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { isUntried } from '../../protocol/values/job.ts';
import type { IdReservation } from '../../protocol/values/run-id.ts';
import { announceJob } from '../jobs/jobs.ts';
import type { Processing } from '../processing/processing.ts';
import { isInSequence } from '../state/creations.ts';
import { isBlocked, isDelayed, type JobRow } from '../state/jobs.ts';
import { notesRequest } from '../state/requests.ts';
import { isUndoing, type OpenRun, openRun, openRunsWith, waitsForTurn } from './open-run.ts';
import { hasStayed } from './referrals.ts';
import { findReservation } from './reserved-ids.ts';
import { endRun } from './run-end.ts';
import { frozenOfSequence, isAway, joinsAway, sequenceOfId } from './sequences.ts';
import { setInput } from './set-input.ts';
import { delayOf, refuseQueue, runOptionsOf } from './start-job.ts';

type Creation = Value<'PROCESS_INSTANCE_CREATION'>;

/** `answered`: no run starts. `blocked`: the new run waits for its turn. `replacing`: it does, and then the earlier runs end. */
export type Admission = 'answered' | 'free' | 'blocked' | 'replacing' | Rejection;

export function admit(p: Processing, value: Creation): Admission {
  const reservation = findReservation(p, value);
  const isNew = reservation === undefined && !isInSequence(value) && p.state.creations.runningWith(value).length === 0;
  return isNew ? 'free' : admitBeside(p, value, reservation);
}

/** For a sequence, and for an id that is held or has an open run. */
function admitBeside(p: Processing, value: Creation, reservation: IdReservation | undefined): Admission {
  const { debounceMs, ifExists, latestWins } = value.enqueued;
  if (answerFromReservation(p, value, reservation)) return 'answered';
  if (debounceMs > 0 && !latestWins) return isOutOfReach(p, value, reservation) ? reservedElsewhere(value) : debounce(p, value);
  const { creations } = p.state;
  const running = isInSequence(value) ? creations.firstOfSequence(value) : lastRunning(p, value);
  const runKey = reservation?.latestKey ?? (running === undefined ? undefined : wireKey(p.config.partition, running));
  if (runKey === undefined) return 'free';
  // Its id is free, but its undo must not take back the work of the next run.
  if (reservation === undefined && running !== undefined && !isInSequence(value) && isUndoing(p, openRun(p, running)))
    return succeed(p, value);
  if (ifExists === 'KEEP')
    return isSharedSequence(value, reservation) ? keepInSequence(p, value, reservation, running) : keep(p, value, runKey, running);
  if (ifExists === 'FAIL' || (ifExists === 'RESTART' && running !== undefined))
    return rejection('ALREADY_EXISTS', `Expected the id '${value.businessId}' to be free, but run ${runKey} has it`);
  const isKnown = running !== undefined || hasEnded(p, value, reservation, runKey);
  if (!isKnown || (isAway(p, value) && !joinsAway(p, value))) return reservedElsewhere(value);
  return isInSequence(value) ? 'blocked' : succeed(p, value);
}

/** Whether the run that holds an id has certainly ended, given that this partition has no open one. */
function hasEnded(p: Processing, value: Creation, reservation: IdReservation | undefined, runKey: bigint): boolean {
  return !isInSequence(value) && (hasStayed(p, runKey) || (value.enqueued.debounceMs > 0 && reservation?.isOver === true));
}

/** Where the reservation has left, a run that shares it counts before a debounced one that does not. */
function lastRunning(p: Processing, value: Creation): number | undefined {
  const { creations } = p.state;
  const keys = creations.runningWith(value);
  const shares = (key: number): boolean => creations.table.known(key).value.enqueued.runKey >= 0n;
  return (keys.length > 1 && isAway(p, value) ? keys.findLast(shares) : undefined) ?? keys.at(-1);
}

/** Answers a repeat of the request that has taken the id, and returns true, if the command is one. */
function answerFromReservation(p: Processing, value: Creation, reservation: IdReservation | undefined): boolean {
  if (value.requestId === '') return false;
  const runKey =
    reservation === undefined ? openRunOfRequest(p, value) : reservation.requestId === value.requestId ? reservation.runKey : undefined;
  if (runKey === undefined) return false;
  const first = { ...joined(value, runKey), processInstanceKey: counterOfKey(runKey) };
  p.answer(p.compose('PROCESS_INSTANCE_CREATION', 'CREATED', -1, first));
  return true;
}

/**
 * A reservation takes its request along to a new owner, but a repeat comes to the run first. The request of a sequence has a row of its
 * own.
 */
function openRunOfRequest(p: Processing, value: Creation): bigint | undefined {
  const { creations } = p.state;
  const keys = isInSequence(value) ? [] : creations.runningWith(value);
  const key = keys.find((one) => {
    const first = creations.get(one)?.value;
    return first?.requestId === value.requestId && notesRequest(first);
  });
  return key === undefined ? undefined : wireKey(p.config.partition, key);
}

function keep(p: Processing, value: Creation, runKey: bigint, running: number | undefined): Admission {
  const isStopped = running === undefined ? hasStayed(p, runKey) : p.state.incidents.isAnyIn(running);
  p.answer(p.compose('PROCESS_INSTANCE_CREATION', 'JOINED', -1, { ...joined(value, runKey), isStopped }));
  return 'answered';
}

function isSharedSequence(value: Creation, reservation: IdReservation | undefined): reservation is IdReservation {
  return !isInSequence(value) && reservation !== undefined && reservation.latestKey !== reservation.runKey;
}

/** The latest run that has joined a reservation may have been canceled since. Only their partition knows which one is still open. */
function keepInSequence(p: Processing, value: Creation, { latestKey, isOver }: IdReservation, running: number | undefined): Admission {
  if (running !== undefined) return keep(p, value, wireKey(p.config.partition, running), running);
  return isOver || hasStayed(p, latestKey) ? keep(p, value, latestKey, running) : reservedElsewhere(value);
}

/** Whether a debounced run with the id may be on another partition, or on its way there. */
function isOutOfReach(p: Processing, value: Creation, reservation: IdReservation | undefined): boolean {
  if (p.state.creations.runningWith(value).length > 0) return isAway(p, value) && frozenOfSequence(p, value) !== undefined;
  // A former owner first hands a kept id over, so that the new run finds it.
  return reservation !== undefined && (value.claim === 'IF_HELD' || !(reservation.isOver || hasStayed(p, reservation.latestKey)));
}

export function reservedElsewhere({ businessId }: Creation): Rejection {
  const { id, sequence } = namesOfRun(businessId);
  return rejection(
    'ALREADY_EXISTS',
    `Expected the earlier runs of '${id || sequence}' on its partition, but the partitions or clusters have changed since they began: repeat the call when they have ended`,
    { name: 'HELD_ELSEWHERE' },
  );
}

function succeed(p: Processing, value: Creation): Admission {
  // The new run must share the reservation before the last of the others gives it up.
  if (value.enqueued.ifExists === 'REPLACE' && joinsAway(p, value)) return 'replacing';
  if (value.enqueued.ifExists === 'REPLACE') for (const { instance } of openRunsWith(p, value)) endRun(p, instance.key);
  const last = sequenceOfId(p, value).at(-1);
  if (last === undefined) return 'free';
  if (value.enqueued.latestWins) return last.job && isPending(p, last.job, last.jobKey) ? takeOver(p, last, last.job, value) : 'blocked';
  return waitsForTurn(last) ? replaceInput(p, last, value) : 'blocked';
}

/** Gives a run with the id that is still delayed the new input, options and time. */
function debounce(p: Processing, value: Creation): Admission {
  const latest = p.state.creations.runningWith(value).at(-1);
  const run = latest === undefined ? undefined : openRun(p, latest);
  if (run?.job === undefined || !isDelayed(run.job) || run.job.value.recurringTime <= p.nowMs) return 'free';
  p.emit('JOB', 'DELAYED', run.jobKey, renewed(p, run.job.value, value));
  return replaceInput(p, run, value);
}

/** Whether no handler has begun a run, nor the one that it continues. */
function isPending(p: Processing, { value, state }: JobRow, jobKey: number): boolean {
  if (!isUntried(value) || value.run.hasRestarted || p.state.journals.of(jobKey).size > 0) return false;
  return state === 'ACTIVATABLE' || state === 'PARKED' || isDelayed({ state, value });
}

/** Gives the pending run of the id the input, the options and the time of the call. */
function takeOver(p: Processing, run: OpenRun, row: JobRow, value: Creation): Admission {
  const crowded = refuseQueue(p, value, row.value.processDefinitionKey);
  if (crowded !== undefined) return crowded;
  const job = renewed(p, row.value, value);
  // The queues read the options of a job when it enters them, so a waiting one leaves them for a moment.
  p.emit('JOB', isBlocked(row) ? 'PARKED' : 'DELAYED', run.jobKey, job);
  if (!isBlocked(row) && job.recurringTime <= p.nowMs)
    announceJob(p, p.emit('JOB', 'RECURRED_AFTER_BACKOFF', run.jobKey, { ...job, recurringTime: -1 }).value);
  return replaceInput(p, run, value);
}

/** A job that has not begun, with the options and the time of a later call. */
function renewed(p: Processing, job: Value<'JOB'>, { enqueued, businessId }: Creation): Value<'JOB'> {
  const { attempts: retries, priority, backoffFromMs, backoffToMs } = enqueued;
  const isOld = job.enqueuedAt < 0;
  const recurringTime = p.nowMs + delayOf(p, enqueued, isOld ? p.nowMs : job.enqueuedAt);
  const run = isOld ? job.run : runOptionsOf(enqueued, businessId);
  return { ...job, retries, priority, backoffFromMs, backoffToMs, recurringTime, retryBackoff: -1, run };
}

function replaceInput(p: Processing, run: OpenRun, value: Creation): Admission {
  setInput(p, run, value.variables);
  p.answer(p.emit('PROCESS_INSTANCE_CREATION', 'JOINED', p.nextKey(), joined(value, wireKey(p.config.partition, run.instance.key))));
  return 'answered';
}

function joined(value: Creation, runKey: bigint): Creation {
  return { ...value, variables: '{}', enqueued: { ...value.enqueued, runKey } };
}
