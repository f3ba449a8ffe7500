/**
 * Keeps each run that ends as failed in the state, so that it can be read and retried, and processes the commands of FAILED_RUN. A run is
 * the process instance of an enqueued job.
 *
 * A retry starts a new run. It first seals the failed run, which stops further messages to it, and then replaces its row with a link to the
 * new key. Runs of today's format 2027 stay until they expire; only old ones of format 0 are dropped to make room.
 */
import { jobTypeOfProcess } from '../../protocol/job-definition.ts';
import { jobIdOf } from '../../protocol/job-id.ts';
import { counterOfKey } from '../../protocol/key.ts';
import { type Rejection, rejection } from '../../protocol/record.ts';
import { sharesRoutingKeys } from '../../protocol/routing-key-owner.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { FailedRun } from '../../protocol/values/failed-run.ts';
import { jobOptions, RUN_KEEP_MS_MIN } from '../../protocol/values/job-options.ts';
import { isAllowed } from '../../protocol/values/schedule.ts';
import type { EngineConfig, Processing, Processors } from '../processing/processing.ts';
import { sharedList } from '../routing/claims.ts';
import { decides } from '../routing/routing.ts';
import type { BusinessId } from '../state/creations.ts';
import type { FailedRunRow, JobType } from '../state/failed-runs.ts';
import { REQUEST_KEPT_MS } from '../state/requests.ts';
import { openRun, viewOfRun } from './open-run.ts';
import { hasStayed } from './referrals.ts';
import { creationWith, findReservation } from './reserved-ids.ts';

/** Size limit for the failed runs of one partition. Above it, the oldest runs of format 0 are dropped, and remain only in the history. */
const FAILED_RUNS_BYTES_MAX = 256 * 1024 * 1024;
/** Operators are warned above this share of the limit. */
const WARNING_SHARE = 0.8;
/** Above the limit, new runs of a job type are refused if its failed runs take this share of the limit, or the average of all types. */
const FILLING_SHARE = 0.1;
/** How long a seal lasts. A repeated retry gets the first one's run while its request id is known, so no message may be added meanwhile. */
const SEALED_MS = REQUEST_KEPT_MS + 60_000;
/** Most concurrent retries of one run that a seal names. With more, none can lift the seal, and it lasts until it expires. */
const SEALS_MAX = 32;
/** The longest time for which a run is kept, unless the broker's `--keep` has an age. Milliseconds. */
export const KEEP_MS_DEFAULT = 30 * 24 * 3_600_000;
/** How long the old key of a retried run leads to the new one, however short its `keep` is. A link has no user data. */
const LINK_KEEP_MS = 30 * 24 * 3_600_000;
/** Links of one partition. They have a limit of their own, so that a bulk retry displaces no failed run. */
const LINKS_MAX = 100_000;
/** Limits for one command that lists or expires failed runs. */
const PAGE = { runsMax: 500, bytesMax: 1024 * 1024 };

type Asked = Value<'FAILED_RUN'>;

/** Stores a failed run, and must be called before it is terminated. A called run is not stored, because only its caller can be retried. */
export function keepFailedRun(p: Processing, key: number, error: string): void {
  const run = openRun(p, key);
  if (run?.job === undefined || run.instance.parentProcessInstanceKey >= 0) return;
  const { failedRunKeepMs = KEEP_MS_DEFAULT, partition } = p.config;
  const { tenantId, bpmnProcessId, priority, backoffFromMs, backoffToMs, wasCutOff, run: own } = run.job.value;
  const { keepFailedMs } = own;
  const view = { ...viewOfRun(p, run, false), state: 'FAILED', error, isUndoing: false } as const;
  const id = { tenantId, bpmnProcessId, businessId: view.businessId, idInSequence: view.idInSequence };
  // Runs with one id can overlap, and then the later one may have failed first.
  const other = p.state.failedRuns.withId(id)?.value;
  const isOutdated = other !== undefined && other.processInstanceKey > key;
  p.emit('FAILED_RUN', 'KEPT', key, {
    processInstanceKey: key,
    tenantId,
    bpmnProcessId,
    view,
    endedAt: p.nowMs,
    expiresAt: p.nowMs + Math.max(RUN_KEEP_MS_MIN, keepFailedMs < 0 ? failedRunKeepMs : Math.min(keepFailedMs, failedRunKeepMs)),
    // The view has the queue.
    options: jobOptions.complete({ ...own, priority, backoffFromMs, backoffToMs, queue: '' }),
    jobId: jobIdOf(partition, run.jobKey, run.job.value),
    wasCutOff,
    isSuperseded: isOutdated || hasOpenSuccessor(p, id, view, key),
    isOutdated,
  });
  stayWithinLimit(p);
}

