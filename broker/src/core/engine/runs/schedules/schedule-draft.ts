/**
 * Decides which times of a schedule start a run, wait or are skipped. A "time" is one occurrence of the schedule.
 *
 * The setting `overlap` governs a time that comes while the last run is open, and `missed` a time that is overdue, as after an outage. The
 * backlog consists of past times that a backfill or an outage has added. A regular time that has to wait behind the backlog is deferred.
 */

import { firstTimes, lastTimes, type Recurrence, recurrenceOf } from '../../../model/time/recurrence.ts';
import { wireKey } from '../../../protocol/key.ts';
import { isProblem } from '../../../protocol/problem.ts';
import { hashOf } from '../../../protocol/routing-key-owner.ts';
import { type ScheduleProgress, type ScheduleSettings, type ScheduleValue, scheduleProgress } from '../../../protocol/values/schedule.ts';
import { instanceValue } from '../../processing/element-context.ts';
import type { Processing } from '../../processing/processing.ts';
import { openRun } from '../open-run.ts';
import { areSchedulesHeld, mayHaveCopy } from './placement.ts';
import { isRetrying, waitsForWorker } from './run-obstacle.ts';
import { startRun } from './start-run.ts';
import { hasStarted, withSpan } from './started-times.ts';

/** WAITING_MAX limits the waiting times after a backfill. QUEUED_MAX limits the regular times that may wait on top of the backlog. */
export const WAITING_MAX = 1_000;
export const QUEUED_MAX = 100;
/** Most missed times that `missed: ALL` starts. */
export const CAUGHT_UP_MAX = 100;
/** A time that has been due for longer is missed, and the delay counts as an outage. Milliseconds. */
const LATE_MS = 60_000;
/** How long missed times wait for a copy of the schedule to arrive from another cluster, which may have started them. Milliseconds. */
const COPY_WAIT_MS = 30_000;
const STARTS_PER_STEP_MAX = 10;
/** Of the times that an outage or a restore leaves out, at most so many are counted as skipped. */
const COUNTED_MAX = 100;
/** Longest error of a run, in UTF-16 units. */
export const ERROR_LENGTH_MAX = 500;

/** One schedule while a command changes it. {@link save} writes the result. */
export class ScheduleDraft {
  readonly key: number;
  readonly value: ScheduleValue;
  readonly progress: { -readonly [Name in keyof ScheduleProgress]: ScheduleProgress[Name] };
  readonly next: Recurrence;
  readonly #p: Processing;

  constructor(p: Processing, key: number, value: ScheduleValue) {
    this.#p = p;
    this.key = key;
    this.value = value;
    this.progress = scheduleProgress.copy(value.progress);
    const next = recurrenceOf(value.settings);
    this.next = isProblem(next) ? () => Number.POSITIVE_INFINITY : next;
    // Valid settings can turn invalid, because the known time zones differ between versions of Node.
    if (isProblem(next)) this.notStarted(p.nowMs, next.problem);
    if (this.progress.lostUntilMs > 0) this.#leaveOutLostTimes();
  }

  /** Undefined if the table has no such key. */
  static of(p: Processing, key: number | undefined): ScheduleDraft | undefined {
    if (key === undefined) return undefined;
    const row = p.state.schedules.table.get(key);
    return row && new ScheduleDraft(p, key, row.value);
  }

  /** Whether a new time would have to wait. */
  get isBusy(): boolean {
    return this.#isRunActive || this.progress.waiting.length > 0;
  }

