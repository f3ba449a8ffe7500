/** The options of a process and of its elements. */
import type { VariableTypes } from './variables.ts';

/** The name of a variable of `V`, or a FEEL expression that begins with `=`. */
export type Expression<V> = (keyof V & string) | `=${string}`;

/** A number with a unit, such as `'90s'` or `'3d'`. */
export type FixedDuration = `${number}${'ms' | 's' | 'm' | 'h' | 'd'}`;

/** A number with a unit (`'90s'`, `'3d'`), ISO 8601 (`'P1M'`), or a FEEL expression that begins with `=`. */
export type Duration = `${number}${'ms' | 's' | 'm' | 'h' | 'd'}` | `P${string}` | `=${string}`;

/** What every element takes. */
export interface ElementOptions {
  /** The label in the diagram. Default: the id in words, so "Charge card" for `charge-card`. */
  readonly name?: string;
}

/** The options of `defineProcess`. */
export interface ProcessOptions<V> extends ElementOptions {
  /** The variables that an instance starts with. */
  readonly variables?: VariableTypes<V>;
  /**
   * What starts an instance: a message of this name, or a timer cycle (ISO 8601 such as `R/PT1H`, or cron). Default: a
   * client, with `createInstance`.
   */
  readonly start?: { readonly message: string } | { readonly cycle: string };
  /** What to do about a parallel branch that can end while its join waits for it. `refuse` throws RangeError. Default: `refuse`. */
  readonly endlessJoins?: 'warn' | 'refuse';
}

/** The options of `defineProcess` for a process that a signal starts. */
export interface SignalStartOptions<V> extends Omit<ProcessOptions<V>, 'start'> {
  /** Each broadcast of this name starts an instance, with the variables of the signal. */
  readonly start: { readonly signal: string };
}

/** What job a service task creates, and what its handler gets and returns. */
export interface ServiceTaskOptions<Type, Outputs, Headers, Inputs> extends ElementOptions {
  /** The job type. Default: the id of the task. */
  readonly type?: Type;
  /** The variables that the handler returns. */
  readonly returns?: VariableTypes<Outputs>;
  /** Attempts before an incident is raised. Default 3. */
  readonly attempts?: number;
  /** Zeebe's name for `attempts`. Give only one of the two. */
  readonly retries?: number;
  /**
   * The wait after a failure, for every worker. It doubles from `from` to `to`, with up to 25 % of jitter. Both are from 1 ms to 365 days.
   * Default: each worker chooses. Zeebe ignores it.
   */
  readonly backoff?: { readonly from: FixedDuration; readonly to: FixedDuration };
  /** Constant strings for the handler, in `job.headers`. */
  readonly headers?: Headers;
  /** Variables local to the task, each with its expression. A result of the same name still reaches the process. */
  readonly inputs?: Inputs;
}

/** The options of a user task. A value that begins with `=` is a FEEL expression. */
export interface UserTaskOptions<Outputs> extends ElementOptions {
  /** The user who gets the task. */
  readonly assignee?: string;
  /** The groups that may claim it, separated by commas. */
  readonly candidateGroups?: string;
  /** The id of a deployed form. */
  readonly formId?: string;
  /** The variables that the task is completed with. */
  readonly returns?: VariableTypes<Outputs>;
}

/** The options of a script task. */
export interface ScriptOptions<Result> extends ElementOptions {
  /** A FEEL expression. */
  readonly expression: string;
  /** The variable that gets its value. */
  readonly resultVariable: Result;
}

/** The options of a business rule task. */
export interface DecisionOptions<Result> extends ElementOptions {
  /** The id of a deployed DMN decision. Default: the id of the task. */
  readonly decisionId?: string;
  /** The variable that gets its output. */
  readonly resultVariable: Result;
}

/** The options of a call activity. */
export interface CallOptions<Outputs> extends ElementOptions {
  /** The variables that the called process adds. */
  readonly returns?: VariableTypes<Outputs>;
}

/** The options of an event that waits for a message. */
export interface MessageOptions<V, Outputs> extends ElementOptions {
  /** The name of the message. Default: the id of the event. */
  readonly message?: string;
  /** The value that a message must be published with. A string or a number. */
  readonly correlationKey: Expression<V>;
  /** The variables that the message brings. */
  readonly returns?: VariableTypes<Outputs>;
}

/** The options of a timer: how long it waits, or until when (ISO 8601 with an offset, or `=` and FEEL). */
export type TimerOptions = ElementOptions & ({ readonly duration: Duration } | { readonly date: string });

/** The options of an event that waits for a signal. */
export interface SignalOptions<Outputs> extends ElementOptions {
  /** The name of the signal. Default: the id of the event. */
  readonly signal?: string;
  /** The variables that the signal brings. */
  readonly returns?: VariableTypes<Outputs>;
}

/** The options of an event that broadcasts a signal. */
export interface ThrowSignalOptions<Inputs> extends ElementOptions {
  /** The name of the signal. Default: the id of the event. */
  readonly signal?: string;
  /** The variables that the signal carries, each with its expression. Default: none. */
  readonly inputs?: Inputs;
}

/** The options of an event that starts compensation. */
export interface CompensateOptions<Outputs> extends ElementOptions {
  /** The id of the one step to undo, in the same process or block. Default: all. */
  readonly activity?: string;
  /** The variables that the handlers return. They are optional afterwards, because a handler may not run. */
  readonly returns?: VariableTypes<Outputs>;
}

/**
 * What starts an event sub-process: a message, a signal, a BPMN error (its code, or `true` for every one), or a timer that
 * counts from the start of the block. `returns` declares the variables that the event brings. With `interrupting: false`
 * the block goes on beside it; a `cycle` (ISO 8601 such as `R/PT1H`, or cron) needs that.
 */
export type EventSubProcessOptions<V, Outputs> = ElementOptions & { readonly interrupting?: boolean } & (
    | (MessageOptions<V, Outputs> & { readonly message: string })
    | (SignalOptions<Outputs> & { readonly signal: string })
    | { readonly error: string | true; readonly returns?: VariableTypes<Outputs>; readonly interrupting?: true }
    | TimerOptions
    | { readonly cycle: string; readonly interrupting: false }
  );

/** The options of a multi-instance sub-process. */
export interface ForEachOptions<Collection, Element, Output> extends ElementOptions {
  /** The list to go through. */
  readonly collection: Collection;
  /** The variable that holds one item. */
  readonly element: Element;
  /** One item after the other. Default: all at once. */
  readonly sequential?: boolean;
  /** Collects the variable `element` of each pass in the list `collection`, in the order of the items. */
  readonly output?: { readonly element: string; readonly collection: Output };
  /**
   * The only variables that a pass writes outside of itself, such as a running total. Without this option, it updates those that
   * exist around the loop or that an expression there reads.
   */
  readonly shared?: readonly string[];
  /**
   * What to do about a script that updates a variable outside of a parallel pass from its former value, such as a running total.
   * `refuse` throws RangeError. Default: `refuse`.
   */
  readonly lostUpdates?: 'warn' | 'refuse';
}
