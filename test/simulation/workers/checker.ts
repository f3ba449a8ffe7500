/** The rules of the worker protocol, "Attempts" to "Checkpoints", judged by what handlers, interceptors and the broker see. */
import type { JobCommand, Subscription } from '../../../workers/src/connection/gateway.ts';
import type { Clock } from './clock.ts';
import { type Plan, RETRIES } from './plan.ts';
import { ITEMS, type SimBroker, type SimVariables } from './sim-broker.ts';

/** How long the worker waits for a handler that it has told to stop, ms. */
const ABANDON_MS = 800;
const LOST_LEASES_DEFAULT = 5;
const FAULTY_LOGS: ReadonlySet<unknown> = new Set(['worker-source-crashed', 'worker-job-refused']);

/** One call of a handler for one job. */
export interface Run {
  readonly id: number;
  readonly key: string;
  readonly account: string;
  readonly delivery: number;
  readonly beganMs: number;
  /** The handler looks at its signal. */
  readonly obeys: boolean;
  endedMs?: number;
  /** `stopped`: it has obeyed its signal. */
  end?: 'done' | 'failed' | 'later' | 'stopped';
  /** The reason of its signal, if it has seen one. */
  told?: string;
  isAbandoned?: boolean;
  isSent?: boolean;
}

export class Checker {
  readonly #plan: Plan;
  readonly #clock: Clock;
  readonly #broker: SimBroker;
  readonly #startsMs: number[] = [];
  /** The last checkpoint that the next attempt of a delivery must find. */
  readonly #pages = new Map<number, number>();
  /** Checkpoints of attempts that had ended. */
  readonly #latePages = new Set<number>();
  readonly #failuresSeen = new Map<string, number>();
  readonly #handedOver = new Set<string>();
  readonly runs: Run[] = [];
  readonly story: string[] = [];
  failure = '';

  constructor(plan: Plan, clock: Clock, broker: SimBroker) {
    this.#plan = plan;
    this.#clock = clock;
    this.#broker = broker;
  }

  tell(line: string): void {
    if (this.failure === '') this.story.push(`${Math.round(this.#clock.nowMs)} ${line}`);
  }

  /** Notes the first broken rule. An exception would only fail a job. */
  check(holds: boolean, broken: string): void {
    if (!holds) this.failure ||= broken;
  }

