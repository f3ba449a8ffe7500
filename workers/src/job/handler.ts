/** What a handler is, and how its result becomes one promise. */
import { isObservable, type Observable, Subscription } from 'rxjs';
import type { JobContext } from './context.ts';
import { isError, messageOf } from './errors.ts';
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

/** The promise of what a handler returned. */
export function settle(result: unknown, ctx: Pick<JobContext, 'signal'>): unknown {
  return !isReference(result) && isObservable(result) ? lastOf(result, ctx.signal) : result;
}

function lastOf(source: Observable<unknown>, signal: AbortSignal): Promise<unknown> {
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
        error(error: unknown) {
          subscription.unsubscribe();
          reject(isError(error) ? error : new Error(messageOf(error), { cause: error }));
        },
        complete() {
          subscription.unsubscribe();
          resolve(last);
        },
      }),
    );
    if (signal.aborted) abort();
  });
}
