/** The type of a job handler, and the function that reduces its result (a value, a promise or an Observable) to a value or a promise. */
import { isObservable, type Observable, Subscription } from 'rxjs';
import type { JobContext } from './context.ts';
import { isError, messageOf, readable } from './errors.ts';
import type { Job, Variables } from './job.ts';
import { isReference } from './job-codec.ts';
import type { Outcome } from './outcome.ts';

/** What a handler may return: variables or nothing to complete the job, or an outcome. */
export type HandlerResult<O> = O | Outcome<O> | void;

/**
 * Works on a job. Of an Observable the last value counts; it is unsubscribed from when `ctx.signal`
 * aborts.
 */
export type Handler<I = Variables, O = object, C extends object = JobContext> = (
  job: Job<I>,
  ctx: C,
) => HandlerResult<O> | Promise<HandlerResult<O>> | Observable<HandlerResult<O>>;

/** What a worker accepts: a {@link Handler}, whose Observable may also be in a promise, or of another copy of RxJS. */
export type AcceptedHandler<I = Variables, O = object, C extends object = JobContext> = (job: Job<I>, ctx: C) => Eventual<HandlerResult<O>>;

/** An Observable of any copy of RxJS. Their classes are not assignable to each other. */
interface AnyObservable<T> {
  readonly lift: unknown;
  subscribe(next: (value: T) => void): unknown;
}

/** A value, or an Observable whose last value counts, or the promise of either. */
export type Eventual<T> = T | AnyObservable<T> | Promise<T | AnyObservable<T>>;

/** What {@link settle} makes of a result. */
export type Resolved<T> = LastValue<Awaited<T>>;
type LastValue<T> = T extends AnyObservable<infer Value> ? Value : T;

/** Resolves to `Then` once the compiler knows whether `T` is an Observable. While `T` is a type parameter, nothing is assignable to it. */
export type IfKnown<T, Then> = Awaited<T> extends AnyObservable<infer _Value> ? Then : Then;

/**
 * Returns what user code has returned, but replaces an Observable with a promise of its last value. `ctx.signal` is read only for an
 * Observable: the worker tracks such reads, and drops the late result of a handler that may have reacted to the signal.
 */
export function settle(result: unknown, ctx?: Pick<JobContext, 'signal'>): unknown {
  if (isSource(result)) return lastOf(result, ctx?.signal);
  if (!isThenable(result)) return result;
  return Promise.resolve(result).then((value) => {
    if (!isSource(value)) return value;
    ctx?.signal.throwIfAborted();
    return lastOf(value, ctx?.signal);
  });
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  try {
    return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function';
  } catch {
    // A proxy may refuse unknown members. That is no error of the handler, which has returned.
    return false;
  }
}

function isSource(value: unknown): value is Observable<unknown> {
  try {
    return !isReference(value) && isObservable(value);
  } catch {
    return false;
  }
}

function lastOf(source: Observable<unknown>, signal: AbortSignal = new AbortController().signal): Promise<unknown> {
  return new Promise((resolve, reject) => {
    let last: unknown;
    const subscription = new Subscription();
    const abort = () => {
      subscription.unsubscribe();
      reject(isError(signal.reason) ? signal.reason : new Error('Expected to work on, but the job was aborted'));
    };
    signal.addEventListener('abort', abort);
    // Runs when the source ends and when it is unsubscribed from, also when it ended while being
    // subscribed to.
    subscription.add(() => signal.removeEventListener('abort', abort));
    subscription.add(
      source.subscribe({
        next(value) {
          last = value;
        },
        error(thrown: unknown) {
          const error = readable(thrown);
          subscription.unsubscribe();
          reject(isError(error) ? error : new Error(messageOf(error), { cause: error }));
        },
        complete() {
          subscription.unsubscribe();
          // `map` in place of `mergeMap` leaves an Observable as the value.
          resolve(settle(last, { signal }));
        },
      }),
    );
    if (signal.aborted) abort();
  });
}
