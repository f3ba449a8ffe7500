/**
 * Defines the options of a task (a job type with its handler), and turns them into a `Task`: the form that the worker runs, with every
 * default filled in and the handler wrapped in its interceptors. A credit is one of the worker's `max` slots for jobs.
 */

import type { Schema, VariableCodec } from '@millrace/client';
import { checkNames, type NamesOf } from '@millrace/client/internal';
import { checkCount, checkNumber } from './check-number.ts';
import type { DefinedOptions, DefinitionCheck } from './execution/definition-check.ts';
import type { FailurePolicy } from './execution/report.ts';
import { withAttempts } from './execution/task-attempts.ts';
import type { DemandLimit } from './flow-control/demand-limit.ts';
import { createTokenBucket, type Rate, readRate } from './flow-control/token-bucket.ts';
import { codecInterceptor } from './interceptors/codec.ts';
import { compose, type Work } from './interceptors/compose.ts';
import { type AnyInterceptor, builtInOf, precedesValidation, type TaskContext, timeoutMsOf } from './interceptors/interceptor.ts';
import { timeOut } from './interceptors/time-out.ts';
import { refuseUncalled } from './interceptors/uncalled.ts';
import { validation } from './interceptors/validation.ts';
import type { JobContext } from './job/context.ts';
import { type Handler, settle } from './job/handler.ts';
import type { Job } from './job/job.ts';
import { dropsOtherVariables, fieldsOf } from './job/schema-fields.ts';
import { pipelineKey } from './steps/handler-run.ts';
import { StepRules } from './steps/step-rules.ts';
import { type Duration, durationMs } from './time/duration.ts';
import type { Timing } from './time/timing.ts';

export interface TaskOptions<I = unknown, O = unknown> {
  /** The most jobs of this type that the worker holds at once; default the worker's `max`. */
  readonly max?: number;
  /** How long the broker reserves a job before the lease must be renewed; default the worker's `lease`. */
  readonly lease?: Duration;
  /** Renew the lease while the handler runs; default true. */
  readonly renew?: boolean;
  /** The lease is no longer renewed once the job has been held this long; default no limit. */
  readonly maxLifetime?: Duration;
  /** Leases in a row that a job may lose before it gets an incident; default the worker's. 0: any number. */
  readonly maxLostLeases?: number;
  /**
   * Time limit of one attempt; default none. It includes schemas, idempotency stores and dead-letter sinks, but not the time that a job
   * waits for its turn in `groupByKey`, for its batch or for a rate limit.
   */
  readonly timeout?: Duration;
  /**
   * Names of the variables to fetch, or `from-schema` for the fields of `input`. An empty list fetches all. Default: all, unless `input` is
   * a Zod `z.object` and no interceptor runs before it; then only its fields.
   */
  readonly fetch?: readonly string[] | 'from-schema';
  /** Checks and converts the variables; a job that does not fit fails without retries. */
  readonly input?: Schema<unknown, I>;
  /** Checks and converts the result; one that does not fit fails the job without retries. */
  readonly output?: Schema<unknown, O>;
  /** How many of the worker's `max` credits one job takes; default 1. */
  readonly weight?: number;
  /** Part of the free credits relative to other tasks; default 1. */
  readonly share?: number;
  /** Tasks with a higher priority get free credits first. A lower one that has waited 10 s still gets one job. Default 0. */
  readonly priority?: number;
  /** A rate limit, such as '50/s' or '100/m per tenant'. Jobs beyond it stay in the broker. */
  readonly rate?: string | Rate;
  /** Attempts at most, the first one included. It can lower the job's own number, but not raise it. Default: the job's. */
  readonly attempts?: number;
  /**
   * The wait after a failure. It doubles with `job.attempt` from `from` (default '1s') to `to` (default '1h'), with up to 25 % of jitter.
   * If the job has a stored backoff, the longer wait applies. Zeebe does not count attempts, so there the wait does not grow.
   */
  readonly backoff?: { readonly from?: Duration; readonly to?: Duration };
  /** A fixed or computed wait after a failure, unless `backoff` is set. */
  readonly retry?: FailurePolicy;
  /**
   * What happens when a job comes again while its handler runs: `join` lets it finish, `restart`
   * aborts it and begins anew; default `join`.
   */
  readonly onDuplicate?: 'join' | 'restart';
  /** Tenants whose jobs are wanted; default the worker's. */
  readonly tenants?: readonly string[];
  /** Interceptors of this task alone, inside those of the worker. */
  readonly use?: readonly AnyInterceptor[];
}

