/**
 * Takes each job from its arrival until its outcome is settled: parses it, renews its lease, calls the handler, and reports the outcome.
 *
 * Each job holds a credit, one unit of the worker's `max`, and the runner releases it whatever happens. A handler also needs a slot, which
 * is only scarce after a waiting handler has lent its credit to another job. To "give back" a job is to return it to the broker without
 * using a retry. A job is "parked" when the broker has taken it back while its handler waits for a sleep, message or call.
 */

import type { Cluster } from '../connection/cluster.ts';
import type { RawJob } from '../connection/gateway.ts';
import type { SourceCredits } from '../flow-control/credit-pool.ts';
import type { HandlerScheduler } from '../flow-control/handler-scheduler.ts';
import type { Slots } from '../flow-control/slots.ts';
import { messageOf } from '../job/errors.ts';
import { isProblem, isSameJob, type Job, readJob } from '../job/job.ts';
import { isOutcome, type Outcome, outcome } from '../job/outcome.ts';
import { recorded } from '../job/run-result.ts';
import { closeOn } from '../sources/source.ts';
import { finalOutcome } from '../steps/refusal.ts';
import type { Task } from '../task.ts';
import type { FailureLog } from '../telemetry/failure-log.ts';
import type { Logger } from '../telemetry/log.ts';
import type { TypeMetrics } from '../telemetry/metrics.ts';
import { pause, type Timing } from '../time/timing.ts';
import { isFinished, logAbandoned, STOP_MS_MAX } from './attempt.ts';
import { supplyOptions } from './definition-check.ts';
import { FailureHook, type OnFailure } from './failure-hook.ts';
import { contextOf } from './handler-context.ts';
import { type Delivery, HeldJob } from './held-job.ts';
import { InFlight } from './in-flight.ts';
import { JobRun } from './job-run.ts';
import { Lease, LeaseTimers, LONG_MS } from './lease.ts';
import { interruptedBy, type ReportContext, report, type Settled } from './report.ts';

/** How one job ended, as `outcomes$` emits it. */
export interface SettledJob extends Settled {
  readonly type: string;
  readonly key: string;
  readonly cluster: string;
  /** From the arrival until the outcome was settled, in milliseconds. */
  readonly heldMs: number;
}

/** What a runner works with. */
export interface RunnerContext {
  readonly timing: Timing;
  readonly slots: Slots;
  readonly scheduler: HandlerScheduler;
  readonly log: Logger;
  readonly failures: FailureLog;
  readonly onFailure?: OnFailure | undefined;
  /** Aborted when the drain begins: from then on jobs that arrive are given back. */
  readonly draining: AbortSignal;
  /** Whether jobs of this type that arrive are given back. */
  isPaused(type: string): boolean;
  /** Aborted when the drain ends: handlers are aborted and commands no longer repeated. */
  readonly stop: AbortSignal;
  metricsOf(type: string): TypeMetrics;
  onStart(job: Job): void;
  onEnd(job: SettledJob): void;
  /** The broker did not confirm the outcome of a job, or that the job was given back. */
  onUnconfirmed(job: Pick<SettledJob, 'type' | 'key' | 'cluster'>): void;
}

/** Failed jobs that are remembered for `ctx.attempt`, at most. */
const ATTEMPTS_MAX = 10_000;
/**
 * Least time for the last report of a job, in milliseconds: a lease that has just ended may still
 * be ours.
 */
const LAST_REPORT_MS = 2_000;

/** After these the outcome of the handler is not what the broker knows. */
const unintendedKinds: ReadonlySet<Settled['kind']> = new Set(['unknown', 'refused', 'gone']);

/** The result for a job that the worker has lost, for which no command is sent. */
const gone = (problem: string): Settled => ({ kind: 'gone', attempts: 0, ambiguous: false, problem });

/** The result for a parked job. It needs no command, because the broker has already taken the job back. */
const parked: Settled = { kind: 'given-back', attempts: 0, ambiguous: false, problem: undefined };

/** Runs the jobs of a worker. No method throws. */
export class Runner {
  readonly #context: RunnerContext;
  readonly #held = new InFlight<string, HeldJob>();
  readonly #givingBack = new Set<RawJob>();
  #runningHooks = 0;
  /** The number of deliveries so far, by id, of jobs that may come back to this worker. It provides `ctx.attempt`. */
  readonly #attempts = new Map<string, number>();
  readonly #leaseTimers: LeaseTimers;
  #firstClusterId: string | undefined;

