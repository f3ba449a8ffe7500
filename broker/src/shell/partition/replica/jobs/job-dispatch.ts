/**
 * Activates jobs for the workers that wait for them. Each job type has one queue, oldest job first.
 * A worker that finds no job costs nothing until there is one.
 */
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { ATTEMPTS_LEVEL } from '../../../../core/protocol/values/job.ts';
import type { Timers } from '../../../platform/timers.ts';
import { TransientMap } from '../../../platform/transient-map.ts';
import { type ActivatedJob, type Answer, type JobDemand, type JobSubscription, RECEIPT_TIMEOUT_MS } from '../partition.ts';
import { CancelNotices } from './cancel-notices.ts';

/** Limit of jobs that one command activates. */
const JOBS_PER_COMMAND_MAX = 500;
/** Pause before the next try after a refused activation, in milliseconds. */
const RETRY_PAUSE_MS = 200;
/** How long a poll that does not wait for jobs waits for the permits of a limit that it has asked for, in milliseconds. */
const PERMIT_WAIT_MS = 250;
/** Job types for which the tenant that was served last is remembered. */
const LAST_TENANTS_MAX = 10_000;

/** What the dispatch needs of its partition. */
export interface JobDispatchParts {
  /** Returns the number of jobs that can be activated. */
  countWaiting(tenantId: string, type: string): number;
  /** The other job types of a queue that have an earlier turn for its permits. */
  typesAhead?(tenantIds: readonly string[], type: string): readonly string[] | undefined;
  /** The feature level in force, on which lease tokens depend. Default: 0. */
  level?(): number;
  /** Appends a command, also when the inbox is full. */
  submit(command: AnyCommand): Promise<Answer>;
  /** Called with the jobs that a worker has accepted. */
  delivered?(type: string, jobs: readonly ActivatedJob[]): void;
  readonly timers: Timers;
}

/** An open subscription. */
interface Waiter {
  readonly subscription: JobSubscription;
  readonly tenantIds: readonly string[];
  /** Credits without an activation command. */
  credits: number;
  /** Jobs that unanswered activation commands ask for. */
  requested: number;
  isClosed: boolean;
  /** Callers of `firstDelivery`. */
  probes: ((found: boolean) => void)[];
  /** Callers of `close` that wait for the last answer. */
  idle: (() => void)[];
}

/** The jobs of one activation. See {@link JobSubscription.deliver}. */
interface JobBatch {
  readonly jobs: readonly ActivatedJob[];
  readonly truncated: boolean;
}

/** The dispatch of one partition. */
export class JobDispatch {
  readonly canceled = new CancelNotices();
  readonly #parts: JobDispatchParts;
  /** Waiters by job type. The one that was served last is the last, so all of them take turns. */
  readonly #waiters = new Map<string, Set<Waiter>>();
  /** By job type, the number of jobs that unanswered activation commands will take. */
  readonly #reserved = new TransientMap<string, number>();
  /** Activations that are not answered yet, by their commands. */
  readonly #underWay = new TransientMap<AnyCommand, Promise<void>>();
  /** By job type, the tenant that a worker of several tenants got a job of last. The next one has the first turn. */
  readonly #lastTenants = new Map<string, string>();
  /** Whether a worker has named another tenant than the default one. Until then, all waiters of a type want the same jobs. */
  #hasTenants = false;
  #isServingAhead = false;

  constructor(parts: JobDispatchParts) {
    this.#parts = parts;
  }

  open(subscription: JobSubscription): JobDemand {
    const tenantIds = subscription.tenantIds.length === 0 ? ['<default>'] : subscription.tenantIds;
    this.#hasTenants ||= tenantIds.some((tenantId) => tenantId !== '<default>');
    const waiter: Waiter = { subscription, tenantIds, credits: 0, requested: 0, isClosed: false, probes: [], idle: [] };
    const peers = this.#waiters.get(subscription.type);
    if (peers === undefined) this.#waiters.set(subscription.type, new Set([waiter]));
    else peers.add(waiter);
    return {
      request: (count) => {
        if (waiter.isClosed || count <= 0) return;
        waiter.credits += count;
        this.#serve(waiter);
      },
      close: () => this.#close(waiter),
      get openCredits() {
        return waiter.credits + waiter.requested;
      },
      firstDelivery: () => (waiter.requested === 0 ? Promise.resolve(false) : new Promise((resolve) => waiter.probes.push(resolve))),
    };
  }

