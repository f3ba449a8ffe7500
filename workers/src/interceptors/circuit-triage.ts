/**
 * Helps the circuit breaker to tell bad jobs from a broken service. It decides which failures count, and which job is the trial of a
 * half-open circuit.
 *
 * The trial should be a job that is unlikely to fail by its own fault. To find one, a "search" postpones the arriving jobs for one pass
 * while it compares their failure counts, and takes the best when it comes back. Every third search is "deep": it takes the newest of the
 * best jobs, because bad ones may fill the head of the queue.
 *
 * The rules are in docs/reference/circuit-breaker.md, and all SDKs test them with proto/circuit-breaker-cases.json.
 */

/** Failed jobs that are remembered, for brokers that count no attempts. One more, and all are forgotten. */
const REMEMBERED_JOBS_MAX = 10_000;
/** Jobs without a failure that a search postpones. The next one is the trial. */
const SKIPPED_JOBS_MAX = 500;
/** One trial in so many is the newest job, because bad ones may fill the head of the queue. */
const DEEP_TRIAL_INTERVAL = 3;
const PASS_MS_MIN = 1_000;
/** A deep pass lasts `REACH_FACTOR` times `#reachMs`, but no longer than `STRETCH_MAX` normal passes. */
const REACH_FACTOR = 4;
const STRETCH_MAX = 10;
/** After this many failures in a row, a closed circuit briefly postpones retried jobs in favour of new ones. */
const STREAK_MIN = 3;

export interface JobAttempt {
  /** Undefined for a job that cannot come again. */
  readonly id: string | undefined;
  readonly key: string;
  readonly attempt: number;
}

/** Its first pass postpones the waiting jobs to compare them. The second takes the best when it comes back. */
interface Search {
  readonly beganAtMs: number;
  readonly passMs: number;
  /** The fewest failures of a job in the first pass. */
  fewest: number;
  /** How many jobs with that many failures the pass has seen. `newest` is their highest serial number. */
  found: number;
  newest: number;
}

/** A key without its partition. It rises with each new job of that partition. */
const serialOf = ({ key }: JobAttempt): number => Number(key) % 2 ** 51;

export class CircuitTriage {
  readonly #openMs: number;
  readonly #failures = new Map<string | undefined, number>();
  #failedTrials = 0;
  #wasTrialRetry = false;
  #search: Search | undefined;
  /** Until this time, a job that has never failed resets the search when it becomes the trial. */
  #restartsUntilMs: number | undefined;
  /**
   * A successful trial may have overtaken bad jobs. So for this many first attempts, failures of jobs older than the trial (with a serial
   * number below `#excusedBelow`) do not count.
   */
  #excuses = 0;
  #excusedBelow = 0;
  /** The longest time that a first pass has taken to get through the retried and already known jobs. New jobs do not prolong it. */
  #reachMs = 0;
  #newestKnown = 0;
  #streak = 0;
  /** Until when retried jobs are postponed. Undefined after a counted failure: the next retried job then starts that period. */
  #yieldsUntilMs: number | undefined = 0;

  constructor(openMs: number) {
    this.#openMs = openMs;
  }

  get isSearching(): boolean {
    return this.#search !== undefined;
  }

  /**
   * How long a closed circuit postpones this job, in milliseconds. Retries without a backoff would otherwise fill all slots, and
   * keep out the jobs that can show an outage.
   */
  yieldMs(job: JobAttempt, nowMs: number): number {
    if (this.#streak < STREAK_MIN || this.#failuresOf(job) === 0) return 0;
    this.#yieldsUntilMs ??= nowMs + Math.min(this.#openMs, PASS_MS_MIN);
    return Math.max(0, Math.ceil(this.#yieldsUntilMs - nowMs));
  }

  /** How long a half-open circuit postpones this job, in milliseconds. 0: it is the trial. */
  searchMs(job: JobAttempt, nowMs: number): number {
    const failures = this.#failuresOf(job);
    const isDeep = (this.#failedTrials + 1) % DEEP_TRIAL_INTERVAL === 0;
    const shortMs = Math.min(this.#openMs, Math.max(PASS_MS_MIN, Math.floor(this.#openMs / 10)));
    if (failures === 0 && (!isDeep || this.#wasTrialRetry)) {
      // This trial may be inconclusive. Reset the search, so that the trial does not use up the time for seeing the jobs behind it.
      if (nowMs < (this.#restartsUntilMs ??= nowMs + STRETCH_MAX * shortMs)) this.#search = undefined;
      return 0;
    }
    // A slow worker needs more time to get past the jobs that it knows.
    const deepMs = Math.min(STRETCH_MAX * shortMs, Math.max(shortMs, Math.ceil(REACH_FACTOR * this.#reachMs)));
    const search = (this.#search ??= { beganAtMs: nowMs, passMs: isDeep ? deepMs : shortMs, fewest: failures, found: 0, newest: 0 });
    const { passMs } = search;
    const elapsedMs = nowMs - search.beganAtMs;
    if (elapsedMs < passMs) {
      if (failures > 0 || serialOf(job) <= this.#newestKnown) this.#reachMs = Math.max(this.#reachMs, elapsedMs);
      if (failures < search.fewest) Object.assign(search, { fewest: failures, found: 0, newest: 0 });
      if (failures === search.fewest) {
        search.found += 1;
        search.newest = Math.max(search.newest, serialOf(job));
      }
      return failures === 0 && search.found > SKIPPED_JOBS_MAX ? 0 : passMs;
    }
    const isBest = failures < search.fewest || (failures === search.fewest && (!isDeep || serialOf(job) >= search.newest));
    // After the second pass, another worker must have taken the best.
    return isBest || elapsedMs >= 2 * passMs ? 0 : passMs;
  }

  /** Records the end of a job that is no trial. Returns whether it counts towards the circuit's failure ratio. */
  record(job: JobAttempt, hasFailed: boolean): boolean {
    const isFirst = this.#remember(job, hasFailed) === 0;
    const isExcused = this.#excuses > 0 && serialOf(job) < this.#excusedBelow;
    if (isFirst && this.#excuses > 0) this.#excuses -= 1;
    const counts = !hasFailed || (isFirst && !isExcused);
    if (counts) this.#yieldsUntilMs = hasFailed ? undefined : 0;
    return counts;
  }

  recordTrial(job: JobAttempt, hasFailed: boolean): void {
    this.#wasTrialRetry = this.#remember(job, hasFailed) > 0;
    this.#failedTrials = hasFailed ? this.#failedTrials + 1 : 0;
    this.#excuses = !hasFailed && this.#search?.fewest === 0 ? SKIPPED_JOBS_MAX : 0;
    this.#excusedBelow = serialOf(job);
    this.#newestKnown = Math.max(this.#newestKnown, this.#search?.newest ?? 0);
    if (!hasFailed) this.#reachMs = 0;
    this.#restartsUntilMs = undefined;
    this.#search = undefined;
  }

  #failuresOf({ id, attempt }: JobAttempt): number {
    return Math.max(attempt - 1, this.#failures.get(id) ?? 0);
  }

  /** Returns the failures of the job before this attempt. */
  #remember(job: JobAttempt, hasFailed: boolean): number {
    const failures = this.#failuresOf(job);
    this.#streak = hasFailed ? Math.min(this.#streak + 1, STREAK_MIN) : 0;
    this.#failures.delete(job.id);
    if (hasFailed && job.id !== undefined) {
      if (this.#failures.size >= REMEMBERED_JOBS_MAX) this.#failures.clear();
      this.#failures.set(job.id, failures + 1);
    }
    return failures;
  }
}
