/**
 * The jobs of the gateway in memory: those that wait, those that a worker holds, and their leases.
 */
import type { WriteJournalRequest, WrittenJournal } from '@millrace/client';
import { GatewayError, type JobCommand, type RawJob, type Subscription } from '../connection/gateway.ts';
import { CUT_OFF_SUFFIX } from '../steps/names.ts';
import type { Cancel, Timing } from '../time/timing.ts';
import { MemoryJournal, type StepAnswers } from './memory-journal.ts';

/** An open stream that takes jobs of one type as they become available. */
export interface JobConsumer {
  readonly type: string;
  readonly leaseMs: number;
  /** Jobs that it takes now. */
  room(): number;
  give(job: RawJob): void;
}

const emptyJob: Omit<RawJob, 'key' | 'type'> = {
  processInstanceKey: '1',
  processId: 'process',
  processVersion: 1,
  processDefinitionKey: '2',
  elementId: 'task',
  elementInstanceKey: '3',
  headersJson: '{}',
  worker: 'test',
  retries: 3,
  deadline: 0,
  variablesJson: '{}',
  tenantId: '<default>',
  kind: 'element',
  listenerEvent: undefined,
  userTask: undefined,
  tags: [],
};

/** Time until the deadline of a new job, in milliseconds. */
const LEASE_MS = 60_000;

/** Jobs by type. */
export class MemoryJobs {
  readonly #timing: Timing;
  readonly #endsLeases: boolean;
  readonly #queues = new Map<string, RawJob[]>();
  readonly #held = new Map<string, RawJob>();
  readonly #leases = new Map<string, Cancel>();
  readonly #consumers = new Set<JobConsumer>();
  readonly #pollers = new Set<() => void>();
  readonly #steps: StepAnswers | undefined;
  /** With the token of the latest activation. */
  readonly #journals = new Map<string, { readonly journal: MemoryJournal; readonly leaseToken: string }>();
  #lastToken = 0;
  #lastKey = 1_000;
  #heldMax = 0;

  /** Without `endsLeases` a job stays with its worker for ever. */
  constructor(timing: Timing, endsLeases: boolean, steps?: StepAnswers) {
    this.#steps = steps;
    this.#timing = timing;
    this.#endsLeases = endsLeases;
  }

  /** Most jobs held at any moment. */
  get heldMax(): number {
    return this.#heldMax;
  }