  constructor(context: RunnerContext) {
    this.#leaseTimers = new LeaseTimers(context.timing);
    this.#context = context;
  }

  /** Jobs in hand. */
  get held(): Pick<InFlight<string, HeldJob>, 'size' | 'values'> {
    return this.#held;
  }

  /** Jobs that arrived without a credit, and are being given back. */
  get givingBack(): ReadonlySet<RawJob> {
    return this.#givingBack;
  }

  /** Calls of `onFailure` that have not ended. */
  get runningHooks(): number {
    return this.#runningHooks;
  }

  /** Begins a job that holds a credit. The credit is released when the job is settled. */
  start(raw: RawJob, task: Task, credits: SourceCredits, cluster: Cluster): void {
    const metrics = this.#context.metricsOf(task.type);
    metrics.received += 1;
    const id = this.#idOf(cluster.id, raw.key);
    const earlier = this.#held.get(id);
    const delivery = { raw, credits, task, cluster, sinceMs: this.#context.scheduler.arrivedAtMs() };
    if (!earlier) return this.#begin(id, delivery);
    if (!isSameJob(earlier, raw)) {
      this.#takeAway(id, `The broker has given the key ${raw.key} to another job`);
      return this.#begin(id, delivery);
    }
    // A job that was failed or given back may arrive again before the result of that command,
    // because the two travel separately. That is no duplicate.
    if (earlier.phase !== 'reporting' && !earlier.run?.journal?.isParked) {
      metrics.duplicates += 1;
      if (task.onDuplicate === 'join' && !earlier.lease.lost) {
        earlier.lease.restart(raw.leaseToken);
        earlier.headersJson = raw.headersJson;
        earlier.run?.journal?.merge(raw.headersJson);
        return credits.release(1);
      }
      earlier.lease.abort('replaced', `Job ${raw.key} came again, and its handler starts anew`);
    }
    earlier.redelivery?.credits.release(1);
    earlier.redelivery = delivery;
  }

  /** Gives back a job that nobody requested, in one attempt of at most 2 s. */
  giveBack(raw: RawJob, task: Task, cluster: Cluster): void {
    const { metricsOf, stop, onUnconfirmed, log } = this.#context;
    metricsOf(task.type).surplus += 1;
    this.#givingBack.add(raw);
    const limits = { deadlineMs: LAST_REPORT_MS, signal: stop };
    const { retries, leaseToken } = raw;
    const command = { kind: 'giveBack', retries, ...(leaseToken !== undefined && { leaseToken }) } as const;
    new Promise<void>((resolve, reject) => cluster.sendCommand(raw.key, command, limits, { resolve, reject }))
      .catch((error: unknown) => {
        onUnconfirmed({ type: task.type, key: raw.key, cluster: cluster.id });
        log.warn('surplus job not given back', { code: 'worker-surplus', type: task.type, jobKey: raw.key, error: messageOf(error) });
      })
      .finally(() => this.#givingBack.delete(raw));
  }

  /** The broker has taken these jobs away: aborts their handlers. */
  revoke(clusterId: string, jobKeys: readonly string[], reason: string): void {
    if (reason !== 'canceled') this.#context.log.warn('jobs revoked', { code: 'worker-jobs-revoked', jobs: jobKeys.length, reason });
    for (const key of jobKeys) this.#takeAway(this.#idOf(clusterId, key), `The broker took job ${key} away: ${reason}`);
  }

  #takeAway(id: string, message: string): void {
    const held = this.#held.get(id);
    if (!held) return;
    held.redelivery?.credits.release(1);
    held.redelivery = undefined;
    held.lease.abort('gone', message);
  }

  /** A job's id across clusters. Keys of the first cluster are used as they are, which saves building a string in the usual case. */
  #idOf(clusterId: string, key: string): string {
    this.#firstClusterId ??= clusterId;
    return clusterId === this.#firstClusterId ? key : `${clusterId}/${key}`;
  }

