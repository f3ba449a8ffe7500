/** The jobs of a broker, by the worker protocol: leases, tokens, checkpoints and lost leases. */
import { GatewayError, type JobCommand, type RawJob, type Subscription } from '../../../workers/src/connection/gateway.ts';
import { testJob } from '../../../workers/src/testing/run-handler.ts';
import type { Cancel } from '../../../workers/src/time/timing.ts';
import type { Clock } from './clock.ts';
import type { Plan } from './plan.ts';

export const JOB_TYPE = 'work';
export const ITEMS: readonly number[] = [100, 20, 3];

/** The variables of each job. */
export interface SimVariables {
  /** Number of the activation, unique among all jobs. */
  readonly delivery: number;
  readonly account: string;
  readonly items: number[];
  /** The checkpoint. */
  readonly page: number;
}

export interface SimJob {
  readonly key: string;
  readonly account: string;
  state: 'waiting' | 'leased' | 'backoff' | 'ended';
  retries: number;
  page: number;
  /** The latest activation. */
  delivery: number;
  lostLeases: number;
  lostLeasesMax: number;
  hasToken: boolean;
  isHandedOver: boolean;
  cancelTimer: Cancel;
}

export class SimBroker {
  readonly #clock: Clock;
  readonly #plan: Plan;
  readonly jobs = new Map<string, SimJob>();
  /** The checkpoint with which each activation left. */
  readonly deliveredPages: number[] = [];
  /** When a worker may have learnt that a job is not its own any more. */
  readonly refusals: { readonly key: string; readonly atMs: number }[] = [];
  /** Called when jobs may be waiting. */
  readonly listeners = new Set<() => void>();
  /** Of all jobs. */
  lostLeases = 0;

  constructor(clock: Clock, plan: Plan) {
    this.#clock = clock;
    this.#plan = plan;
  }

  add(account: string): void {
    const key = String(this.jobs.size + 1);
    const counts = { retries: 3, page: 0, delivery: -1, lostLeases: 0, lostLeasesMax: 0 };
    this.jobs.set(key, { key, account, state: 'waiting', ...counts, hasToken: false, isHandedOver: false, cancelTimer: () => {} });
    this.offer();
  }

  offer(): void {
    for (const listener of [...this.listeners]) listener();
  }

  inState(state: SimJob['state']): SimJob[] {
    return [...this.jobs.values()].filter((job) => job.state === state);
  }

  activate({ leaseMs, lostLeasesMax }: Pick<Subscription, 'leaseMs' | 'lostLeasesMax'>, max: number): RawJob[] {
    const { hasTokens, isPadded } = this.#plan;
    const jobs = this.inState('waiting').slice(0, max);
    return jobs.map((job) => {
      const { key, account, page, retries } = job;
      const delivery = this.deliveredPages.push(page) - 1;
      const hasToken = hasTokens && lostLeasesMax !== undefined;
      Object.assign(job, { state: 'leased', delivery, hasToken, isHandedOver: false, lostLeasesMax: hasToken ? lostLeasesMax : 0 });
      this.#lease(job, leaseMs);
      const variablesJson = JSON.stringify({ delivery, account, items: ITEMS, page, padding: ' '.repeat(isPadded ? 1_100 : 0) });
      const raw = testJob({ key, elementInstanceKey: key, type: JOB_TYPE, retries, deadline: this.#clock.nowMs + leaseMs });
      return { ...raw, headersJson: '{}', variablesJson, leaseToken: hasToken ? String(delivery) : undefined };
    });
  }

  /** Another worker takes a waiting job, and completes it. */
  giveToRival(workMs: number): void {
    const [raw] = this.activate({ leaseMs: 2 * workMs }, 1);
    if (raw) this.#clock.after(workMs, () => this.end(raw.key));
  }

  /** The job is completed elsewhere, or cancelled. */
  end(key: string): void {
    const job = this.jobs.get(key) as SimJob;
    job.cancelTimer();
    job.state = 'ended';
    this.refusals.push({ key, atMs: this.#clock.nowMs });
  }

  /** The lease ends, with or without the knowledge of its worker. */
  takeBack(job: SimJob): void {
    if (!job.isHandedOver) this.lostLeases += 1;
    if (!job.isHandedOver && ++job.lostLeases === job.lostLeasesMax) this.end(job.key);
    else this.#putBack(job);
  }

  apply(key: string, command: JobCommand): void {
    const job = this.#open(key, command.leaseToken);
    if (command.kind === 'giveBack') return this.#putBack(job);
    if (command.kind !== 'fail' || command.retries === 0) return this.end(key);
    job.cancelTimer();
    Object.assign(job, { state: 'backoff', retries: command.retries, lostLeases: 0 });
    job.cancelTimer = this.#clock.after(command.backoffMs, () => this.#putBack(job));
  }

  extend(key: string, leaseMs: number, leaseToken: string | undefined): void {
    const job = this.#open(key, leaseToken);
    if (job.state !== 'leased') throw new GatewayError('FAILED_PRECONDITION', 'the job has no lease');
    this.#lease(job, leaseMs);
  }

  saveCheckpoint(key: string, page: number, leaseToken: string | undefined): void {
    this.#open(key, leaseToken).page = page;
  }

  handOver(key: string, leaseToken: string): void {
    this.#open(key, leaseToken).isHandedOver = true;
  }

  #open(key: string, leaseToken: string | undefined): SimJob {
    const job = this.jobs.get(key) as SimJob;
    const isLate = leaseToken !== undefined && leaseToken !== String(job.delivery);
    if (job.state !== 'ended' && job.state !== 'backoff' && !isLate) return job;
    this.refusals.push({ key, atMs: this.#clock.nowMs });
    throw new GatewayError('NOT_FOUND', 'no such job');
  }

  #lease(job: SimJob, leaseMs: number): void {
    job.cancelTimer();
    job.cancelTimer = this.#clock.after(leaseMs, () => this.takeBack(job));
  }

  #putBack(job: SimJob): void {
    job.cancelTimer();
    job.state = 'waiting';
    this.offer();
  }
}
