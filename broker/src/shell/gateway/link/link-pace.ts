/**
 * Lets small batches for other clusters fill while this broker is short of time. The more clusters share a load, the smaller their
 * batches are, and each costs both ends a write, a read and often a commit, whatever it carries.
 */
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { Platform } from '../../platform/platform.ts';

/** So many commands are worth a batch at any time. */
export const FULL_COMMANDS = 8;
/** Longest pause between two smaller batches for one partition, in milliseconds. */
export const PAUSE_MS_MAX = 50;
/** The pause grows while the thread works for more than this share of the time, and otherwise shrinks. So it leaves no broker idle. */
const BUSY_SHARE = 0.7;
/** The pause changes by this part of the working time beyond that share. */
const PAUSE_GAIN = 0.5;
/** Least time between two changes of the pause, in milliseconds. */
const MEASURE_MS = 100;
/** A partition that has got nothing for a while gets so many batches without a pause. A single wait needs no more. */
export const FREE_BATCHES = 4;

/** Only the commands of message waits may wait. Not so the offers to a non-interrupting event, which follow each other's answers. */
export function mayWait(command: AnyCommand): boolean {
  if (command.valueType === 'PROCESS_MESSAGE_SUBSCRIPTION') return command.value.offer <= 1;
  return command.valueType === 'MESSAGE_SUBSCRIPTION' && (command.intent !== 'CORRELATE' || command.value.interrupting);
}

export class LinkPace {
  readonly #platform: Pick<Platform, 'clock' | 'usage'>;
  /** By the number of a partition: from when on it may get a small batch. */
  readonly #readyAtMs = new Map<number, number>();
  #measured: { readonly atMs: number; readonly busyMs: number } | undefined;
  #pauseMs = 0;

  constructor(platform: Pick<Platform, 'clock' | 'usage'>) {
    this.#platform = platform;
  }

  /** How long a small batch for a partition must wait. */
  waitMs(number: number): number {
    return Math.max(0, (this.#readyAtMs.get(number) ?? 0) - this.#platform.clock.monotonicMs());
  }

  /** Must be called with each batch. */
  sent(number: number): void {
    const nowMs = this.#platform.clock.monotonicMs();
    this.#measure(nowMs);
    const pauseMs = this.#pauseMs;
    const earliestMs = nowMs - (FREE_BATCHES - 1) * pauseMs;
    this.#readyAtMs.set(number, Math.min(nowMs, Math.max(earliestMs, this.#readyAtMs.get(number) ?? earliestMs)) + pauseMs);
  }

  #measure(atMs: number): void {
    const last = this.#measured;
    if (last !== undefined && atMs - last.atMs < MEASURE_MS) return;
    const busyMs = this.#platform.usage?.().busyMs ?? 0;
    this.#measured = { atMs, busyMs };
    if (last === undefined) return;
    const beyondMs = busyMs - last.busyMs - BUSY_SHARE * (atMs - last.atMs);
    this.#pauseMs = Math.min(PAUSE_MS_MAX, Math.max(0, this.#pauseMs + PAUSE_GAIN * beyondMs));
  }
}