  #begin(id: string, delivery: Delivery): void {
    const { timing, slots, metricsOf } = this.#context;
    const { raw, task, cluster, sinceMs } = delivery;
    if (task.definition !== undefined) supplyOptions(raw, task.definition);
    const context = { timing, cluster, metrics: metricsOf(task.type), id, onLost: this.#onLost, onLong: this.#onLong };
    const lease = new Lease(raw.key, task, context, sinceMs);
    lease.token = raw.leaseToken;
    const held = new HeldJob(id, delivery, (this.#attempts.get(id) ?? 0) + 1, lease);
    this.#held.set(id, held);
    this.#leaseTimers.add(lease);
    // A job may wait for a rate limit for half the time that the worker can keep it. With a longer wait it is given back.
    const waitMsMax = (task.renew ? Math.max(Math.min(task.lifetimeMsMax, LONG_MS), task.leaseMs) : task.leaseMs) / 2;
    const waiting = slots.take(held.slot, task.leaseMs / 10);
    if (!waiting) return this.#schedule(held, raw, waitMsMax);
    this.#after(held, waiting, (hasSlot) => {
      if (hasSlot) this.#schedule(held, raw, waitMsMax - (timing.now() - sinceMs));
      else this.#settle(held, outcome.giveBack(), timing.now());
    });
  }

  #schedule(held: HeldJob, raw: RawJob, waitMsMax: number): void {
    const { timing, scheduler } = this.#context;
    const waitMs = held.credits.admit(waitMsMax);
    if (waitMs === 0) scheduler.run((nowMs) => this.#run(held, raw, nowMs));
    else if (waitMs <= waitMsMax) this.#awaitRate(held, raw, waitMs);
    else this.#after(held, Promise.resolve(), () => this.#settle(held, outcome.giveBack(), timing.now()));
  }

