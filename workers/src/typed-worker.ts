/**
 * The public `worker()` function, and the types that let the compiler check a worker's tasks against a list of job types. The CLI command
 * `millrace types` generates such a list from BPMN models. At run time, a typed worker is a plain one.
 */
import type { JobDefinition } from '@millrace/client';
import type { AcceptedBatchHandler, BatchOptions } from './execution/batch.ts';
import type { AnyInterceptor, HandlerContext, Interceptor } from './interceptors/interceptor.ts';
import type { JobContext } from './job/context.ts';
import type { AcceptedHandler, Handler } from './job/handler.ts';
import type { Job, Variables } from './job/job.ts';
import type { RunningWorker } from './lifecycle/running-worker.ts';
import type { WorkerOptions } from './options.ts';
import type { WithBranches } from './steps/steps.ts';
import type { TaskOptions } from './task.ts';
import { worker as declareWorker, type WorkerBuilder } from './worker.ts';

/** Maps each job type to the headers and input variables that its BPMN elements provide. */
export type JobTypeList<J> = { readonly [T in keyof J]: { readonly headers: object; readonly inputs: object } };

/** Variables of a job: the inputs its elements map, and whatever else there is. */
export type InputsOf<F> = F extends { readonly inputs: infer I } ? I & Variables : Variables;

/** What a handler returns: the outputs that the list declares, if it does. */
type OutputsOf<F> = (F extends { readonly outputs: infer O } ? O : unknown) & object;

/**
 * A job of a listed type. It has the headers of the list and no others, so that a misspelt one does
 * not compile.
 */
export type TypedJob<F, V> = Omit<Job<V>, 'headers'> & {
  readonly headers: F extends { readonly headers: infer H } ? Readonly<H> : Job['headers'];
};

/** Works on a job of a listed type. */
export type TypedHandler<F, V, O, C extends object> = (job: TypedJob<F, V>, ctx: C) => ReturnType<Handler<V, O, C>>;

type AcceptedTypedHandler<F, V, O, C extends object> = (job: TypedJob<F, V>, ctx: C) => ReturnType<AcceptedHandler<V, O, C>>;

/**
 * What `run` is while listed types have no handler. It cannot be called, and the compiler's message
 * names the types.
 */
export interface HandlerMissingFor<Types> {
  readonly 'add a task, or leave it to another worker by without()': Types;
}

/** A worker builder with a list of job types `J`. `Open` is the union of the types that have no handler yet. */
export interface TypedWorkerBuilder<J, Open extends keyof J = keyof J, C extends object = JobContext> {
  /** Adds an interceptor inside those before it, for the tasks declared after it. */
  use<Needs extends object, Adds extends object>(
    interceptor: C extends Needs ? Interceptor<Needs, Adds> : never,
  ): TypedWorkerBuilder<J, Open, C & Adds>;
  /** Adds a task for a `defineJob` definition. Its type need not be in the list; if it is, also call `without` for it. */
  task<I, O>(
    job: JobDefinition<I, O, unknown>,
    handler: AcceptedHandler<NoInfer<I>, NoInfer<O>, WithBranches<C>>,
  ): TypedWorkerBuilder<J, Open, C>;
  task<I, O>(
    job: JobDefinition<I, O, unknown>,
    options: TaskOptions<I, O>,
    handler: AcceptedHandler<NoInfer<I>, NoInfer<O>, WithBranches<C>>,
  ): TypedWorkerBuilder<J, Open, C>;
  /** Adds the task of a listed type that has none yet. */
  task<T extends Open & string, V = InputsOf<J[T]>, O extends OutputsOf<J[T]> = OutputsOf<J[T]>>(
    type: T,
    handler: AcceptedTypedHandler<J[T], V, O, WithBranches<C>>,
  ): TypedWorkerBuilder<J, Exclude<Open, T>, C>;
  task<T extends Open & string, V = InputsOf<J[T]>, O extends OutputsOf<J[T]> = OutputsOf<J[T]>>(
    type: T,
    options: TaskOptions<V, O>,
    handler: AcceptedTypedHandler<J[T], V, O, WithBranches<C>>,
  ): TypedWorkerBuilder<J, Exclude<Open, T>, C>;
  /** Adds a task whose handler gets many jobs at once. */
  batch<T extends Open & string, V = InputsOf<J[T]>, O extends OutputsOf<J[T]> = OutputsOf<J[T]>>(
    type: T,
    options: BatchOptions<V, O>,
    handler: AcceptedBatchHandler<V, O>,
  ): TypedWorkerBuilder<J, Exclude<Open, T>, C>;
  /** Leaves a type to another worker. */
  without<T extends Open & string>(type: T): TypedWorkerBuilder<J, Exclude<Open, T>, C>;
  /** Connects and asks for jobs. Cannot be called while a listed type has no handler. */
  readonly run: [Open] extends [never] ? () => RunningWorker : HandlerMissingFor<Open>;
}

/**
 * Declares a worker. Nothing is connected before `run`. Throws for invalid options.
 *
 * With a list of job types (`worker<JobTypes>()`, written by `millrace types`) every listed type
 * needs a handler, and any other type needs a definition of `defineJob`.
 *
 * @example
 * import { BpmnError, worker } from '@millrace/worker';
 *
 * const running = worker({ address: '127.0.0.1:26500', max: 32 })
 *   .task<{ total: number }>('charge-card', async (job) => {
 *     if (job.variables.total > 1000) throw new BpmnError('CARD_REFUSED');
 *     return { charged: true };
 *   })
 *   .run();
 */
export function worker<const U extends readonly AnyInterceptor[]>(options?: WorkerOptions<U>): WorkerBuilder<HandlerContext<U>>;
export function worker<J extends JobTypeList<J>>(options?: WorkerOptions): TypedWorkerBuilder<J>;
export function worker(options: WorkerOptions = {}): unknown {
  const declared = declareWorker(options);
  return withWithout(declared);
}

/** Adds the method `without`, which only matters to the compiler and does nothing at run time. */
function withWithout(declared: WorkerBuilder): WorkerBuilder & { without(): unknown } {
  const again =
    <A extends readonly unknown[]>(step: (...given: A) => unknown) =>
    (...given: A) =>
      withWithout(step(...given) as WorkerBuilder);
  const builder: object = {
    use: again(declared.use.bind(declared)),
    task: again(declared.task.bind(declared)),
    batch: again(declared.batch.bind(declared)),
    run: () => declared.run(),
    without: () => builder,
  };
  return builder as WorkerBuilder & { without(): unknown };
}