/** The option names, for rejecting unknown ones. The compiler checks this table against the type. */
export const taskOptionNames: NamesOf<TaskOptions> = {
  max: true,
  lease: true,
  renew: true,
  maxLifetime: true,
  maxLostLeases: true,
  timeout: true,
  fetch: true,
  input: true,
  output: true,
  weight: true,
  share: true,
  priority: true,
  rate: true,
  attempts: true,
  backoff: true,
  retry: true,
  onDuplicate: true,
  tenants: true,
  use: true,
};
const retryNames: NamesOf<FailurePolicy> = { backoff: true };

/** The worker's settings, which apply where a task has none of its own. */
export interface TaskDefaults {
  readonly timing: Timing;
  readonly max: number;
  readonly lease: Duration;
  readonly maxLostLeases: number;
  readonly sendsLogs: boolean;
  /** False if the program has its own logger, whose redaction the fields would bypass, and has not set `sendLogs`. */
  readonly sendsLogFields: boolean;
  readonly tenants: readonly string[];
  readonly use: readonly AnyInterceptor[];
  readonly codec?: VariableCodec | undefined;
}

/** Controls the jobs of a task that have arrived but wait before they begin, as for a batch to fill. */
export interface Waiting {
  /** Returns the waiting jobs to the broker, and also any that arrive until `open` is called. */
  giveBack(): void;
  open(): void;
}

/** A task ready to run. */
export interface Task {
  readonly type: string;
  readonly max: number;
  readonly leaseMs: number;
  readonly renew: boolean;
  readonly lifetimeMsMax: number;
  /** Neither a timeout nor a lifetime ends a handler that hangs. */
  readonly isUnlimited: boolean;
  readonly lostLeasesMax: number;
  readonly fetch: readonly string[];
  /** {@link fetch} was derived from the input schema, not set by the user. It is ignored once the worker's `jobs$` has a subscriber. */
  readonly isFetchInferred: boolean;
  readonly weight: number;
  readonly share: number;
  readonly priority: number;
  readonly demandLimits: readonly DemandLimit[];
  /** Makes the limit of one tenant; undefined without a rate per tenant. */
  readonly createTenantLimit: (() => DemandLimit) | undefined;
  readonly tenants: readonly string[];
  readonly failure: FailurePolicy;
  readonly sendsLogs: boolean;
  /** False if the program has its own logger, whose redaction the fields would bypass, and has not set `sendLogs`. */
  readonly sendsLogFields: boolean;
  readonly stepRules: StepRules;
  /**
   * A handler that waits briefly for a sleep, message or call may "stay" in memory instead of being replayed later. A stay must end within
   * this many milliseconds of the delivery, so that it uses little of the task's time limits. 0: no stays.
   */
  readonly stayAgeMsMax: number;
  /**
   * Whether a staying handler may lend its slot to another job. Not in an RxJS pipeline, where the borrower could end up queued in an
   * operator behind the lender.
   */
  readonly canLendSlot: boolean;
  readonly hasCodec: boolean;
  readonly onDuplicate: 'join' | 'restart';
  readonly work: Work;
  /** Warns of runs whose options differ from the job definition. Set only for a task that was declared with `defineJob`. */
  readonly checkDefinition?: DefinitionCheck | undefined;
  readonly definition?: DefinedOptions | undefined;
  /** Jobs that have come and wait to begin. */
  readonly waiting: Waiting;
}

/** For tasks without batches, whose jobs never wait to begin. */
const nobodyWaits: Waiting = { giveBack() {}, open() {} };