  /** A run with an incident waits for a person, so no time waits for it. REPLACE still cancels it. */
  get #isRunActive(): boolean {
    const { runKey, lastRun } = this.progress;
    return runKey >= 0 && lastRun.state !== 'INCIDENT';
  }

  /** Whether a time has started, or waits. */
  has(timeMs: number): boolean {
    return hasStarted(this.progress.started, timeMs) || this.progress.waiting.includes(timeMs);
  }

  /** Makes the first time after `afterMs` the next regular one. */
  continueAfter(afterMs: number): void {
    const nextMs = this.next(afterMs);
    this.progress.nextMs = Number.isFinite(nextMs) ? nextMs : -1;
  }

  /** Recomputes the next time after the settings have changed. If only the start or end date has moved, missed times in range stay due. */
  followOtherTimes(old: ScheduleSettings | undefined): void {
    const { progress } = this;
    const { nowMs } = this.#p;
    const { cron, timeZone, everyMs, startAtMs, endAtMs } = this.value.settings;
    const isSameRule =
      old?.cron === cron && old.timeZone === timeZone && old.everyMs === everyMs && (cron !== '' || old.startAtMs === startAtMs);
    this.continueAfter(isSameRule && progress.nextMs >= 0 ? Math.min(nowMs, progress.nextMs - 1) : nowMs);
    const isWithin = (timeMs: number): boolean => timeMs >= startAtMs && (endAtMs === 0 || timeMs <= endAtMs);
    progress.waiting = progress.waiting.filter(isWithin);
    progress.deferred = progress.deferred.filter(isWithin);
  }

  /** Does what is due. `wasPaused`: all times that have passed are missed. */
  advance(wasPaused = false): void {
    const { progress } = this;
    if (progress.runKey >= 0 && this.#p.state.creations.get(progress.runKey) === undefined) this.runEnded('UNSPECIFIED');
    this.noteIncidents();
    if (areSchedulesHeld(this.#p)) return;
    progress.isPostponed = false;
    const leftOut = progress.isPaused ? 0 : this.#passTimes(wasPaused);
    this.startWaiting();
    // Added last, because a start resets the count.
    progress.skipped += leftOut;
  }

  /** Treats a time that has passed, and that only its jitter still delays, as due now. Must follow {@link advance}. */
  endJitter(): void {
    const { progress } = this;
    const { isPaused, nextMs } = progress;
    if (isPaused || nextMs < 0 || nextMs > this.#p.nowMs || areSchedulesHeld(this.#p)) return;
    this.continueAfter(nextMs);
    if (!this.has(nextMs) && !this.#offerTime(nextMs)) progress.skipped++;
  }

  /** Puts missed times off once, and returns true, if another cluster may have started them. */
  postpone(): boolean {
    const { progress } = this;
    const { nowMs } = this.#p;
    if (progress.isPostponed || nowMs - progress.dueAtMs <= LATE_MS || !mayHaveCopy(this.#p, this.value)) return false;
    progress.isPostponed = true;
    this.save(nowMs + COPY_WAIT_MS);
    return true;
  }

  /** Applies `overlap` to a time. Returns false if it is skipped. */
  offer(timeMs: number): boolean {
    const { progress } = this;
    const { overlap } = this.value.settings;
    if (overlap === 'ALLOW' || !(this.isBusy || (overlap === 'REPLACE' && progress.runKey >= 0))) {
      progress.backlog = 0;
      this.#start(timeMs);
    } else if (overlap === 'SKIP' || overlap === 'AUTO' || this.#isQueueFull) return false;
    else if (overlap === 'QUEUE') progress.waiting = [...progress.waiting, timeMs];
    else {
      const run = this.#p.state.elements.get(progress.runKey);
      if (run !== undefined) this.#p.followWhole('PROCESS_INSTANCE', 'TERMINATE_ELEMENT', run.key, instanceValue(run));
      progress.waiting = [timeMs, ...progress.waiting];
    }
    return true;
  }

  /** Adds past times to the backlog. They enlarge the queue's limit, so no regular time is skipped because of them. */
  addBacklog(times: readonly number[]): void {
    const { progress } = this;
    progress.waiting = [...progress.waiting, ...times];
    progress.backlog = Math.min(progress.backlog + times.length, WAITING_MAX);
  }

  pause(): void {
    Object.assign(this.progress, { isPaused: true, changedAtMs: this.#p.nowMs, waiting: [], deferred: [] });
  }

  /** Applies `pausesOnFailure` after one of the schedule's runs has failed for good. */
  runFailed(runKey: number): void {
    const { progress } = this;
    if (!this.value.settings.pausesOnFailure) return;
    progress.skipped += progress.waiting.length;
    if (progress.pausedByKey < 0n) progress.pausedByKey = wireKey(this.#p.config.partition, runKey);
    this.pause();
  }

  /** Notes whether the last run has an incident, or is banned. */
  noteIncidents(): void {
    const { progress } = this;
    const { incidents, partition } = this.#p.state;
    if (progress.runKey < 0) return;
    const hasFailed = partition.isBanned(progress.runKey) || incidents.isAnyIn(progress.runKey);
    if (hasFailed !== this.#isRunActive) return;
    if (hasFailed) {
      this.#skipOverlapped();
      this.runFailed(progress.runKey);
    }
    progress.lastRun = { ...progress.lastRun, state: hasFailed ? 'INCIDENT' : 'RUNNING', failedAttempts: 0 };
  }

  startWaiting(): void {
    for (let starts = 0; starts < STARTS_PER_STEP_MAX && this.#mayStartWaiting; starts++) {
      const [timeMs = 0, ...others] = this.progress.waiting;
      this.progress.waiting = others;
      this.#start(timeMs);
    }
  }

  runEnded(state: 'COMPLETED' | 'CANCELED' | 'FAILED' | 'UNSPECIFIED'): void {
    this.#skipOverlapped();
    this.progress.runKey = -1;
    this.progress.lastRun = { ...this.progress.lastRun, state, failedAttempts: 0 };
  }

  /** Records why a time could not start. It does not count as started, so a backfill can start it. */
  notStarted(timeMs: number, error: string): void {
    this.progress.runKey = -1;
    this.progress.lastRun = { timeMs, instanceKey: -1n, state: 'NOT_STARTED', error: error.slice(0, ERROR_LENGTH_MAX), failedAttempts: 0 };
  }

  /** Writes the schedule if it differs from its row. `dueAtMs` replaces the date of the next TRIGGER. */
  save(dueAtMs = this.#dueAtMs): void {
    const { scheduleId, tenantId, settings } = this.value;
    const progress = { ...this.progress, dueAtMs };
    const stored = this.#p.state.schedules.table.get(this.key)?.value;
    if (stored?.settings !== settings) this.#p.emit('SCHEDULE', 'CHANGED', this.key, { scheduleId, tenantId, settings, progress });
    else if (Object.entries(progress).some(([name, member]) => member !== stored.progress[name as keyof ScheduleProgress]))
      this.#p.emit('SCHEDULE', 'ADVANCED', this.key, { scheduleId, tenantId, progress });
  }

  get #dueAtMs(): number {
    const { isPaused, nextMs } = this.progress;
    if (this.#mayStartWaiting) return this.#p.nowMs;
    return isPaused || nextMs < 0 ? -1 : this.#withJitter(nextMs);
  }

  get #mayStartWaiting(): boolean {
    return this.progress.waiting.length > 0 && (!this.#isRunActive || this.value.settings.overlap === 'ALLOW');
  }

  get #isQueueFull(): boolean {
    return this.progress.waiting.length >= QUEUED_MAX + this.progress.backlog;
  }

  /** Like {@link offer}, for a regular time. Such a time waits instead of being skipped if only the backlog is in its way. */
  #offerTime(timeMs: number): boolean {
    const { progress } = this;
    if (this.offer(timeMs)) return true;
    const holdUp = this.value.settings.overlap === 'AUTO' ? this.#holdUp : undefined;
    if (holdUp !== undefined) return this.#queueBehind(holdUp, timeMs);
    if (progress.backlog === 0 || this.#isQueueFull || (this.#isRunActive && progress.lagMs === 0)) return false;
    progress.waiting = [...progress.waiting, timeMs];
    progress.deferred = [...progress.deferred, timeMs];
    return true;
  }

  /** Why the last run makes no progress. Undefined if it is merely slow; the times that it overlaps are then skipped. */
  get #holdUp(): 'retry' | 'worker' | undefined {
    const { runKey, lastRun } = this.progress;
    if (!this.#isRunActive) return undefined;
    // The count starts anew when an incident is resolved, while other jobs may still be retried.
    if (lastRun.failedAttempts > 0 || isRetrying(this.#p, runKey)) return 'retry';
    return openRun(this.#p, runKey) !== undefined && waitsForWorker(this.#p, runKey) ? 'worker' : undefined;
  }

  /**
   * Queues a time behind a stuck run. A lack of workers counts as an outage, so `missed` decides then. Returns false if a time is skipped.
   */
  #queueBehind(holdUp: 'retry' | 'worker', timeMs: number): boolean {
    const { progress } = this;
    const rule = holdUp === 'retry' ? 'ALL' : this.value.settings.missed;
    if (rule === 'SKIP' || progress.waiting.length >= WAITING_MAX) return false;
    if (rule === 'ALL') {
      this.addBacklog([timeMs]);
      return true;
    }
    const earlier = progress.deferred.at(-1);
    progress.waiting = [...progress.waiting.filter((other) => other !== earlier), timeMs];
    progress.deferred = [...progress.deferred.slice(0, -1), timeMs];
    return earlier === undefined;
  }

  /** At the end of a deferred run, skips the times that it would have overlapped had it begun on time. So slow runs catch up, too. */
  #skipOverlapped(): void {
    const { progress } = this;
    const { overlap } = this.value.settings;
    if (progress.lagMs <= 0 || !this.#isRunActive || (overlap !== 'SKIP' && overlap !== 'AUTO')) return;
    const overlapped = new Set(progress.deferred.filter((timeMs) => timeMs < this.#p.nowMs - progress.lagMs));
    progress.waiting = progress.waiting.filter((timeMs) => !overlapped.has(timeMs));
    progress.deferred = progress.deferred.filter((timeMs) => !overlapped.has(timeMs));
    progress.skipped += overlapped.size;
  }

  /** When a time is due with its jitter. That is before the following time, and the same on every partition. */
  #withJitter(timeMs: number): number {
    const { jitterMs } = this.value.settings;
    if (jitterMs === 0) return timeMs;
    const share = (hashOf(`${timeMs} ${this.value.scheduleId} ${this.value.tenantId}`) >>> 0) / 2 ** 32;
    return timeMs + Math.floor(share * Math.min(jitterMs, this.next(timeMs) - timeMs));
  }

  /**
   * After a restore: skips the times that may have started in the lost period. They do not count as started, so a backfill can start them.
   */
  #leaveOutLostTimes(): void {
    const { progress } = this;
    const { nextMs, lostUntilMs, waiting, isPaused } = progress;
    const passed = isPaused || nextMs < 0 ? [] : firstTimes(this.next, nextMs, lostUntilMs, COUNTED_MAX);
    const times = [...waiting, ...passed];
    Object.assign(progress, { lostUntilMs: 0, waiting: [], deferred: [], skipped: progress.skipped + times.length });
    if (passed.length > 0) this.continueAfter(lostUntilMs);
    if (times.length === 0 || progress.runKey >= 0) return;
    const firstMs = Math.min(...times);
    const span = [firstMs, lostUntilMs].map((ms) => new Date(ms).toISOString());
    this.notStarted(
      firstMs,
      `its times may have started in the work that a restore has lost: to start them again, backfill ${span.join(' ')}`,
    );
  }

  /**
   * Offers the times that are due, and returns how many it has left out. `missed` decides only after an outage; after a shorter delay all
   * are offered, except that REPLACE would cancel all but the latest at once.
   */
  #passTimes(wasPaused: boolean): number {
    const { nowMs } = this.#p;
    const { missed, overlap } = this.value.settings;
    const firstMs = this.progress.nextMs;
    if (firstMs < 0 || this.#withJitter(firstMs) > nowMs) return 0;
    const isMissed = (timeMs: number): boolean => wasPaused || nowMs - this.#withJitter(timeMs) > LATE_MS;
    const keptMax = missed === 'ALL' || (!isMissed(firstMs) && overlap !== 'REPLACE') ? CAUGHT_UP_MAX : 1;
    // One more than needed, because jitter may still delay the last one.
    const passed = lastTimes(this.next, firstMs, nowMs, keptMax + 1);
    const due = passed.filter((timeMs) => this.#withJitter(timeMs) <= nowMs).slice(-keptMax);
    const latest = due.at(-1);
    this.continueAfter(latest ?? (passed[0] ?? nowMs + 1) - 1);
    if (latest === undefined) return 0;
    const kept = missed === 'SKIP' && isMissed(latest) ? [] : due;
    const leftOut = firstTimes(this.next, firstMs, (kept[0] ?? latest + 1) - 1, COUNTED_MAX).filter((timeMs) => !this.has(timeMs));
    const isBacklog = missed === 'ALL' ? isMissed(latest) || kept.length > 1 : kept.length > 1 && (!this.isBusy || overlap === 'ALLOW');
    const added = kept.filter((timeMs) => !this.has(timeMs));
    if (isBacklog) {
      this.progress.skipped += added.splice(Math.max(0, WAITING_MAX - this.progress.waiting.length)).length;
      this.addBacklog(added);
    } else for (const timeMs of added) if (!this.#offerTime(timeMs)) this.progress.skipped++;
    const [{ scheduleId, tenantId }, [fromMs]] = [this.value, leftOut];
    if (fromMs !== undefined) this.#p.effects.push({ kind: 'timesMissed', scheduleId, tenantId, fromMs, toMs: latest });
    return leftOut.length;
  }

  #start(timeMs: number): void {
    const { progress } = this;
    if (progress.deferred.includes(timeMs)) {
      progress.deferred = progress.deferred.filter((other) => other > timeMs);
      progress.lagMs = this.#p.nowMs - timeMs;
    } else progress.lagMs = progress.backlog > 0 ? -1 : 0;
    const key = startRun(this.#p, this.value, timeMs);
    if (isProblem(key)) return this.notStarted(timeMs, key.problem);
    progress.runKey = key;
    progress.skipped = 0;
    progress.lastRun = { timeMs, instanceKey: wireKey(this.#p.config.partition, key), state: 'RUNNING', error: '', failedAttempts: 0 };
    // A run that a client has requested is usually not at one of the schedule's times, and is then not remembered.
    if (this.next(timeMs - 1) === timeMs) progress.started = withSpan(progress.started, { fromMs: timeMs, toMs: timeMs }, this.next);
  }
}

/** Skips the due time after an engine error in SCHEDULE TRIGGER. Otherwise that command would be due, and fail, for ever. */
export function skipFailedTime(p: Processing, key: number, error: string): void {
  const draft = ScheduleDraft.of(p, key);
  if (draft === undefined) return;
  const { progress } = draft;
  const isDue = !progress.isPaused && progress.nextMs >= 0 && progress.nextMs <= p.nowMs;
  draft.notStarted(isDue ? progress.nextMs : (progress.waiting[0] ?? p.nowMs), error);
  if (isDue) draft.continueAfter(p.nowMs);
  else progress.waiting = progress.waiting.slice(1);
  draft.save();
}
