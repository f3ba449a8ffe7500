/** The types of durable steps, as a handler sees them: docs/guide/steps.md. */
import type { JobDefinition, Jsonified } from '@millrace/client';
import type { JobContext, Reports } from '../context.ts';
import type { Duration } from '../duration.ts';
import type { Variables } from '../job.ts';

/** What the code of a step gets. */
export interface RunningStep {
  /** The idempotency key: the same for each try of this step, in every attempt and on every worker. */
  readonly id: string;
  /** Aborts like `ctx.signal`, and when the handler has returned without this step. The result is then dropped. */
  readonly signal: AbortSignal;
}

/** How often a step is tried before the handler sees its failure. */
export interface StepOptions {
  /** Tries in all. They use none of the job's attempts. `NonRetryable` and `BpmnError` end them. Default: 1. */
  readonly attempts?: number;
  /** The durable sleep between two tries doubles from `from` (default '1s') to `to` (default '1m'). `Retryable` can ask for more. */
  readonly backoff?: { readonly from?: Duration; readonly to?: Duration };
}

/** Which message a handler waits for. */
export interface WaitOptions {
  readonly correlationKey: string;
  /** Longest wait; a negative one counts as 0. Default: no limit. */
  readonly timeout?: Duration;
  /** Name of the message. Default: the name of the wait. */
  readonly message?: string;
}

/** A job type, or the id of a process whose latest version is started. */
export type CallTarget = { readonly job: string } | { readonly process: string };

/**
 * Durable steps. Their results are kept in the job's journal by name. Whenever the job comes again, the handler runs from the
 * top, and what has finished returns at once. They need a Millrace broker at feature level 3.
 */
export interface Steps {
  /**
   * Runs `code` unless the journal has its result, and resolves with that result as JSON has it. The code runs at least once.
   * Rejects with `StepFailed`, or with the `BpmnError` that the code threw.
   *
   * @example
   * const account = await ctx.step('create', ({ id }) => crm.create(user, { idempotencyKey: id }));
   */
  readonly step: <T>(name: string, code: (step: RunningStep) => T, options?: StepOptions) => Promise<Jsonified<Awaited<T>>>;
  /** Waits for a duration or until a date, by the broker's clock; not at all if that is negative or past. Meanwhile the job is parked. */
  readonly sleep: (name: string, time: Duration | Date) => Promise<void>;
  /** Waits for a message, and resolves with its variables; with undefined after the `timeout`. */
  readonly waitFor: {
    <V extends object = Variables>(name: string, options: WaitOptions & { readonly timeout?: undefined }): Promise<V>;
    <V extends object = Variables>(name: string, options: WaitOptions): Promise<V | undefined>;
  };
  /**
   * Starts a job or a process, and resolves with its result. Rejects with a `BpmnError` that it has not caught, or with
   * `StepFailed` if it is canceled or ends as failed. An incident keeps the caller waiting. `options` are for a job, and override
   * those of its definition.
   */
  readonly call: <O extends object | void = Variables, Given = object>(
    name: string,
    target: CallTarget | JobDefinition<unknown, O, Given> | { readonly job: JobDefinition<unknown, O, Given> },
    variables?: NoInfer<Given>,
    options?: Pick<JobDefinition['defaults'], 'attempts' | 'backoff' | 'priority' | 'onExhausted' | 'queue'>,
  ) => Promise<Jsonified<O>>;
}

/** A context with durable steps and `report`. Members that an interceptor has added under the same names come first. */
export type WithSteps<C extends object> = C & Omit<Steps & Reports, keyof C>;

/** What the handler of a task gets beside its job. */
export interface StepContext extends JobContext, Steps, Reports {}
