/**
 * Turns due dates into commands: timers, deadlines and backoffs of jobs, times to live of messages. It also repeats requests to other
 * partitions that have no answer.
 */

import type { Engine } from '../../../../core/engine/engine.ts';
import type { FleetState } from '../../../../core/engine/state/fleet.ts';
import type { MissingRows } from '../../../../core/engine/state/residency.ts';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import type { Cancel, Timers } from '../../../platform/timers.ts';
import type { LogClock } from './log-clock.ts';

/** Limit of commands of each kind that are collected with one call. */
const DUE_COMMANDS_MAX = 500;
/**
 * Longest wait before the next look at the due dates, because the system clock may jump. In
 * milliseconds.
 */
const WAIT_MS_MAX = 60_000;

/** How often to look again while due work cannot start, for lack of room or because its rows were paged out, in milliseconds. */
const HELD_POLL_MS = 100;

/** What {@link DueCommands} needs of its partition. */
export interface DueCommandsParts {
  readonly engine: Engine;
  readonly clock: LogClock;
  readonly timers: Timers;
  /**
   * Whether timers, time-outs and expiries must wait, because the broker has just started and has not caught up with the other clusters of
   * its fleet. `repeatRequests` is called when that ends. Default: they need not.
   */
  readonly holdsDueWork?: ((known: FleetState) => boolean) | undefined;
  /** Whether the broker has no room for the instances that schedules and timer start events would start. */
  holdsStarts(): boolean;
  /** Brings rows into memory. */
  load(missing: MissingRows): Promise<void>;
}

/**
 * The due commands of one partition. The engine names a due command until it is processed. So the
 * next ones are collected only when the earlier ones are processed, and no command is appended
 * twice.
 */
export class DueCommands {
  readonly #parts: DueCommandsParts;
  readonly #wake: () => void;
  /** Number of commands that were collected and not appended yet. */
  #collected = 0;
  /** Commands that were appended and not processed yet. */
  readonly #appended = new Set<AnyRecord>();
  #cancel: Cancel | undefined;
  #timerAtMs = Number.POSITIVE_INFINITY;
  /** Whether unanswered requests to other partitions must be sent again. It begins true, because the former leader's may have been lost. */
  #isRepeatWanted = true;
  /** Unanswered requests from before this time count as lost, and are being repeated. Undefined: none does. */
  #lostBeforeMs: number | undefined;

  /**
   * The state of loading due rows that are paged out. Each load is followed by one collection, so few of those rows are in memory at a
   * time.
   */
  #rows: 'unread' | 'loading' | 'loaded' = 'unread';

  /** `wake` is called when commands may be due. */
  constructor(parts: DueCommandsParts, wake: () => void) {
    this.#parts = parts;
    this.#wake = wake;
  }

  /** Returns the commands that are due now. Without any, it sets a timer for the next due date. */
  collect(): readonly AnyCommand[] {
    if (this.#collected > 0 || this.#appended.size > 0 || this.#rows === 'loading') return [];
    const { engine, clock } = this.#parts;
    // The wait for the fleet has a time limit. After a restore the partition is paused, and that limit must count from the end of the
    // pause.
    const isHeld = !engine.state.timeline.isPaused && this.#parts.holdsDueWork?.(engine.state.fleet) === true;
    const next = engine.nextDueAtMs(isHeld);
    if (next === undefined) {
      // Each unanswered request has a due date for its repetition. Nothing has a due date, so there is nothing to repeat.
      this.#isRepeatWanted = false;
      return [];
    }
    const nowMs = clock.nowMs();
    const repeated = this.#collectLost(nowMs, isHeld);
    if (repeated.length > 0) return repeated;
    if (next > nowMs) {
      this.#setTimer(next, nowMs);
      return [];
    }
    if (this.#rows === 'unread' && !isHeld && this.#load(nowMs)) return [];
    this.#rows = 'unread';
    const commands = engine.due(nowMs, DUE_COMMANDS_MAX, -1, isHeld, this.#parts.holdsStarts());
    this.#collected = commands.length;
    // Starts are held, or the rows have left the memory again.
    if (commands.length === 0) this.#setTimer(nowMs + HELD_POLL_MS, nowMs);
    return commands;
  }

  /**
   * Sends all requests to other partitions again that have no answer. Must be called when another partition can be
   * reached again: what was sent meanwhile is lost.
   */
  repeatRequests(): void {
    this.#isRepeatWanted = true;
    this.#wake();
  }

  /** Must be called with the record of each collected command when it is appended. */
  appended(record: AnyRecord): void {
    this.#collected--;
    this.#appended.add(record);
  }

  /** Must be called with every processed command. */
  processed(record: AnyRecord): void {
    if (this.#appended.size > 0) this.#appended.delete(record);
  }

  stop(): void {
    this.#cancel?.();
  }

  /** Begins to load the due rows that are paged out. Returns whether there are any. */
  #load(nowMs: number): boolean {
    const missing = this.#parts.engine.missingAt(nowMs, DUE_COMMANDS_MAX);
    if (missing === undefined) return false;
    this.#rows = 'loading';
    void this.#parts.load(missing).then(() => {
      this.#rows = 'loaded';
      this.#wake();
    });
    return true;
  }

  #collectLost(nowMs: number, isHeld: boolean): readonly AnyCommand[] {
    // The last request may have been sent in this very millisecond, so the bound must be later than now.
    if (this.#isRepeatWanted) this.#lostBeforeMs = this.#parts.clock.laterMs();
    this.#isRepeatWanted = false;
    if (this.#lostBeforeMs === undefined) return [];
    const commands = this.#parts.engine.due(nowMs, DUE_COMMANDS_MAX, this.#lostBeforeMs, isHeld, this.#parts.holdsStarts());
    this.#collected = commands.length;
    if (commands.length === 0) this.#lostBeforeMs = undefined;
    return commands;
  }

  #setTimer(dueAtMs: number, nowMs: number): void {
    if (dueAtMs >= this.#timerAtMs) return;
    this.#cancel?.();
    this.#timerAtMs = dueAtMs;
    this.#cancel = this.#parts.timers.schedule(Math.min(dueAtMs - nowMs, WAIT_MS_MAX), () => {
      this.#timerAtMs = Number.POSITIVE_INFINITY;
      this.#wake();
    });
  }
}