  began(key: string, { delivery, account, items, page }: SimVariables, obeys: boolean): Run {
    const { form, max } = this.#plan;
    const run: Run = { id: this.runs.length, key, account, delivery, beganMs: this.#clock.nowMs, obeys };
    this.tell(`run ${run.id} of job ${key} begins: delivery ${delivery}, ${account}, page ${page}, ${obeys ? 'obeys' : 'ignores'}`);
    this.check(items.join() === ITEMS.join(), `an attempt began with the variables that an earlier one had changed: ${items.join()}`);
    const saved = this.#pages.get(delivery) ?? this.#broker.deliveredPages[delivery];
    const isUnsure = this.runs.some((other) => other.key === key && !other.obeys && this.#hasTimedOut(other));
    this.check(page === saved || isUnsure, `an attempt began at page ${page}, and the last checkpoint is ${saved}`);
    const running = this.runs.filter(({ end }) => end === undefined);
    const attended = running.filter(({ isAbandoned }) => !isAbandoned);
    // Own code that has not settled a job within its lease may have dropped it.
    if (form !== 'batchJobs') {
      this.check(!attended.some((other) => other.key === key), `two handlers ran for job ${key}, and none was abandoned`);
      this.check(attended.length < max, `more than ${max} handlers ran at once`);
    }
    if (form === 'groupByKey') this.#checkTurn(run, running);
    this.runs.push(run);
    return run;
  }

  ended(run: Run, end: NonNullable<Run['end']>): void {
    const { timeoutMs = Infinity, faults, form } = this.#plan;
    this.tell(`run ${run.id} ends: ${end} ${run.told ?? ''}`);
    Object.assign(run, { end, endedMs: this.#clock.nowMs });
    const tookMs = this.#clock.nowMs - run.beganMs;
    if (faults.includes('freeze')) return;
    if (run.obeys && form !== 'batch') this.check(tookMs <= timeoutMs + 1, `a handler was not told of its time-out in ${tookMs} ms`);
    if (run.told === 'timeout' && !this.#has('own repeater'))
      this.check(tookMs >= timeoutMs - 1, `a wait cost time: the handler timed out after ${tookMs} ms`);
  }

  /** A handler calls `progress`. */
  checkpoint(run: Run, page: number): void {
    const isOver = run.told !== undefined && run.told !== 'closing' && run.told !== 'timeout';
    if (isOver || run.isAbandoned) this.#latePages.add(page);
    else this.#pages.set(run.delivery, page);
  }

  saved(key: string, page: number, leaseToken: string | undefined): void {
    this.fenced('a checkpoint', key, leaseToken);
    this.check(!this.#latePages.has(page), 'an attempt that had ended wrote a checkpoint');
  }

  fenced(what: string, key: string, leaseToken: string | undefined): void {
    this.check(leaseToken !== undefined || !this.#plan.hasTokens, `${what} of job ${key} has no lease token`);
  }

  requested({ lostLeasesMax }: Subscription): void {
    const wanted = this.#plan.maxLostLeases ?? LOST_LEASES_DEFAULT;
    this.check(lostLeasesMax === wanted, `the worker asked for ${lostLeasesMax} lost leases, not ${wanted}`);
  }

  handedOver(key: string): void {
    this.#handedOver.add(key);
  }

  sent(key: string, command: JobCommand): void {
    this.tell(`job ${key}: ${command.kind} ${command.leaseToken ?? ''} ${'message' in command ? command.message : ''}`);
    this.fenced(`the outcome '${command.kind}'`, key, command.leaseToken);
    if (command.kind === 'complete') this.#checkResult('was sent', command.variables).isSent = true;
    if (command.kind === 'fail' && command.message !== 'given back by the worker') this.#checkFailure(key, command.message);
  }

  stored(variables: unknown): void {
    this.#checkResult('was stored', variables);
  }

  /** An interceptor has counted a failure of this job, or of any. */
  sawFailure(observer: string, key?: string, count = 1): void {
    const id = `${observer} ${key}`;
    const seen = (this.#failuresSeen.get(id) ?? 0) + count;
    this.#failuresSeen.set(id, seen);
    const failed = this.runs.filter((run) => (key ?? run.key) === run.key && (run.end === 'failed' || this.#hasTimedOut(run)));
    // With a time-out, an own repeater also sees the attempts for which no time is left.
    if (this.#has('own repeater') && this.#plan.timeoutMs !== undefined) return;
    this.check(seen <= failed.length, `${observer} counted ${seen} failures, and ${failed.length} attempts have failed`);
  }

  /** A job has entered the interceptors. */
  started(): void {
    const { ratePerSecond, faults } = this.#plan;
    if (ratePerSecond === undefined || faults.includes('freeze')) return;
    const { nowMs } = this.#clock;
    this.#startsMs.unshift(nowMs);
    for (const [earlier, atMs] of this.#startsMs.entries()) {
      const allowed = ratePerSecond * (1 + (nowMs - atMs + 1) / 1_000);
      this.check(earlier + 1 <= allowed, `${earlier + 1} jobs started within ${nowMs - atMs} ms at a rate of ${ratePerSecond}/s`);
    }
  }

  logged(fields: Readonly<Record<string, unknown>> = {}): void {
    const { code, jobKey } = fields;
    if (code === undefined) return;
    this.tell(`log ${JSON.stringify({ code, jobKey, problem: fields['problem'] })}`);
    this.check(!FAULTY_LOGS.has(code), `the worker logged ${JSON.stringify(fields)}`);
    this.check(
      code !== 'worker-credit-leak' || this.#plan.faults.includes('freeze'),
      `job ${String(jobKey)} kept its credit after its lease`,
    );
    if (code !== 'worker-handler-abandoned') return;
    for (const run of this.runs) {
      if (run.key !== jobKey || run.end !== undefined || run.isAbandoned) continue;
      run.isAbandoned = true;
      if (this.#plan.form !== 'concatMap' && this.#plan.form !== 'batchJobs')
        this.check(this.#clock.nowMs - run.beganMs >= ABANDON_MS - 1, `a handler was abandoned before its ${ABANDON_MS} ms were over`);
    }
  }

  /** The process has ended, and its handlers with it. */
  exited(): void {
    this.#startsMs.length = 0;
    for (const run of this.runs) Object.assign(run, { end: run.end ?? 'stopped', endedMs: run.endedMs ?? this.#clock.nowMs });
  }

  /** All jobs have ended. */
  finished(): void {
    const { faults, hasTokens, renew, form } = this.#plan;
    const isCalm = faults.length === 0 && renew && form !== 'batchJobs' && this.#plan.source !== 'push';
    // Nobody but a handler looks at the signal, and no duplicate replaces an attempt.
    const keepsWork = form === 'task' && !this.#has('own context') && this.#plan.onDuplicate === 'join';
    const { lostLeases } = this.#broker;
    if (faults.length === 0 && renew && hasTokens) this.check(lostLeases === 0, `${lostLeases} leases were lost without a fault`);
    for (const run of this.runs) {
      if (this.#hasTimedOut(run) || (this.#has('own repeater') && this.#plan.timeoutMs !== undefined)) continue;
      const isUnseen = !this.runs.some((other) => other.delivery === run.delivery && other.obeys);
      // The worker may have learnt that the job is gone, at the latest from its last checkpoints, or have closed.
      const knownMs = (run.endedMs ?? 0) + (faults.includes('freeze') ? Infinity : 4 * this.#plan.latencyMs);
      const isGone = this.#broker.refusals.some(({ key, atMs }) => key === run.key && atMs < knownMs);
      const isTooLate = isGone || (run.isAbandoned && faults.includes('drain'));
      if (run.end === 'done' && !isTooLate && (isCalm || (keepsWork && isUnseen)))
        this.check(run.isSent === true, `the finished work of run ${run.id} was not reported`);
      if (run.end === 'later' && isCalm && hasTokens) this.check(this.#handedOver.has(run.key), `job ${run.key} was not handed over`);
    }
  }

  #has(name: Plan['interceptors'][number]): boolean {
    return this.#plan.interceptors.includes(name);
  }

  #hasTimedOut({ beganMs, endedMs = this.#clock.nowMs, told, end }: Run): boolean {
    return told === undefined || end === 'failed' ? endedMs - beganMs >= (this.#plan.timeoutMs ?? Infinity) - 1 : told === 'timeout';
  }

  #checkTurn(run: Run, running: readonly Run[]): void {
    this.check(!running.some(({ account }) => account === run.account), `two handlers of the key ${run.account} ran at once`);
    const last = this.runs.findLast(({ account }) => account === run.account);
    const isRepeated = this.runs.some(({ delivery }) => delivery === run.delivery);
    if (isRepeated) this.check(last?.delivery === run.delivery, `another job of the key ${run.account} ran between two attempts`);
    else if (this.#plan.faults.length === 0 && this.#plan.renew && this.#plan.source !== 'push')
      this.check((last?.delivery ?? -1) < run.delivery, `the jobs of the key ${run.account} ran out of order`);
  }

  #checkResult(fate: string, variables: unknown): Run {
    const run = this.runs[(variables as { run: number }).run] as Run;
    this.check(run.end === 'done' && run.told === undefined, `the result of a handler that was told to stop (${run.told}) ${fate}`);
    const isLate = (run.endedMs ?? 0) - run.beganMs > (this.#plan.timeoutMs ?? Infinity) + 1 && !this.#plan.faults.includes('freeze');
    this.check(!isLate, `a result that came after the time-out ${fate}`);
    return run;
  }

  #checkFailure(key: string, message: string): void {
    const { faults, renew, timeoutMs } = this.#plan;
    const runs = this.runs.filter((run) => run.key === key);
    const failed = runs.find(({ id, end }) => message === `run ${id} failed` && end === 'failed');
    const hasTimedOut =
      message.includes(`within ${timeoutMs} ms`) && (runs.some((run) => this.#hasTimedOut(run)) || this.#has('own repeater'));
    this.check(failed !== undefined || hasTimedOut, `job ${key} was failed, and no attempt had: ${message}`);
    if (!failed) return;
    this.check(failed.told === undefined, `the failure of a handler that was told to stop (${failed.told}) was sent`);
    const isRenewed = renew && faults.every((fault) => fault === 'drain' || fault === 'cancellation') && this.#plan.source !== 'push';
    const attempts = runs.filter(({ delivery }) => delivery === failed.delivery).length;
    if (this.#has('retry') && isRenewed) this.check(attempts > RETRIES, `retry() gave up on job ${key} after ${attempts} attempts`);
  }
}