  add(type: string, job: Partial<RawJob>): string {
    const key = job.key ?? String(++this.#lastKey);
    this.#queueOf(type).push({ ...emptyJob, deadline: this.#timing.now() + LEASE_MS, ...job, key, type });
    this.deliver();
    return key;
  }

  waiting(type: string): number {
    return this.#queueOf(type).length;
  }

  /** Leases up to `max` jobs. */
  take({ type, leaseMs }: Pick<Subscription, 'type' | 'leaseMs'>, max: number): RawJob[] {
    const jobs = this.#queueOf(type).splice(0, max);
    for (const job of jobs) {
      this.#held.set(job.key, job);
      this.#startLease(job.key, leaseMs);
    }
    this.#heldMax = Math.max(this.#heldMax, this.#held.size);
    const steps = this.#steps;
    return steps ? jobs.map((job) => this.#withJournal(job, steps)) : jobs;
  }

  /** Throws NOT_FOUND for the token of an earlier activation. */
  writeJournal(request: WriteJournalRequest): WrittenJournal {
    if (!this.#steps) throw new GatewayError('UNIMPLEMENTED', 'This gateway has no journals: give it the option `steps`');
    const key = String(request.jobKey);
    const { journal, leaseToken } = this.#journals.get(key) ?? {};
    if (!journal || leaseToken !== request.leaseToken.replace(CUT_OFF_SUFFIX, ''))
      throw new GatewayError('NOT_FOUND', `Expected job ${key}, but no such job was found`);
    const written = journal.write(request);
    const job = this.#held.get(key);
    if (job && journal.restartsWith !== undefined) this.#restart(job, journal.restartsWith, journal.successor());
    else if (job && written.parked) this.#park(job, journal);
    return written;
  }

  journalOf(key: string): MemoryJournal | undefined {
    return this.#journals.get(key)?.journal;
  }

  #restart(job: RawJob, variablesJson: string, journal: MemoryJournal): void {
    const key = String(++this.#lastKey);
    this.apply(job.key, { kind: 'complete', variables: undefined, result: undefined });
    this.#journals.set(key, { journal, leaseToken: '' });
    this.add(job.type, { ...job, key, variablesJson });
  }

  /** Gives waiting jobs to those who want them. */
  deliver(): void {
    for (const consumer of this.#consumers) {
      for (const job of this.take(consumer, consumer.room())) consumer.give(job);
    }
    for (const poll of [...this.#pollers]) poll();
  }

  addConsumer(consumer: JobConsumer): void {
    this.#consumers.add(consumer);
  }

  hasConsumer(consumer: JobConsumer): boolean {
    return this.#consumers.has(consumer);
  }

  removeConsumer(consumer: JobConsumer): void {
    this.#consumers.delete(consumer);
  }

  /**
   * Calls `poll` whenever jobs may have become available. Returns how to end that; true when it was
   * not ended before.
   */
  onAvailable(poll: () => void): () => boolean {
    this.#pollers.add(poll);
    return () => this.#pollers.delete(poll);
  }

  /** Whether a worker holds the job. */
  isHeld(key: string): boolean {
    return this.#held.has(key);
  }

  /** Applies a command. Throws NOT_FOUND when no worker holds the job. */
  apply(key: string, command: JobCommand): void {
    const job = this.#held.get(key);
    if (!job) throw new GatewayError('NOT_FOUND', `Expected to ${command.kind} job ${key}, but no such job was found`);
    this.#held.delete(key);
    this.#endLease(key);
    if (command.kind !== 'giveBack' && (command.kind !== 'fail' || command.retries <= 0)) return void this.#journals.delete(key);
    const retry = () => {
      this.#queueOf(job.type).unshift({ ...job, retries: command.retries });
      this.deliver();
    };
    const backoffMs = command.kind === 'fail' ? command.backoffMs : 0;
    if (backoffMs > 0) this.#timing.after(backoffMs, retry);
    else retry();
  }

  extendLease(key: string, leaseMs: number): void {
    this.#startLease(key, leaseMs);
  }

  /** Takes jobs away from their workers. */
  revoke(keys: readonly string[]): void {
    for (const key of keys) {
      this.#held.delete(key);
      this.#journals.delete(key);
    }
  }

  #withJournal(job: RawJob, steps: StepAnswers): RawJob {
    const journal = this.#journals.get(job.key)?.journal ?? new MemoryJournal(steps, () => this.#timing.now());
    const leaseToken = String(++this.#lastToken);
    this.#journals.set(job.key, { journal, leaseToken });
    return { ...job, leaseToken, headersJson: journal.headersJson(job.headersJson) };
  }

  #park(job: RawJob, journal: MemoryJournal): void {
    this.#held.delete(job.key);
    this.#endLease(job.key);
    let cancel: Cancel | undefined;
    // A timer may come early, as it does after more than 24 days.
    const watch = () => {
      journal.settleDue();
      const { dueInMs } = journal;
      if (journal.isParked && dueInMs !== undefined) cancel = this.#timing.after(dueInMs, watch);
    };
    journal.onWake = () => {
      cancel?.();
      if (!this.#journals.has(job.key)) return;
      this.#queueOf(job.type).push(job);
      this.#timing.soon(() => this.deliver());
    };
    watch();
  }

  #queueOf(type: string): RawJob[] {
    const queue = this.#queues.get(type) ?? [];
    this.#queues.set(type, queue);
    return queue;
  }

  #startLease(key: string, leaseMs: number): void {
    this.#endLease(key);
    if (!this.#endsLeases) return;
    const cancel = this.#timing.after(leaseMs, () => {
      this.#leases.delete(key);
      const job = this.#held.get(key);
      if (!job) return;
      this.#held.delete(key);
      this.#queueOf(job.type).push(job);
      this.deliver();
    });
    this.#leases.set(key, cancel);
  }

  #endLease(key: string): void {
    this.#leases.get(key)?.();
    this.#leases.delete(key);
  }
}