  #awaitRate(held: HeldJob, raw: RawJob, waitMs: number): void {
    const { timing, scheduler, draining } = this.#context;
    const unwanted = new AbortController();
    const forgetAll = [draining, held.lease.signal].map((signal) => closeOn(signal, () => unwanted.abort()));
    this.#after(held, pause(timing, waitMs, unwanted.signal), () => {
      for (const forget of forgetAll) forget();
      scheduler.run((nowMs) => this.#run(held, raw, nowMs));
    });
  }

  /** The stages of a job are chained by callbacks. Async functions would keep frames and promises alive until the broker has answered. */
  #run(held: HeldJob, raw: RawJob, nowMs: number): void {
    try {
      this.#admit(held, raw, nowMs);
    } catch (error) {
      this.#abandon(held, interruptedBy(error));
    }
  }

  /** Continues with the job's next stage after a wait, and abandons the job if that throws. */
  #after<T>(held: HeldJob, wait: Promise<T>, step: (value: T) => void): void {
    wait.then(step).catch((error: unknown) => this.#abandon(held, interruptedBy(error)));
  }

  /** Ends a job without a command. The credit is released in a microtask, because the job's source may still be counting its batch. */
  #abandon(held: HeldJob, settled: Settled): void {
    held.lease.stop();
    held.phase = 'reporting';
    void Promise.resolve().then(() => this.#finish(held, settled));
  }

  /** Works on a job, unless it is lost, unwanted or unreadable. */
  #admit(held: HeldJob, raw: RawJob, nowMs: number): void {
    const { draining, isPaused, metricsOf } = this.#context;
    const { task, cluster, lease } = held;
    // The broker took the job back when its lease ended, and may have given it to another worker:
    // begun here, it would run twice.
    if (nowMs >= lease.deadline()) lease.abort('ended', lateMessage(held, nowMs));
    if (lease.lost) return this.#abandon(held, gone(lease.lost.message));
    if (draining.aborted || isPaused(task.type)) return this.#settle(held, outcome.giveBack(), nowMs);
    const job = readJob(raw, cluster.id, task.hasCodec);
    if (!isProblem(job)) return this.#work(held, raw, job);
    metricsOf(task.type).unreadable += 1;
    this.#settle(held, outcome.fail(job.problem, { retries: 0 }), nowMs);
  }

  /** Calls the handler and reports its outcome. */
  #work(held: HeldJob, raw: RawJob, job: Job): void {
    held.phase = 'working';
    held.task.checkDefinition?.(raw, this.#context.log);
    this.#context.onStart(job);
    const run = new JobRun(held, raw, this.#context);
    held.run = run;
    if (this.#context.onFailure) held.failureHook = new FailureHook(this.#context.onFailure, run);
    const ctx = contextOf(held, this.#context.log, (variables) => run.progress(variables));
    const working = held.task.work(job, ctx, run);
    if (isOutcome(working)) this.#endWork(held, working);
    else this.#after(held, working, (end) => this.#endWork(held, end));
  }

  /** After a lease is lost, gives the handler a short time to stop, and then continues without it. */
  readonly #onLost = (id: string, lease: Lease): void => {
    const held = this.#held.get(id);
    // Ignore the lease of an earlier delivery: an abandoned handler can notice its expiry long after the job was delivered again.
    if (held?.lease !== lease || !held.run) return;
    held.run.cancelWait = this.#context.timing.after(STOP_MS_MAX, () => {
      logAbandoned(this.#context.log, held.raw, lease.lost?.why);
      this.#endWork(held, outcome.giveBack());
    });
  };

  readonly #onLong = (id: string): void => {
    const held = this.#held.get(id);
    if (!held?.task.isUnlimited) return;
    const message = 'job has been running for an hour, and its lease is still renewed. If its handler can hang, set a timeout';
    this.#context.log.warn(message, { code: 'worker-job-long-running', type: held.task.type, jobKey: held.raw.key });
  };

  #endWork(held: HeldJob, own: Outcome): void {
    const { timing, metricsOf } = this.#context;
    const { run } = held;
    if (!run) return this.#reportLate(held, own);
    held.run = undefined;
    held.journal = run.journal;
    const end = finalOutcome(own, run.refusal, run.journal);
    const nowMs = timing.now();
    metricsOf(held.task.type).handlerMs += nowMs - run.beganAtMs;
    const written = run.end();
    if (run.journal?.isParked) return this.#abandon(held, parked);
    // The next attempt must find the last checkpoint.
    if (written) this.#after(held, written, () => this.#settle(held, end, timing.now()));
    else this.#settle(held, end, nowMs);
  }

  /** Ends the work on a job, and reports the outcome. With `outcome.later('lease')`, the job keeps its credit until its lease ends. */
  #settle(held: HeldJob, end: Outcome, nowMs: number): void {
    held.lease.stop();
    held.phase = 'reporting';
    if (end.kind !== 'later') return this.#report(held, end, nowMs);
    const { timing, draining } = this.#context;
    const kept = end.credit === 'lease' ? pause(timing, held.lease.deadline() - nowMs, draining) : undefined;
    this.#after(held, Promise.all([this.#handOver(held), kept]), () => this.#report(held, end, timing.now()));
  }

  /** Tells the broker that another program will report the outcome. It is not retried: at worst, the expiry counts as one lost lease. */
  async #handOver({ raw, cluster, lease }: HeldJob): Promise<void> {
    const { stop, log } = this.#context;
    try {
      if (lease.token !== undefined) await cluster.gateway.handOver?.(raw.key, lease.token, { deadlineMs: LAST_REPORT_MS, signal: stop });
    } catch (error) {
      log.debug('job not handed over', { jobKey: raw.key, error: messageOf(error) });
    }
  }

  /** Tells the broker how a job ended. */
  #report(held: HeldJob, end: Outcome, nowMs: number): void {
    const { lease, redelivery } = held;
    const { lost } = lease;
    // The job is lost, so send nothing. The exceptions: a closing worker still reports, and so does finished work whose lease expired.
    if (lost && lost.why !== 'closing' && !(lost.why === 'ended' && isFinished(end) && !this.#isDisplaced(held)))
      return this.#abandon(held, gone(lost.message));
    if (redelivery && isFinished(end)) lease.token = redelivery.raw.leaseToken;
    report(held.raw, recorded(end, held.raw), this.#reportContext(held, lease.token, nowMs), (settled) => this.#finish(held, settled));
  }

  /** Reports the finished work of a handler that was abandoned after its lease. If the job is here again, success aborts that attempt. */
  #reportLate(held: HeldJob, end: Outcome): void {
    const { timing, stop } = this.#context;
    if (held.lease.lost?.why !== 'ended' || !isFinished(end) || stop.aborted || this.#isDisplaced(held)) return;
    const { lease } = this.#held.get(held.id) ?? held;
    report(held.raw, recorded(end, held.raw), this.#reportContext(held, lease.token, timing.now()), ({ kind }) => {
      if (kind === 'completed' || kind === 'error-thrown') this.#takeAway(held.id, `An earlier attempt has ended job ${held.raw.key}`);
    });
  }

  /** Whether the worker now holds a different job with this key, which happens after a broker's data was wiped. */
  #isDisplaced(held: HeldJob): boolean {
    return !isSameJob(held, this.#held.get(held.id) ?? held);
  }

  #reportContext(held: HeldJob, leaseToken: string | undefined, nowMs: number): ReportContext {
    const { timing, stop, failures } = this.#context;
    return {
      timing,
      deadlineMs: Math.max(held.lease.deadline(), nowMs + LAST_REPORT_MS),
      stop,
      failure: held.task.failure,
      leaseToken: leaseToken && (held.journal?.lastToken(leaseToken) ?? leaseToken),
      onFailure(command, cause) {
        held.failureHook?.note(command, cause);
        failures.write(held, command, cause);
      },
      cluster: held.cluster,
    };
  }

  #finish(held: HeldJob, settled: Settled): void {
    const { timing, metricsOf, log, onEnd, onUnconfirmed } = this.#context;
    const { id, raw, credits, task, cluster, lease, redelivery } = held;
    const { kind, attempts, ambiguous, problem } = settled;
    // `gone` may only mean that this activation is stale. In that case the job is still open, and a redelivery must run.
    const isSuperseded =
      attempts === 0 ? lease.lost?.why !== 'gone' || redelivery !== undefined : (redelivery?.raw.leaseToken ?? lease.token) !== lease.token;
    const isFinal = kind === 'completed' || kind === 'error-thrown' || (kind === 'gone' && !isSuperseded);
    if (this.#held.get(id) === held) this.#held.delete(id);
    this.#rememberAttempt(id, isFinal ? 0 : held.attempt - (settled === parked ? 1 : 0));
    metricsOf(task.type).settled[kind] += 1;
    this.#context.slots.leave(held.slot);
    credits.release(1);
    if (unintendedKinds.has(kind)) {
      const fields = { code: `worker-job-${kind}`, type: task.type, jobKey: raw.key, cluster: cluster.id, problem };
      // Most likely the broker applied an earlier try of the command, and its response was lost.
      if (kind === 'gone' && ambiguous) log.debug('job settled, as far as one can tell', fields);
      else if (kind === 'gone' && held.lease.lost?.why === 'gone') log.info('job taken away by the broker', fields);
      else log.warn('job not settled as intended', fields);
    }
    if (held.failureHook && (kind !== 'gone' || ambiguous)) void this.#callHook(held.failureHook);
    if (kind === 'unknown') onUnconfirmed({ type: task.type, key: raw.key, cluster: cluster.id });
    onEnd({ kind, attempts, ambiguous, problem, type: task.type, key: raw.key, cluster: cluster.id, heldMs: timing.now() - held.sinceMs });
    if (redelivery && isFinal) redelivery.credits.release(1);
    else if (redelivery) this.#begin(id, redelivery);
  }

  async #callHook(hook: FailureHook): Promise<void> {
    this.#runningHooks += 1;
    await hook.call(this.#context.log);
    this.#runningHooks -= 1;
  }

  /** Remembers the attempts of a job that may come again; 0 forgets the job. */
  #rememberAttempt(id: string, attempt: number): void {
    const attempts = this.#attempts;
    attempts.delete(id);
    if (attempt === 0) return;
    attempts.set(id, attempt);
    const oldest = attempts.size > ATTEMPTS_MAX ? attempts.keys().next().value : undefined;
    if (oldest !== undefined) attempts.delete(oldest);
  }
}

function lateMessage({ raw, task, sinceMs }: HeldJob, nowMs: number): string {
  const waitedMs = Math.round(nowMs - sinceMs);
  return (
    `Job ${raw.key} was not begun: it waited ${waitedMs} ms for other handlers, and its lease of ${task.leaseMs} ms has ended. ` +
    'Handlers that compute for long need a smaller max or a longer lease'
  );
}
