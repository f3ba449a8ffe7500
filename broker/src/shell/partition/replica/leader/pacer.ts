/**
 * Decides when a leader's loop runs, and which of its steps are due. A turn of the loop appends a batch to the log, commits it, processes
 * its commands and answers them. The aim is few disk syncs: events wait briefly so that they share the sync of the next command.
 */
import type { Cancel } from '../../../platform/timers.ts';
import type { CommittedCommands } from './committed-commands.ts';
import type { Inbox } from './inbox.ts';
import type { PartitionLoopParts } from './loop-parts.ts';
import type { LoopPhase } from './loop-phase.ts';
import type { NextBatch } from './next-batch.ts';
import type { Outbox } from './outbox.ts';
import type { Reads } from './reads.ts';

/** Events may wait so long for the next command, so that they need no sync of their own. In milliseconds. */
const EVENTS_WAIT_MS = 5;
/**
 * Where commits are slow, events wait for the duration of so many commits, up to a limit in milliseconds. A command that arrives during a
 * commit of events alone has to wait for it, so such commits should be rare.
 */
const EVENTS_WAIT_COMMITS = 4;
const EVENTS_WAIT_MS_MAX = 50;
/** Pause after an append that found the disk full, in milliseconds. */
const DISK_FULL_PAUSE_MS = 500;

/** Where the work of a loop waits, in the order in which a command passes. */
export interface LoopQueues {
  readonly phase: LoopPhase;
  readonly inbox: Inbox;
  readonly next: NextBatch;
  readonly committed: CommittedCommands;
  readonly outbox: Outbox;
  readonly reads: Reads;
}

export class Pacer {
  readonly #parts: PartitionLoopParts;
  readonly #queues: LoopQueues;
  readonly #run: () => Promise<void>;
  #running: Promise<void> | undefined;
  /** {@link wake} was called while the loop ran, and it may have been past the step for which it was called. */
  #isWokenAgain = false;
  #isPaused = false;
  #appendedAtMs = 0;
  /** How long the last commit took. */
  #commitMs = 0;
  /** The timer of events that wait, or `over` when they must not wait any longer. */
  #eventsWait: Cancel | 'over' | undefined;

  /** `run` takes turns while {@link hasWork}. It never rejects. */
  constructor(parts: PartitionLoopParts, queues: LoopQueues, run: () => Promise<void>) {
    this.#parts = parts;
    this.#queues = queues;
    this.#run = run;
  }

  /** The last append found the disk full. Nothing is appended until the pause is over. */
  get isPaused(): boolean {
    return this.#isPaused;
  }

  get hasWork(): boolean {
    const { phase, inbox, outbox, reads } = this.#queues;
    return (
      !phase.hasStopped &&
      !this.#isPaused &&
      (this.mustAppend || inbox.commands > 0 || this.mayProcess || outbox.isWaiting || reads.hasWork)
    );
  }

  get mustAppend(): boolean {
    const { next, inbox, committed } = this.#queues;
    return (
      (next.hasEvents && !this.#mayEventsWait) ||
      next.hasInternalCommands ||
      next.hasEntriesBetween ||
      (inbox.commands > 0 && committed.isEmpty)
    );
  }

  /** A draining loop processes only while a caller waits. The next leader processes the rest. */
  get mayProcess(): boolean {
    const { phase, committed } = this.#queues;
    return !committed.isEmpty && (phase.isOpen || committed.isAwaited);
  }

  /**
   * Whether the loop yields to the event loop before it appends. A broker's only partition may sync on the main thread, so the commands
   * that have arrived on all connections should join the batch first.
   */
  get yieldsBeforeAppend(): boolean {
    return this.yieldsAfterAnswers && this.mustAppend;
  }

  /**
   * Whether the loop waits for the end of the event loop's current round before it appends, so that one batch has all that has arrived.
   * This applies where a broker has several partitions.
   */
  get collectsBeforeAppend(): boolean {
    return !this.yieldsAfterAnswers && this.mustAppend;
  }

  /** Whether the loop yields after it has answered, so that the answers leave before the next sync blocks the thread. */
  get yieldsAfterAnswers(): boolean {
    return this.#parts.isOnlyPartition?.() === true;
  }

  /** Starts the loop, or makes sure that it goes through its steps once more. */
  wake(): void {
    this.#isWokenAgain = this.#running !== undefined;
    if (!this.#queues.phase.hasStopped) this.#running ??= this.#runUntilIdle();
  }

  /** Resolves when the loop does not run. */
  async idle(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
  }

  /** Call it before the steps that {@link wake} may have been called for. Earlier wake-ups then need no further turn. */
  caughtUp(): void {
    this.#isWokenAgain = false;
  }

  /** Call it when the loop appends. The batch includes the waiting events, so their timer ends. */
  appending(): void {
    if (typeof this.#eventsWait === 'function') this.#eventsWait();
    this.#eventsWait = undefined;
    this.#appendedAtMs = this.#parts.monotonicMs();
  }

  committed(): void {
    this.#commitMs = this.#parts.monotonicMs() - this.#appendedAtMs;
  }

  /** Call it when the loop goes idle. Starts the timer after which waiting events are committed without a command. */
  resting(): void {
    if (!this.#queues.next.hasEvents) return;
    const waitMs = Math.min(EVENTS_WAIT_MS_MAX, Math.max(EVENTS_WAIT_MS, Math.round(EVENTS_WAIT_COMMITS * this.#commitMs)));
    this.#eventsWait ??= this.#parts.timers.schedule(waitMs, () => {
      this.#eventsWait = 'over';
      this.wake();
    });
  }

  pause(): void {
    this.#isPaused = true;
    this.#parts.timers.schedule(DISK_FULL_PAUSE_MS, () => {
      this.#isPaused = false;
      this.wake();
    });
  }

  get #mayEventsWait(): boolean {
    const { phase, committed, outbox } = this.#queues;
    return phase.isOpen && committed.isEmpty && this.#eventsWait !== 'over' && !outbox.isWaiting && !this.#parts.replication.isAwaited;
  }

  async #runUntilIdle(): Promise<void> {
    // The caller may have further commands for the same batch.
    await Promise.resolve();
    if (!this.#isPaused) await this.#run();
    this.#running = undefined;
    if (this.#isWokenAgain || this.hasWork) this.wake();
  }
}