/** Whether a later run with the same id is open. Ids within a sequence are skipped: their reservation refuses the retry anyway. */
function hasOpenSuccessor(p: Processing, id: BusinessId, { idInSequence }: Asked['view'], key: number): boolean {
  const latest = idInSequence === '' ? p.state.creations.runningWith(id).at(-1) : undefined;
  return latest !== undefined && latest > key;
}

export function failedRunBytesMax(config: EngineConfig): number {
  return config.failedRunBytesMax ?? FAILED_RUNS_BYTES_MAX;
}

export function stayWithinLimit(p: Processing): void {
  const { failedRuns } = p.state;
  const [{ bytes }, bytesMax] = [failedRuns.totals, failedRunBytesMax(p.config)];
  if (bytes > WARNING_SHARE * bytesMax) p.effects.push({ kind: 'failedRunsPileUp', bytes, bytesMax });
  while (failedRuns.totals.bytes > bytesMax) {
    const row = failedRuns.oldestOfFormat0();
    if (row === undefined) return;
    drop(p, row);
  }
}

/**
 * Refuses a new run of a job type that fills the limit. Above the limit only runs of format 2027 are left, and these are counted by type,
 * so at least one type reaches the average and is refused.
 */
export function refuseWhileFull(p: Processing, type: JobType): Rejection | undefined {
  const { failedRuns } = p.state;
  const [{ bytes, types }, bytesMax] = [failedRuns.totals, failedRunBytesMax(p.config)];
  if (bytes <= bytesMax || failedRuns.bytesOfType(type) < Math.min(FILLING_SHARE * bytesMax, bytes / types)) return undefined;
  return rejection(
    'INVALID_STATE',
    `Expected at most ${bytesMax} bytes of failed runs in partition ${p.config.partitionId}, but there are ${bytes}, and ${failedRuns.bytesOfType(type)} of them are of '${jobTypeOfProcess(type.bpmnProcessId)}': retry or delete those, with 'millrace runs retry-all' or 'millrace runs delete-all'`,
  );
}

/** Does nothing for a key that is not that of a kept run. */
export function dropFailedRun(p: Processing, key: number): void {
  const row = p.state.failedRuns.ofRun(key);
  if (row !== undefined) drop(p, row);
}

function drop(p: Processing, { value: { processInstanceKey, tenantId, bpmnProcessId } }: FailedRunRow): void {
  p.emit('FAILED_RUN', 'DROPPED', processInstanceKey, { processInstanceKey, tenantId, bpmnProcessId });
}

/** Replaces a retried run with a link to the key of its retry. Returns the event RUN LINKED. */
export function linkRun(p: Processing, key: number, type: JobType, nextKey: bigint): ReturnType<Processing['emit']> {
  const { failedRuns } = p.state;
  const kept = failedRuns.ofRun(key)?.value;
  const { tenantId, bpmnProcessId } = kept ?? type;
  const run = { processInstanceKey: key, tenantId, bpmnProcessId };
  if (kept?.nextKey !== nextKey) {
    const oldest = failedRuns.totals.links < (p.config.runLinksMax ?? LINKS_MAX) ? undefined : failedRuns.oldestLink();
    if (oldest !== undefined) drop(p, oldest);
    const expiresAt = Math.max(kept?.expiresAt ?? 0, p.nowMs + LINK_KEEP_MS);
    p.emit('FAILED_RUN', 'LINKED', key, { ...run, nextKey, expiresAt, endedAt: kept?.endedAt ?? -1 });
  }
  return p.emit('RUN', 'LINKED', key, { ...run, otherKey: nextKey });
}

/**
 * Seals a failed run for the retry with the request id `retry`. The retry copies the unread messages, so no more may arrive until the run
 * is linked. Returns the run, unless it is gone or was retried already.
 */
export function sealFailedRun(p: Processing, key: number, retry: string): Asked | undefined {
  const kept = p.state.failedRuns.ofRun(key)?.value;
  if (kept === undefined || kept.nextKey >= 0n) return undefined;
  const { tenantId, bpmnProcessId } = kept;
  const earlier = p.nowMs < kept.sealedUntil ? kept.sealedBy : [];
  const sealedBy = earlier.length < SEALS_MAX ? [...earlier, retry] : [''];
  p.emit('FAILED_RUN', 'SEALED', key, { processInstanceKey: key, tenantId, bpmnProcessId, sealedUntil: p.nowMs + SEALED_MS, sealedBy });
  return kept;
}

