/** What an interceptor is, and how interceptors and a handler become one function. */
import type { JobContext } from './context.ts';
import type { DemandLimit } from './demand-limit.ts';
import { type DeprecatedInterceptorMembers, deprecatedMembersOf } from './deprecated.ts';
import { LeaseLost } from './errors.ts';
import type { Job } from './job.ts';
import { isOutcome, type Outcome, outcome, outcomeOfError, outcomeOfValue } from './outcome.ts';
import type { Timing } from './timing.ts';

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
 * `next` never rejects: a handler that throws gives a `fail` outcome. `Needs` is what the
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
export interface Interceptor<Needs extends object = object, Adds extends object = object> extends DeprecatedInterceptorMembers {
  (job: Job, ctx: JobContext & Needs, next: (ctx: JobContext & Needs & Adds) => Promise<Outcome>): Promise<Outcome>;
  /** Makes the limit of a task's demand. */
  demandLimit?(task: TaskContext): DemandLimit;
  /** Default: `user`. */
  readonly layer?: Layer;
}

/** Any interceptor, for lists of them. */
export interface AnyInterceptor extends DeprecatedInterceptorMembers {
  (job: Job, ctx: never, next: (ctx: unknown) => Promise<Outcome>): Promise<Outcome>;
  /** Makes the limit of a task's demand. */
  demandLimit?(task: TaskContext): DemandLimit;
  /** Default: `user`. */
  readonly layer?: Layer;
}

/** Gives an interceptor its layer. */
export function atLayer<I extends AnyInterceptor>(layer: Layer, interceptor: I): I {
  return Object.assign(interceptor, { layer }, deprecatedMembersOf(interceptor));
}

const indexOf = ({ layer = 'user' }: AnyInterceptor) => (layer === 'retry' ? layers.indexOf('time-out') - 0.5 : layers.indexOf(layer));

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

/** The work on a job, ending in an outcome; it never throws or rejects. A bare handler that does not wait costs no promise. */
export type Work = (job: Job, ctx: JobContext) => Outcome | Promise<Outcome>;

/**
 * Makes one function of interceptors, by their layers and then outermost first, and what they wrap.
 * Whatever one of them throws becomes the outcome of those outside it.
 */
export function compose(interceptors: readonly AnyInterceptor[], innermost: (job: Job, ctx: JobContext) => unknown): Work {
  let work: Work = (job, ctx) => {
    try {
      const result = innermost(job, ctx);
      return isThenable(result) ? outcomeAfter(result, ctx) : unlessClosing(outcomeOfValue(result), ctx);
    } catch (error) {
      return unlessClosing(outcomeOfError(error), ctx);
    }
  };
  for (const interceptor of interceptors.toSorted((a, b) => indexOf(a) - indexOf(b)).reverse()) {
    // The list was checked where it was typed; here every context is just a context.
    const wrap = interceptor as unknown as Interceptor;
    const next = work;
    work = async (job, ctx) => {
      try {
        const result: unknown = await wrap(job, ctx, (inner) => Promise.resolve(next(job, inner)));
        return isOutcome(result)
          ? result
          : outcomeOfError(new TypeError('An interceptor must return an outcome: that of next, or its own'));
      } catch (error) {
        return unlessClosing(outcomeOfError(error), ctx);
      }
    };
  }
  return work;
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function';
}

async function outcomeAfter(result: PromiseLike<unknown>, ctx: JobContext): Promise<Outcome> {
  try {
    return unlessClosing(outcomeOfValue(await result), ctx);
  } catch (error) {
    return unlessClosing(outcomeOfError(error), ctx);
  }
}

/**
 * A handler that gives up because the worker stops has not failed: its job goes back with all its
 * retries, unless it has chosen how many are left.
 */
function unlessClosing(end: Outcome, ctx: JobContext): Outcome {
  if (end.kind !== 'fail' || end.retries !== undefined) return end;
  const { signal } = ctx;
  return signal.aborted && LeaseLost.is(signal.reason) && signal.reason.why === 'closing' ? outcome.giveBack() : end;
}
