/** The type of an interceptor, which wraps a handler like middleware, and the fixed order of layers in which interceptors are nested. */

import type { AttemptScope } from '../execution/attempt.ts';
import type { DemandLimit } from '../flow-control/demand-limit.ts';
import type { JobContext } from '../job/context.ts';
import type { Job } from '../job/job.ts';
import type { Outcome } from '../job/outcome.ts';
import type { Timing } from '../time/timing.ts';

/** The task for which an interceptor makes its demand limit. */
export interface TaskContext {
  readonly type: string;
  readonly timing: Timing;
}

/**
 * The order of interceptors, outermost first. Each built-in interceptor has its own layer, wherever
 * it stands in a list: a breaker or a rate limit runs before variables are checked, and a
 * completion that is remembered needs no lease. Interceptors without a layer are `user`: innermost,
 * in the order of the list.
 */
export const layers = [
  'crash-barrier',
  'metrics',
  'tracing',
  'log-context',
  'dead-letter',
  'circuit-breaker',
  'rate-limit',
  'validation',
  'idempotency',
  'lease-renewal',
  'time-out',
  'user',
] as const;

/** Where an interceptor runs relative to others. `retry` lies just outside of `time-out`; it is not in `layers`, whose positions are fixed. */
export type Layer = (typeof layers)[number] | 'retry';

/**
 * Wraps the work on a job. It must return an outcome: that of `next`, or its own.
 *
 * `next` never rejects: a handler that throws gives a `fail` outcome, and one that was stopped by a cancellation, a lost lease
 * or a shutdown gives `giveBack`. Each further call of `next` starts from the job as delivered, plus its checkpoints.
 * `Needs` is what the
 * interceptor needs in the context, `Adds` what it adds for those inside it.
 *
 * @example
 * const timed: Interceptor = async (job, ctx, next) => {
 *   const beganAtMs = Date.now();
 *   const outcome = await next(ctx);
 *   ctx.log.info('handled', { outcome: outcome.kind, tookMs: Date.now() - beganAtMs });
 *   return outcome;
 * };
 *
 * @example
 * const withCustomer: Interceptor<object, { customer: Customer }> = async (job, ctx, next) =>
 *   next({ ...ctx, customer: await loadCustomer(job) });
 */
export interface Interceptor<Needs extends object = object, Adds extends object = object> {
  (job: Job, ctx: JobContext & Needs, next: (ctx: JobContext & Needs & Adds) => Promise<Outcome>): Promise<Outcome>;
  /** Creates a limit on how many jobs the task requests from the broker, as a rate limit or a circuit breaker does. */
  demandLimit?(task: TaskContext): DemandLimit;
  /** Default: `user`. */
  readonly layer?: Layer;
}

/** Any interceptor, for lists of them. */
export interface AnyInterceptor {
  (job: Job, ctx: never, next: (ctx: unknown) => Promise<Outcome>): Promise<Outcome>;
  /** Creates a limit on how many jobs the task requests from the broker. */
  demandLimit?(task: TaskContext): DemandLimit;
  /** Default: `user`. */
  readonly layer?: Layer;
}

/** Gives an interceptor its layer. */
export function atLayer<I extends AnyInterceptor>(layer: Layer, interceptor: I): I {
  return Object.assign(interceptor, { layer });
}

/** An interceptor of this package. It also gets `scope`, the worker's internal state of the job, unless user code calls it directly. */
export type BuiltIn<Adds extends object = object> = (
  job: Job,
  ctx: JobContext,
  next: (ctx: JobContext & Adds) => Promise<Outcome>,
  scope?: AttemptScope,
) => Promise<Outcome>;

/** Changes the variables of a job for the layers inside. Resolves with an outcome when the job must not go on. */
export type Conversion = (job: Job, scope?: AttemptScope) => Promise<Outcome | undefined>;

interface BuiltInFacts {
  readonly convert: Conversion | undefined;
  /** A variable that must be fetched even if the task does not name it. */
  readonly reads: string | undefined;
  /** The time that it allows the handler, in milliseconds. */
  readonly timeoutMs?: number;
}

const builtIns = new WeakMap<object, BuiltInFacts>();

/** Like {@link atLayer}, for an interceptor that leaves the job as it is, except by `convert`. */
export function builtIn<Adds extends object = object>(
  layer: Layer,
  intercept: BuiltIn<Adds>,
  convert?: Conversion,
  reads?: string,
): Interceptor<object, Adds> {
  builtIns.set(intercept, { convert, reads });
  return atLayer<Interceptor<object, Adds> & AnyInterceptor>(layer, intercept);
}

/** Like {@link builtIn}, for one that ends the handler after `timeoutMs`. */
export function builtInTimeOut(timeoutMs: number, intercept: BuiltIn<object>): Interceptor {
  const interceptor = builtIn('time-out', intercept);
  builtIns.set(intercept, { convert: undefined, reads: undefined, timeoutMs });
  return interceptor;
}

/** What is known of a built-in interceptor; undefined for those of users. */
export function builtInOf(interceptor: AnyInterceptor): BuiltInFacts | undefined {
  return builtIns.get(interceptor);
}

/** The shortest time that these interceptors allow a handler, in milliseconds; Infinity without a limit. */
export function timeoutMsOf(interceptors: readonly AnyInterceptor[]): number {
  return Math.min(...interceptors.flatMap((one) => builtInOf(one)?.timeoutMs ?? []));
}

const indexOf = ({ layer = 'user' }: AnyInterceptor) => (layer === 'retry' ? layers.indexOf('time-out') - 0.5 : layers.indexOf(layer));

/** Sorts interceptors by their layers, outermost first. */
export function inLayerOrder(interceptors: readonly AnyInterceptor[]): readonly AnyInterceptor[] {
  return interceptors.toSorted((a, b) => indexOf(a) - indexOf(b));
}

/** Whether an interceptor gets the variables before the task's input schema has converted them. */
export function precedesValidation(interceptor: AnyInterceptor): boolean {
  return indexOf(interceptor) <= layers.indexOf('validation');
}

type Added<I> = I extends (job: Job, ctx: never, next: (ctx: infer Inner) => Promise<Outcome>) => Promise<Outcome> ? Inner : never;
type Intersection<U> = (U extends unknown ? (value: U) => void : never) extends (value: infer I) => void ? I : never;

/** The context that a handler gets inside these interceptors. */
export type HandlerContext<I extends readonly AnyInterceptor[]> = I extends readonly []
  ? JobContext
  : Intersection<Added<I[number]>> & JobContext;