/** Builds a task from the user's declaration. Throws for invalid options. */
export function createTask(
  type: string,
  options: TaskOptions,
  handler: Handler<never, object, never>,
  defaults: TaskDefaults,
  waiting: Waiting = nobodyWaits,
): Task {
  if (type.trim() === '') throw new RangeError('Expected a job type, but got a blank one');
  checkValues(type, options);
  const { timing, codec } = defaults;
  const rate = options.rate === undefined ? undefined : readRate(options.rate);
  const host: TaskContext = { type, timing };
  const interceptors = [...defaults.use, ...(options.use ?? []), ...ownInterceptors(options, timing)];
  refuseUncalled(interceptors);
  const demandLimits = interceptors.flatMap((interceptor) => interceptor.demandLimit?.(host) ?? []);
  const seesAll = [...defaults.use, ...(options.use ?? [])].some(precedesValidation);
  const isFetchInferred = options.fetch === undefined && !seesAll && dropsOtherVariables(options.input);
  const declared = declaredVariables(options, isFetchInferred);
  if (codec) interceptors.unshift(codecInterceptor(codec, declared));
  // The types were checked where the task was declared; from here on a handler is a function of a
  // job and a context.
  const run = handler as unknown as (job: Job, ctx: JobContext) => unknown;
  const work = compose(interceptors, (job, ctx) => settle(run(job, ctx), ctx), pipelineKey in run);
  const terms = leaseTermsOf(options, defaults, interceptors);
  return {
    type,
    max: Math.max(1, Math.min(options.max ?? defaults.max, defaults.max)),
    ...terms,
    stayAgeMsMax: mayStay(options, demandLimits) ? Math.min(terms.lifetimeMsMax, timeoutMsOf(interceptors)) / 10 : 0,
    canLendSlot: !(pipelineKey in run),
    fetch: fetchOf(declared ?? [], codec, interceptors),
    isFetchInferred,
    weight: options.weight ?? 1,
    share: options.share ?? 1,
    priority: options.priority ?? 0,
    demandLimits: rate && !rate.perTenant ? [...demandLimits, createTokenBucket(rate, timing)] : demandLimits,
    createTenantLimit: rate?.perTenant ? () => createTokenBucket(rate, timing) : undefined,
    tenants: options.tenants ?? defaults.tenants,
    failure: options.retry ?? {},
    sendsLogFields: defaults.sendsLogFields,
    // A batch task sends no logs: its lines are about several jobs, which may belong to different tenants.
    sendsLogs: defaults.sendsLogs && waiting === nobodyWaits,
    stepRules: new StepRules({ task: options }),
    hasCodec: codec !== undefined,
    onDuplicate: options.onDuplicate ?? 'join',
    work: withAttempts(work, type, options, timing),
    waiting,
  };
}

/** Whether handlers may stay. Not under a rate or demand limit: those count deliveries, and a stay would continue without one. */
function mayStay({ renew = true, rate }: TaskOptions, limits: readonly DemandLimit[]): boolean {
  return renew && rate === undefined && limits.length === 0;
}

/** The variables that the task says it reads. An empty list means all; undefined means that the task does not say. */
function declaredVariables({ fetch, input }: TaskOptions, isInferred: boolean): readonly string[] | undefined {
  return fetch === 'from-schema' || isInferred ? fieldsOf(input) : (fetch ?? (input && []));
}

function fetchOf(
  declared: readonly string[],
  codec: VariableCodec | undefined,
  interceptors: readonly AnyInterceptor[],
): readonly string[] {
  const also = [...(codec?.alsoFetched ?? []), ...interceptors.flatMap((one) => builtInOf(one)?.reads ?? [])];
  return also.length > 0 && declared.length > 0 ? [...new Set([...declared, ...also])] : declared;
}

function leaseTermsOf(
  options: TaskOptions,
  defaults: TaskDefaults,
  interceptors: readonly AnyInterceptor[],
): Pick<Task, 'leaseMs' | 'renew' | 'lifetimeMsMax' | 'isUnlimited' | 'lostLeasesMax'> {
  const { maxLifetime } = options;
  return {
    leaseMs: Math.max(1, durationMs(options.lease ?? defaults.lease)),
    renew: options.renew ?? true,
    lifetimeMsMax: maxLifetime === undefined ? Number.POSITIVE_INFINITY : durationMs(maxLifetime),
    isUnlimited: maxLifetime === undefined && timeoutMsOf(interceptors) === Number.POSITIVE_INFINITY,
    lostLeasesMax: options.maxLostLeases ?? defaults.maxLostLeases,
  };
}

/** Rejects values with which the task would never get a job, or which would be silently ignored when a job fails. */
function checkValues(type: string, { max, weight, share, priority, maxLostLeases, retry = {} }: TaskOptions): void {
  const task = `of the task '${type}'`;
  checkNumber(`max ${task}`, max, 1);
  checkNumber(`weight ${task}`, weight, 1);
  checkNumber(`share ${task}`, share, 0);
  checkNumber(`priority ${task}`, priority);
  checkCount(`maxLostLeases ${task}`, maxLostLeases);
  if (Object.hasOwn(retry, 'attempts') || ['from', 'to'].some((name) => Object.hasOwn(Object(retry.backoff), name)))
    throw new RangeError(`Expected attempts and backoff: { from, to } directly in the options ${task}, but they are inside retry`);
  checkNames(`options of retry ${task}`, retry, retryNames);
  if (retry.backoff !== undefined && typeof retry.backoff !== 'function') durationMs(retry.backoff);
}

function ownInterceptors(options: TaskOptions, timing: Timing): readonly AnyInterceptor[] {
  const own: AnyInterceptor[] = [];
  if (options.timeout !== undefined) own.push(timeOut({ limit: options.timeout, timing }));
  if (options.input || options.output) own.push(validation({ input: options.input, output: options.output }));
  return own;
}
