/**
 * The clock and the time zone with which a replica processes commands while it leads. In a cluster, the brokers compare their clocks and
 * follow the majority. The time never falls behind the newest record of the log, unless the operator passes `--reset-log-time`.
 */
import type { Clock } from '../../../platform/clock.ts';
import type { OpenPartitionOptions } from '../open-options.ts';
import { LogClock } from './log-clock.ts';

/**
 * `--reset-log-time` does nothing if the log is less than this ahead, because the clocks of two leaders may differ so much. Milliseconds.
 */
const RESET_MS_MIN = 10_000;

const SET_BACK_WARNING =
  'the system clock is behind the newest record of the log: timers continue from that record, so dates and `now()` are ahead of the system clock. If the system clock is right, restart with --reset-log-time on';
const JUMP_WARNING =
  'the system clock has jumped ahead, and timers go by it. If it is wrong, correct it and restart with --reset-log-time on';

/** The callbacks for changes of the time. */
export interface LeaderTimeParts {
  /** A test has moved the broker's controlled clock. */
  clockMoved(): void;
  /** The brokers have compared their clocks. */
  compared(): void;
}

export class LeaderTime {
  readonly #options: OpenPartitionOptions;
  readonly #clock: Clock;
  readonly #stops: readonly ((() => void) | undefined)[];
  #logClock: LogClock | undefined;
  /** A reset is for a log that was ahead when this broker began to lead, not for a clock that goes back later. */
  #mayReset = false;

  constructor(options: OpenPartitionOptions, { clockMoved, compared }: LeaderTimeParts) {
    this.#options = options;
    this.#clock = options.replica?.time?.clock ?? options.platform.clock;
    this.#stops = [options.onClockMove?.(clockMoved), options.replica?.time?.onCompared(compared)];
    // The metric is a getter, because an idle partition has no timer that could update it.
    const get = (): number => Math.floor(this.#aheadMs() / 1000);
    Object.defineProperty(options.metrics, 'logTimeAheadSeconds', { get, enumerable: true, configurable: true });
  }

  /** False until the broker has compared its clock. Nothing is processed before. A sole replica may have nobody to ask. */
  isKnown(isAlone: boolean): boolean {
    const time = this.#options.replica?.time;
    return time === undefined || (time.isCompared && (isAlone || time.knowsOthers));
  }

  /** Returns the clock for a new term as the leader. `newestRecordMs`: the time stamp of the newest record, 0 if there is none. */
  begin(newestRecordMs: number): LogClock {
    const { id: partition, log, onClockMove, resetsLogTime = false } = this.#options;
    this.#mayReset = resetsLogTime;
    this.#logClock = new LogClock(
      this.#clock,
      this.#options.replica?.time?.resumedMs?.(newestRecordMs) ?? newestRecordMs,
      (byMs) => (this.#mayReset ? undefined : log.warn({ partition, byMs }, SET_BACK_WARNING)),
      onClockMove === undefined ? (byMs) => log.warn({ partition, byMs }, JUMP_WARNING) : undefined,
    );
    return this.#logClock;
  }

  get timeZone(): string {
    return this.#options.replica?.time?.timeZone ?? this.#options.timeZone;
  }

  /** Sets the time of the log back, once, if `--reset-log-time` asks for it. Returns whether it has. */
  resetIfAsked(): boolean {
    if (!this.#mayReset || this.#options.replica?.time?.isConfirmed === false) return false;
    const byMs = this.#aheadMs();
    this.#mayReset = false;
    if (byMs < RESET_MS_MIN) return false;
    this.#logClock?.reset();
    this.#options.log.warn(
      { partition: this.#options.id, byMs },
      'the time of the log was set back to the system clock; timers and deadlines that wait keep their dates. Remove --reset-log-time',
    );
    return true;
  }

  /** The replica does not lead any more. */
  end(): void {
    this.#logClock = undefined;
  }

  close(): void {
    for (const stop of this.#stops) stop?.();
  }

  #aheadMs(): number {
    return Math.max(0, (this.#logClock?.nowMs() ?? 0) - this.#clock.nowMs());
  }
}