  /** Serves all waiters, because this broker leads the partition from now on. */
  resume(): void {
    for (const type of [...this.#waiters.keys()]) this.available(type);
  }

  /**
   * Must be called when a job of this type can be activated. `expected`: number of further jobs that
   * commands in the inbox will probably create.
   */
  available(type: string, expected = 0): void {
    const peers = this.#waiters.get(type);
    if (peers === undefined) return;
    for (const waiter of [...peers]) {
      if (waiter.credits === 0) continue;
      const isServed = this.#serve(waiter, expected);
      if (!isServed && !this.#hasTenants) return;
      if (!isServed || peers.size === 1) continue;
      peers.delete(waiter);
      if (!waiter.isClosed) peers.add(waiter);
    }
  }

  /** Jobs of a type that the activations under way will take. */
  reserved(type: string): number {
    return this.#reserved.get(type) ?? 0;
  }

  /** Resolves when the activations that are under way now have been answered, and their jobs are on the way to workers. */
  async answered(): Promise<void> {
    await Promise.all(this.#underWay.entries().map(([, answered]) => answered));
  }

  /** Activates jobs for one waiter. Returns false when no job of its type and tenants is left. */
  #serve(waiter: Waiter, expected = 0): boolean {
    const { type, worker, timeoutMs, fetchVariables } = waiter.subscription;
    if (waiter.credits === 0) return true;
    const reserved = this.#reserved.get(type) ?? 0;
    const waiting = waiter.tenantIds.reduce((sum, tenantId) => sum + this.#parts.countWaiting(tenantId, type), expected) - reserved;
    const count = Math.min(waiter.credits, waiting, JOBS_PER_COMMAND_MAX);
    if (count <= 0) return false;
    this.#serveAhead(waiter);
    waiter.credits -= count;
    waiter.requested += count;
    this.#reserved.set(type, reserved + count);
    const level = this.#parts.level?.() ?? 0;
    const withLease = waiter.subscription.withLease === true && level >= 2;
    const value = valueTypes.JOB_BATCH.codec.complete({
      type,
      worker,
      timeout: timeoutMs,
      maxJobsToActivate: count,
      tenantIds: this.#inTurn(waiter),
      fetchVariables,
      withLease,
      isTokenOptional: withLease && waiter.subscription.isTokenOptional === true,
      lostLeasesMax: level >= ATTEMPTS_LEVEL ? (waiter.subscription.lostLeasesMax ?? -1) : -1,
    });
    const command: AnyCommand = { valueType: 'JOB_BATCH', intent: 'ACTIVATE', key: -1, value };
    const answered = this.#parts.submit(command).then((answer) => {
      this.#underWay.delete(command);
      this.#answered(waiter, count, answer);
    });
    this.#underWay.set(command, answered);
    return true;
  }

  /** The engine cannot keep the turns between job types, because it does not know which of them have a worker. */
  #serveAhead({ tenantIds, subscription }: Waiter): void {
    const types = this.#isServingAhead ? undefined : this.#parts.typesAhead?.(tenantIds, subscription.type);
    if (types === undefined) return;
    this.#isServingAhead = true;
    for (const type of types) this.available(type);
    this.#isServingAhead = false;
  }

  /** The tenants of a waiter, beginning behind the one that was served last. */
  #inTurn({ tenantIds, subscription }: Waiter): readonly string[] {
    if (tenantIds.length === 1) return tenantIds;
    const first = tenantIds.indexOf(this.#lastTenants.get(subscription.type) ?? '') + 1;
    return [...tenantIds.slice(first), ...tenantIds.slice(0, first)];
  }

  /** Remembers whose turn is over. A waiter that has got nothing keeps its turn, or it could ask for the permits that others use. */
  #endTurn(waiter: Waiter, { jobs }: JobBatch): void {
    const { type } = waiter.subscription;
    const last = jobs.at(-1);
    const peers = this.#waiters.get(type);
    if (last === undefined && peers?.has(waiter) === true) this.#waiters.set(type, new Set([waiter, ...peers]));
    if (last === undefined || waiter.tenantIds.length === 1) return;
    if (this.#lastTenants.size >= LAST_TENANTS_MAX) this.#lastTenants.clear();
    this.#lastTenants.set(type, last.value.tenantId);
  }

  #answered(waiter: Waiter, count: number, answer: Answer): void {
    const { type } = waiter.subscription;
    const reserved = (this.#reserved.get(type) ?? 0) - count;
    if (reserved > 0) this.#reserved.set(type, reserved);
    else this.#reserved.delete(type);
    waiter.requested -= count;
    const batch = answer.kind === 'record' ? jobsOf(answer.record) : undefined;
    const delivered = batch !== undefined && batch.jobs.length > 0 && this.#deliver(waiter, batch);
    // Unused credits return to the waiter. But a waiter that refused its jobs has no capacity, so
    // it must request again.
    if (!waiter.isClosed && (delivered || batch === undefined || batch.jobs.length === 0))
      waiter.credits += count - (batch?.jobs.length ?? 0);
    if (batch !== undefined && this.#hasTenants) this.#endTurn(waiter, batch);
    if (batch?.truncated === true && batch.jobs.length === 0 && waiter.probes.length > 0)
      this.#parts.timers.schedule(PERMIT_WAIT_MS, () => waiter.requested === 0 && endProbes(waiter, false));
    else endProbes(waiter, delivered);
    if (waiter.requested === 0) for (const resolve of waiter.idle.splice(0)) resolve();
    // Without jobs, another one may have come meanwhile, or wait behind one that was too large for a message.
    if (delivered || waiter.isClosed || batch?.jobs.length === 0) this.available(type);
    else if (answer.kind === 'exhausted') this.#parts.timers.schedule(RETRY_PAUSE_MS, () => this.available(type));
  }

  /** Returns false when the worker refuses the jobs. A promise counts as accepted until it ends. */
  #deliver(waiter: Waiter, batch: JobBatch): boolean {
    const accepted = !waiter.isClosed && accepts(waiter.subscription, batch);
    if (accepted === false) this.#giveBack(batch.jobs);
    else if (accepted !== true) this.#awaitReceipt(accepted, batch.jobs);
    if (accepted !== false) this.#parts.delivered?.(waiter.subscription.type, batch.jobs);
    return accepted !== false;
  }

  #awaitReceipt(receipt: Promise<boolean>, jobs: readonly ActivatedJob[]): void {
    let isOpen = true;
    const end = (received: boolean): void => {
      if (!isOpen) return;
      isOpen = false;
      cancelTimeout();
      if (!received) this.#giveBack(jobs);
    };
    const cancelTimeout = this.#parts.timers.schedule(RECEIPT_TIMEOUT_MS, () => end(false));
    receipt.then(end, () => end(false));
  }

