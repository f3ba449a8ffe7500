/** The jobs of a scripted gateway: waiting, leased, done. It knows no transport. */
import { CUT_OFF_SUFFIX } from '../../steps/names.ts';

export interface StoredJob {
  readonly key: bigint;
  readonly type: string;
  variables: string;
  /** JSON text. Default: `{}`. */
  headers?: string | undefined;
  retries: number;
  /** When the lease ends, in milliseconds since 1970; 0 while it waits. */
  deadlineMs: number;
  /** Names the present attempt, if its worker has asked for that. */
  leaseToken?: string | undefined;
  /** Adds the job's journal to the headers of a delivery. */
  withJournal?: (headers: string) => string;
}

/** How often it is checked which leases have ended, in milliseconds. */
const LEASE_CHECK_MS = 100;
/** Retries of a new job. */
const RETRIES = 3;
const FIRST_KEY = 2n ** 51n + 1n;
const FIRST_ELEMENT_KEY = 3n;

/** The key of the element instance of a job. */
export const elementKeyOf = (jobKey: bigint): bigint => jobKey - FIRST_KEY + FIRST_ELEMENT_KEY;
/** The reverse of {@link elementKeyOf}. */
export const jobKeyOf = (elementKey: bigint): bigint => elementKey - FIRST_ELEMENT_KEY + FIRST_KEY;

const textOf = (variables: object | string): string => (typeof variables === 'string' ? variables : JSON.stringify(variables));

/** The jobs of one gateway. */
export class JobStore {
  readonly #waiting = new Map<string, StoredJob[]>();
  /** Variables by job type, for types whose jobs never run out. */
  readonly #endless = new Map<string, string>();
  readonly #leased = new Map<bigint, StoredJob>();
  readonly #listeners = new Set<() => void>();
  readonly #cancelListeners = new Set<(keys: readonly bigint[]) => void>();
  readonly #canceledWhenLeased = new Set<bigint>();
  readonly #timers = new Set<NodeJS.Timeout>();
  readonly #leaseCheck: NodeJS.Timeout;
  #lastKey = FIRST_KEY - 1n;
  #attempts = 0;
  #ended = 0;
  #leasedMax = 0;

  constructor() {
    this.#leaseCheck = setInterval(() => this.#endLeases(), LEASE_CHECK_MS);
    this.#leaseCheck.unref();
  }

  get leased(): number {
    return this.#leased.size;
  }

  get ended(): number {
    return this.#ended;
  }

  /** Most jobs leased at any moment. */
  get leasedMax(): number {
    return this.#leasedMax;
  }

  /**
   * Adds a job and returns its key. Variables are an object, or text that is sent as it stands,
   * JSON or not. Default: `{}`, as for the headers.
   */
  add(type: string, variables: object | string = {}, headers?: Readonly<Record<string, string>>): bigint {
    const job = this.#create(type, textOf(variables));
    if (headers) job.headers = textOf(headers);
    this.#makeAvailable(job);
    return job.key;
  }

  /** Gives this type jobs that never run out, each with these variables. */
  addEndless(type: string, variables: object | string = {}): void {
    this.#endless.set(type, textOf(variables));
    this.#announce();
  }

  /** Leases up to `max` jobs. `isFenced`: each gets a lease token. */
  lease(type: string, max: number, leaseMs: number, isFenced = false): StoredJob[] {
    const jobs = this.#queueOf(type).splice(0, max);
    const variables = this.#endless.get(type);
    while (variables !== undefined && jobs.length < max) jobs.push(this.#create(type, variables));
    for (const job of jobs) {
      job.deadlineMs = Date.now() + leaseMs;
      job.leaseToken = isFenced ? `attempt-${++this.#attempts}` : undefined;
      this.#leased.set(job.key, job);
      if (this.#canceledWhenLeased.delete(job.key)) queueMicrotask(() => this.cancel([job.key]));
    }
    this.#leasedMax = Math.max(this.#leasedMax, this.#leased.size);
    return jobs;
  }

  /** Whether a command with this token may act on a job: it has none, or that of the present attempt. */
  accepts(key: bigint, leaseToken: string | undefined): boolean {
    return !leaseToken || this.#leased.get(key)?.leaseToken === leaseToken.replace(CUT_OFF_SUFFIX, '');
  }

  leasedJob(key: bigint): StoredJob | undefined {
    return this.#leased.get(key);
  }

  /** Ends the lease of a job. Returns how to offer it again. */
  park(job: StoredJob): () => void {
    this.#leased.delete(job.key);
    return () => this.#makeAvailable(job);
  }

  /** Adds the members of a JSON object to the variables of a leased job. Returns false when there is none. */
  saveCheckpoint(key: bigint, variables: string): boolean {
    const job = this.#leased.get(key);
    if (job) job.variables = JSON.stringify({ ...(JSON.parse(job.variables) as object), ...(JSON.parse(variables) as object) });
    return job !== undefined;
  }

  /** Ends a leased job. Returns false when there is none. */
  end(key: bigint): boolean {
    if (!this.#leased.delete(key)) return false;
    this.#ended += 1;
    return true;
  }

  /** Removes leased jobs, as the cancellation of their instance does. All job streams are told, also of unknown keys. */
  cancel(keys: readonly bigint[]): void {
    for (const key of keys) this.#leased.delete(key);
    for (const listener of [...this.#cancelListeners]) listener(keys);
  }

  /** Cancels a job as soon as it has been sent to a worker. */
  cancelWhenLeased(key: bigint): void {
    if (this.#leased.has(key)) this.cancel([key]);
    else this.#canceledWhenLeased.add(key);
  }

  /** Calls the listener with the keys of canceled jobs. Returns how to end that. */
  onCanceled(listener: (keys: readonly bigint[]) => void): () => void {
    this.#cancelListeners.add(listener);
    return () => void this.#cancelListeners.delete(listener);
  }

  /** Puts a leased job back after so many milliseconds. Returns false when there is none. */
  putBack(key: bigint, retries: number, afterMs: number): boolean {
    const job = this.#leased.get(key);
    if (!job) return false;
    this.#leased.delete(key);
    job.retries = retries;
    if (retries < 1) return true;
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      this.#makeAvailable(job);
    }, afterMs);
    this.#timers.add(timer);
    return true;
  }

  /** Sets a lease to end so many milliseconds from now. Returns false when there is no such job. */
  extend(key: bigint, leaseMs: number): boolean {
    const job = this.#leased.get(key);
    if (job) job.deadlineMs = Date.now() + leaseMs;
    return job !== undefined;
  }

  /** Calls the listener whenever jobs may have become available. Returns how to end that. */
  onAvailable(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  close(): void {
    clearInterval(this.#leaseCheck);
    for (const timer of this.#timers) clearTimeout(timer);
    this.#listeners.clear();
  }

  #create(type: string, variables: string): StoredJob {
    this.#lastKey += 1n;
    return { key: this.#lastKey, type, variables, retries: RETRIES, deadlineMs: 0 };
  }

  #queueOf(type: string): StoredJob[] {
    const queue = this.#waiting.get(type) ?? [];
    this.#waiting.set(type, queue);
    return queue;
  }

  #makeAvailable(job: StoredJob): void {
    this.#queueOf(job.type).push(job);
    this.#announce();
  }

  #announce(): void {
    for (const listener of [...this.#listeners]) listener();
  }

  /** Makes jobs available again whose lease has ended. */
  #endLeases(): void {
    const nowMs = Date.now();
    for (const job of this.#leased.values()) {
      if (job.deadlineMs > nowMs) continue;
      this.#leased.delete(job.key);
      this.#makeAvailable(job);
    }
  }
}
