/**
 * Tracks which activated jobs of a partition the workers of this member hold. A new leader asks for them, and returns to the queue the jobs
 * that were activated for this member but never reached a worker.
 */
import type { CommandOf } from '../../../core/protocol/record.ts';
import type { ActivatedJob, Answer } from '../../partition/replica/partition.ts';
import type { Clock } from '../../platform/clock.ts';

/** Jobs whose lease is over are removed when the number of jobs has doubled, but not below this. */
const CLEANED_JOBS_MIN = 1_000;
/** Commands after which the worker no longer has the job. */
const ENDINGS: ReadonlySet<string> = new Set(['COMPLETE', 'FAIL', 'THROW_ERROR', 'YIELD']);

/** The jobs that a member leaves to the others when it stops. Times are by the clock of the leader, in ms since 1970. */
export interface LeftJobs {
  readonly nowMs: number;
  readonly leases: readonly (readonly [key: number, deadlineMs: number])[];
}

/**
 * Remembers jobs from their delivery to their outcome, so that this member can name them to a new
 * leader. A job whose outcome comes through another gateway stays until its lease is over.
 */
export class HeldJobs {
  readonly #clock: Clock;
  /** Ends of the leases by job key, in milliseconds since 1970, by the clock of the leader. */
  readonly #deadlines = new Map<number, number>();
  /** The leader's time minus this member's monotonic time, as last seen. It converts between the two clocks, which can differ. */
  #leaderStartMs = 0;
  #cleanAt = CLEANED_JOBS_MIN;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(jobs: readonly ActivatedJob[]): void {
    for (const { key, value } of jobs) this.#hold(key, value.deadline, value.deadline - value.timeout);
  }

  /** Returns all jobs, for {@link takeOver} of other members. */
  leave(): LeftJobs {
    this.#clean();
    return { nowMs: Math.floor(this.#leaderNowMs), leases: [...this.#deadlines] };
  }

  /** Holds the jobs of a member that stops. Their workers go on, and come back through any gateway. */
  takeOver({ nowMs, leases }: LeftJobs): void {
    for (const [key, deadlineMs] of leases) this.#hold(key, Math.max(deadlineMs, this.#deadlines.get(key) ?? 0), nowMs);
  }

  /** When the lease of a job ends, by the clock of the leader. Undefined: no worker of this member has the job. */
  deadlineOf(key: number): number | undefined {
    return this.#deadlines.get(key);
  }

  /**
   * Must be called with each answer to a command about a job. `deadlineMs`: what {@link deadlineOf} returned when the command was sent. If
   * it has changed, a worker has got the job again, and the answer is ignored. A job whose lease is renewed through this member counts as
   * held here, even if another member delivered it.
   */
  answered(command: CommandOf<'JOB'> | CommandOf<'JOURNAL'>, answer: Answer, deadlineMs: number | undefined): void {
    if (answer.kind !== 'record' || this.#deadlines.get(command.key) !== deadlineMs) return;
    if (command.valueType === 'JOURNAL') {
      if (answer.record.valueType === 'JOURNAL' && answer.record.value.isParked) this.#deadlines.delete(command.key);
      return;
    }
    const { intent, key, value } = command;
    const { recordType, rejectionType, timestampMs } = answer.record;
    const isRejected = recordType === 'COMMAND_REJECTION';
    // The answer to a command that changes several attributes may not have the new deadline.
    const isMoved = intent === 'UPDATE_TIMEOUT' || (intent === 'UPDATE' && value.changedAttributes.includes('timeout'));
    // A command with a lease token may be rejected because the job has gone to another worker of this member, so the job stays held.
    if (isRejected ? rejectionType === 'NOT_FOUND' && value.leaseToken === '' : ENDINGS.has(intent)) this.#deadlines.delete(key);
    else if (isMoved && !isRejected) this.#hold(key, timestampMs + value.timeout, timestampMs);
  }

  keys(): readonly number[] {
    this.#clean();
    return [...this.#deadlines.keys()];
  }

  get #leaderNowMs(): number {
    return this.#leaderStartMs + this.#clock.monotonicMs();
  }

  #hold(key: number, deadlineMs: number, leaderNowMs: number): void {
    this.#deadlines.set(key, deadlineMs);
    this.#leaderStartMs = leaderNowMs - this.#clock.monotonicMs();
    if (this.#deadlines.size >= this.#cleanAt) this.#clean();
  }

  #clean(): void {
    const nowMs = this.#leaderNowMs;
    for (const [key, deadlineMs] of this.#deadlines) if (deadlineMs < nowMs) this.#deadlines.delete(key);
    this.#cleanAt = Math.max(CLEANED_JOBS_MIN, 2 * this.#deadlines.size);
  }
}