  #giveBack(jobs: readonly ActivatedJob[]): void {
    for (const { key, value } of jobs) {
      const { deadline } = value;
      void this.#parts.submit({ valueType: 'JOB', intent: 'YIELD', key, value: valueTypes.JOB.codec.complete({ deadline }) });
    }
  }

  #close(waiter: Waiter): Promise<void> {
    waiter.isClosed = true;
    waiter.credits = 0;
    const peers = this.#waiters.get(waiter.subscription.type);
    peers?.delete(waiter);
    if (peers?.size === 0) this.#waiters.delete(waiter.subscription.type);
    if (waiter.requested === 0) return Promise.resolve();
    return new Promise((resolve) => waiter.idle.push(resolve));
  }
}

function endProbes(waiter: Waiter, isFound: boolean): void {
  for (const probe of waiter.probes.splice(0)) probe(isFound);
}

function accepts(subscription: JobSubscription, { jobs, truncated }: JobBatch): boolean | Promise<boolean> {
  try {
    return subscription.deliver(jobs, truncated);
  } catch {
    return false;
  }
}

function jobsOf(record: AnyRecord): JobBatch | undefined {
  if (record.valueType !== 'JOB_BATCH' || record.recordType !== 'EVENT') return undefined;
  const { jobs, jobKeys, truncated } = record.value;
  return { jobs: jobs.map((value, index) => ({ key: jobKeys[index] ?? -1, value })), truncated };
}