/** Takes back the seal of a retry that has started no run. Those of other retries stay. Returns the run if it has that seal. */
export function unsealFailedRun(p: Processing, key: number, retry: string): Asked | undefined {
  const kept = p.state.failedRuns.ofRun(key)?.value;
  if (retry === '' || kept?.sealedBy.includes(retry) !== true) return undefined;
  const { tenantId, bpmnProcessId } = kept;
  const sealedBy = kept.sealedBy.filter((other) => other !== retry);
  const sealedUntil = sealedBy.length === 0 ? -1 : kept.sealedUntil;
  p.emit('FAILED_RUN', 'SEALED', key, { processInstanceKey: key, tenantId, bpmnProcessId, sealedUntil, sealedBy });
  return kept;
}

export const failedRunCommands: Processors<'FAILED_RUN'> = {
  GET(p, { value: asked }) {
    const { runs, cursor } = asked.cursor < 0 ? { runs: oneRun(p, asked), cursor: -1 } : pageOf(p, asked);
    const visible = runs.filter((run) => isAllowed(asked.scopes, run.tenantId, run.bpmnProcessId));
    const found = visible.map((run) => (asked.withJournal ? run : { ...run, checkpoint: '', entries: [] }));
    p.answer(p.compose('FAILED_RUN', 'ANSWERED', -1, { found, cursor, lastCursor: p.state.failedRuns.totals.lastKey }));
    return undefined;
  },
  EXPIRE(p) {
    for (let [count, bytes] = [0, 0]; count < PAGE.runsMax && bytes < PAGE.bytesMax; count++) {
      const row = p.state.failedRuns.firstExpired(p.nowMs);
      if (row === undefined) break;
      bytes += row.bytes;
      drop(p, row);
    }
    return undefined;
  },
};

/** Finds a failed run by its id, or without one by its key. An id stops naming a failed run once a later run has used it. */
export function namedFailedRun({ state: { failedRuns } }: Processing, key: number, id: BusinessId): Asked | undefined {
  if (id.businessId === '') return failedRuns.ofRun(key)?.value;
  const run = failedRuns.withId(id)?.value;
  return run?.isSuperseded ? undefined : run;
}

/** Whether later runs of an id may have begun on another partition or cluster. In a fleet, an id can change its owner and return. */
export function mayHaveRunsElsewhere(p: Processing, businessId: string): boolean {
  return !decides(p, businessId) || (sharedList(p)?.clusters.filter(sharesRoutingKeys).length ?? 0) > 1;
}

/**
 * Whether the id of a failed run is reserved by a run that may be later, or open on another partition. A reservation alone does not prove
 * that, because a debounced run leaves the reservation with an earlier run.
 */
export function mayBeReservedByAnother(p: Processing, run: FailedRun): boolean {
  const reservation = findReservation(p, creationWith({ ...run, businessId: run.view.businessId }));
  return (
    reservation !== undefined && !(hasStayed(p, reservation.latestKey) && counterOfKey(reservation.latestKey) < run.processInstanceKey)
  );
}

function oneRun(p: Processing, asked: Asked): readonly FailedRun[] {
  const run = namedFailedRun(p, asked.processInstanceKey, { ...asked, businessId: asked.view.businessId });
  if (run === undefined) return [];
  const { businessId } = run.view;
  const isOutdated = run.isOutdated || hasOpenSuccessor(p, { ...run, businessId }, run.view, run.processInstanceKey);
  return [{ ...run, isOutdated, isAway: businessId !== '' && (mayHaveRunsElsewhere(p, businessId) || mayBeReservedByAnother(p, run)) }];
}

function pageOf(
  p: Processing,
  { cursor, isBackward, endedUntil }: Asked,
): { readonly runs: readonly FailedRun[]; readonly cursor: number } {
  const { failedRuns } = p.state;
  const isLate = (row: FailedRunRow | undefined): boolean => row === undefined || (endedUntil >= 0 && row.value.endedAt > endedUntil);
  const runs: FailedRun[] = [];
  if (isLate(failedRuns.firstFailed())) return { runs, cursor: -1 };
  let [count, bytes] = [0, 0];
  for (const [place, row] of failedRuns.from(isBackward ? cursor || failedRuns.totals.lastKey : cursor, PAGE.runsMax + 1, isBackward)) {
    bytes += row.bytes;
    if (count === PAGE.runsMax || (count > 0 && bytes > PAGE.bytesMax)) return { runs, cursor: place };
    count++;
    if (!isLate(row)) runs.push({ ...row.value, place });
    else if (!isBackward) break;
  }
  return { runs, cursor: -1 };
}
