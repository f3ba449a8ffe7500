/**
 * The typed builder for BPMN processes in code. Each method returns a new flow with one more step, and its type parameters track the
 * variables and job types so far. A "block" is a process or sub-process, and a "pass" is one iteration of a `forEach`.
 */

import * as events from './event-steps.ts';
import { checkLoopVariables } from './loop-variables.ts';
import type {
  CallOptions,
  CompensateOptions,
  DecisionOptions,
  ElementOptions,
  EventSubProcessOptions,
  Expression,
  ForEachOptions,
  MessageOptions,
  ScriptOptions,
  ServiceTaskOptions,
  SignalOptions,
  ThrowSignalOptions,
  TimerOptions,
  UserTaskOptions,
} from './options.ts';
import type { ProcessDefinition } from './process.ts';
import * as make from './steps.ts';
import type { AllOf, JobUse, Mapped, None, OneOf, VariableTypes, With } from './variables.ts';
import { xml } from './xml.ts';

/** What a flow has built. */
export interface Built<V, J> {
  /** @internal */
  readonly steps: readonly make.Step[];
  /** For the compiler; never set. */
  readonly types?: { readonly variables: V; readonly jobs: J };
}

/** Builds a part of a process. It gets an empty flow with the variables `V`, and returns it with its steps. */
export type Branch<V, After = unknown, J = unknown> = (flow: Flow<V, never>) => Built<After, J>;

type TypesOf<B> = B extends (flow: never) => Built<infer V, infer J> ? { variables: V; jobs: J } : never;
type ItemOf<V, Name> = Name extends keyof V ? (NonNullable<V[Name]> extends readonly (infer Item)[] ? Item : unknown) : unknown;
type Strings = Readonly<Record<string, string>>;

/** The steps that a branch builds. Throws TypeError if it does not return its flow. */
export function stepsOf<V>(branch: Branch<V>, owner: string): readonly make.Step[] {
  const flow: unknown = typeof branch === 'function' ? branch(new Flow([])) : undefined;
  if (flow instanceof Flow) return flow.steps;
  throw new TypeError(`Expected each branch of '${owner}' to be a function that returns its flow, such as (flow) => flow.end('done')`);
}

/**
 * A sequence of steps. `V` are the variables at its end, and `J` the jobs so far. The first argument of each method is the
 * id of the element, unique in the process. Methods throw RangeError for invalid ids and options.
 */
export class Flow<V, J> implements Built<V, J> {
  /** @internal */
  readonly steps: readonly make.Step[];
  /** For the compiler; never set. */
  declare readonly types?: { readonly variables: V; readonly jobs: J };

  /** @internal */
  constructor(steps: readonly make.Step[]) {
    this.steps = steps;
  }

  /** A job for a worker. Its type is the id, unless `type` is given. */
  serviceTask<
    const Id extends string,
    const Type extends string = Id,
    O = None,
    const H extends Strings = None,
    const I extends Readonly<Record<string, Expression<V>>> = None,
  >(
    id: Id,
    options: ServiceTaskOptions<Type, O, H, I> = {},
  ): Activity<With<V, O>, J | JobUse<NoInfer<Type>, With<V, Mapped<V, NoInfer<I>>>, O, NoInfer<H>>, V> {
    return this.#activity({ element: make.serviceTask(id, options) });
  }

  /** A task for a person, who completes it on the web page or through the client. */
  userTask<O = None>(id: string, options: UserTaskOptions<O> = {}): Activity<With<V, O>, J, V> {
    return this.#activity({ element: make.userTask(id, options) });
  }

  /** Evaluates a FEEL expression in the broker. */
  scriptTask<const R extends string>(id: string, options: ScriptOptions<R>): Activity<With<V, Record<R, unknown>>, J, V> {
    return this.#activity({ element: make.scriptTask(id, options) });
  }

  /** Evaluates a DMN decision. */
  businessRuleTask<const R extends string>(id: string, options: DecisionOptions<R>): Activity<With<V, Record<R, unknown>>, J, V> {
    return this.#activity({ element: make.businessRuleTask(id, options) });
  }

  /**
   * Runs another process with a copy of all variables, and takes back those that it has written. A definition is deployed
   * together with this one, and its jobs count as this one's; a string is the id of a deployed process.
   */
  callActivity<Needs = None, Jobs = never, O = None>(
    id: string,
    process: (ProcessDefinition<Needs, Jobs> & ([V] extends [Needs] ? unknown : { readonly needsVariables: Needs })) | string,
    options: CallOptions<O> = {},
  ): Activity<With<V, O>, J | NoInfer<Jobs>, V> {
    if (typeof process === 'string') return this.#activity({ element: make.callActivity(id, process, options) });
    return this.#activity({ element: make.callActivity(id, process?.id, options), called: process });
  }

  /** Groups steps, so that one boundary event covers them all. */
  subProcess<After, Jobs>(id: string, body: Branch<V, After, Jobs>, options: ElementOptions = {}): Activity<OneOf<V | After>, J | Jobs, V> {
    return this.#activity({ element: make.element('subProcess', id, options), body: stepsOf(body, id) });
  }

  /** Runs the body for each item of a list. The options `output` and `shared` say what leaves a pass. */
  forEach<const C extends Expression<V>, const E extends string, After, Jobs, const Out extends string = never>(
    id: string,
    options: ForEachOptions<C, E, Out>,
    body: Branch<With<V, Record<E, ItemOf<V, C>>>, After, Jobs>,
  ): Activity<With<V, Record<NoInfer<Out>, unknown[]>>, J | Jobs, V> {
    const step = { element: make.multiInstance(id, options), body: stepsOf(body, id) };
    checkLoopVariables(id, options, step.body);
    return this.#activity(step);
  }

  /** Runs the body, and again until the FEEL condition `until` holds. */
  loop<After, Jobs>(id: string, options: ElementOptions & { readonly until: string }, body: Branch<V, After, Jobs>): Flow<After, J | Jobs> {
    const element = make.element('exclusiveGateway', id, options, ['until']);
    return this.#next({ element, loop: { until: make.feel(options.until, `the condition until of '${id}'`), steps: stepsOf(body, id) } });
  }

  /** Waits for a message. */
  message<O = None>(id: string, options: MessageOptions<V, O>): Flow<With<V, O>, J> {
    return this.#next({ element: make.messageEvent('intermediateCatchEvent', id, options) });
  }

  /** Waits for a time. */
  timer(id: string, options: TimerOptions): Flow<V, J> {
    return this.#next({ element: make.timerEvent('intermediateCatchEvent', id, options) });
  }

  /** Waits for a signal. One that was broadcast before the wait began is not received. */
  signal<O = None>(id: string, options: SignalOptions<O> = {}): Flow<With<V, O>, J> {
    return this.#next({ element: events.signalEvent('intermediateCatchEvent', id, options) });
  }

  /** Broadcasts a signal to all instances of the tenant that wait for it, and goes on. It carries only `inputs`. */
  throwSignal(id: string, options: ThrowSignalOptions<Readonly<Record<string, Expression<V>>>> = {}): Flow<V, J> {
    return this.#next({ element: events.signalThrow(id, options) });
  }

  /**
   * Runs the `onCompensate` handlers of the completed steps of this process or block, all at once, and waits for them. In an
   * event sub-process, also those of the block that it belongs to. A step is undone only once.
   */
  compensate<O = None>(id: string, options: CompensateOptions<O> = {}): Flow<OneOf<V | With<V, O>>, J> {
    return this.#next(events.compensationThrow(id, options));
  }

  /**
   * Runs the body when the event happens at any time during this process, sub-process or pass. It stands before the first
   * step of that block. The rest of the block is cancelled, and the block completes with the body. With `interrupting: false`
   * the body runs beside it, once for each event.
   */
  eventSubProcess<After, Jobs, O = None>(
    id: string,
    options: EventSubProcessOptions<V, O>,
    body: Branch<With<V, O>, After, Jobs>,
  ): Flow<OneOf<V | With<V, O> | After>, J | Jobs> {
    return this.#next(events.eventSubProcess(id, options as EventSubProcessOptions<never, unknown>, stepsOf(body, id)));
  }

  /** Takes the first branch whose condition holds. Without one and without `otherwise`, an incident is raised. */
  exclusiveGateway<After, Jobs>(
    id: string,
    branches: (gateway: Conditions<V, never, never>) => Conditions<V, After, Jobs>,
    options: ElementOptions = {},
  ): Flow<OneOf<After>, J | Jobs> {
    return this.#gateway(make.element('exclusiveGateway', id, options), branches(new Conditions(id, []))?.paths);
  }

  /** Takes every branch whose condition holds, and waits for those. */
  inclusiveGateway<After, Jobs>(
    id: string,
    branches: (gateway: Conditions<V, never, never>) => Conditions<V, After, Jobs>,
    options: ElementOptions = {},
  ): Flow<OneOf<After>, J | Jobs> {
    return this.#gateway(make.element('inclusiveGateway', id, options), branches(new Conditions(id, []))?.paths);
  }

  /** Waits for several events, and takes the branch of the first that happens. */
  eventBasedGateway<After, Jobs>(
    id: string,
    branches: (gateway: Events<V, never, never>) => Events<V, After, Jobs>,
    options: ElementOptions = {},
  ): Flow<OneOf<After>, J | Jobs> {
    return this.#gateway(make.element('eventBasedGateway', id, options), branches(new Events([]))?.paths);
  }

  /** Runs all branches at once, and waits for all. */
  parallelGateway<const B extends readonly Branch<V>[]>(
    id: string,
    branches: B,
    options: ElementOptions = {},
  ): Flow<AllOf<TypesOf<B[number]>['variables']>, J | TypesOf<B[number]>['jobs']> {
    const paths = branches.map((branch) => ({ steps: stepsOf(branch, id) }));
    return this.#gateway(make.element('parallelGateway', id, { name: '', ...options }), paths);
  }

  /** Ends this path. With `terminate`, also all other paths of the process or sub-process. */
  end(id: string, options: ElementOptions & { readonly terminate?: boolean } = {}): Built<never, J> {
    const element = make.element('endEvent', id, options, ['terminate']);
    return this.#next({ element: options.terminate ? { ...element, detail: xml('bpmn:terminateEventDefinition') } : element });
  }

  /** Ends this path with a BPMN error, for an `onError` of a sub-process or of the caller. */
  throwError(id: string, options: ElementOptions & { readonly code: string }): Built<never, J> {
    const element = make.element('endEvent', id, options, ['code']);
    if (!options.code) throw new RangeError(`Expected the error that '${id}' throws to have a code, but it has none`);
    return this.#next({ element: { ...element, error: { code: options.code } } });
  }

  #gateway<After, Jobs>(element: make.Element, paths: readonly make.Path[] | undefined): Flow<After, Jobs> {
    if (paths === undefined || paths.length < 2)
      throw new RangeError(`Expected the gateway '${element.id}' to get at least two branches, but it got ${paths?.length ?? 'none'}`);
    return this.#next({ element, paths });
  }

  #next<After, Jobs>(step: make.Step): Flow<After, Jobs> {
    return new Flow([...this.steps, step]);
  }

  #activity<After, Jobs>(step: make.Step): Activity<After, Jobs, V> {
    return new Activity([...this.steps, step]);
  }
}

/**
 * A flow whose last step can take boundary events. `Before` are the variables at the start of that step. An interrupting
 * branch that does not end joins the flow behind the step; a non-interrupting one always ends.
 */
export class Activity<V, J, Before> extends Flow<V, J> {
  /** Catches a BPMN error, and declares the types of its variables in `returns`. */
  onError<After, Jobs, O>(
    id: string,
    options: ElementOptions & { readonly code?: string; readonly returns: VariableTypes<O> },
    branch: Branch<With<Before, O>, After, Jobs>,
  ): Activity<OneOf<V | After>, J | Jobs, Before>;
  /** Catches the BPMN error with this code, or without `code` every one. Its variables are set before the branch begins. */
  onError<After, Jobs>(
    id: string,
    options: ElementOptions & { readonly code?: string },
    branch: Branch<Before, After, Jobs>,
  ): Activity<OneOf<V | After>, J | Jobs, Before>;
  onError(id: string, options: ElementOptions & { readonly code?: string }, branch: (flow: never) => unknown): unknown {
    const event = { ...make.element('boundaryEvent', id, options, ['code', 'returns']), extensions: [xml('millrace:propagateResult')] };
    return this.#attach({ ...event, error: { code: options.code } }, true, branch as Branch<Before>);
  }

  /** Cancels the step when the time has come. With `interrupting: false` the step goes on beside the branch. */
  onTimer<After, Jobs>(
    id: string,
    { interrupting = true, ...options }: TimerOptions & { readonly interrupting?: boolean },
    branch: Branch<Before, After, Jobs>,
  ): Activity<OneOf<V | After>, J | Jobs, Before> {
    return this.#attach(make.timerEvent('boundaryEvent', id, options), interrupting, branch);
  }

  /** Cancels the step when the message arrives. With `interrupting: false` the step goes on beside the branch. */
  onMessage<After, Jobs, O = None>(
    id: string,
    { interrupting = true, ...options }: MessageOptions<Before, O> & { readonly interrupting?: boolean },
    branch: Branch<With<Before, O>, After, Jobs>,
  ): Activity<OneOf<V | After>, J | Jobs, Before> {
    return this.#attach(make.messageEvent('boundaryEvent', id, options), interrupting, branch);
  }

  /** Cancels the step when the signal is broadcast. With `interrupting: false` the step goes on beside the branch. */
  onSignal<After, Jobs, O = None>(
    id: string,
    { interrupting = true, ...options }: SignalOptions<O> & { readonly interrupting?: boolean },
    branch: Branch<With<Before, O>, After, Jobs>,
  ): Activity<OneOf<V | After>, J | Jobs, Before> {
    return this.#attach(events.signalEvent('boundaryEvent', id, options), interrupting, branch);
  }

  /**
   * Says how to undo the step. The handler runs at a `compensate`, if the step has completed. It reads and writes the
   * variables as they are then. Throws RangeError for a second handler.
   */
  onCompensate<Jobs>(id: string, handler: Branch<V, unknown, Jobs>, options: ElementOptions = {}): Activity<V, J | Jobs, Before> {
    const undo = { event: events.compensationBoundary(id, options), steps: stepsOf(handler, id) };
    return this.#change((step) => {
      if (step.undo) throw new RangeError(`Expected one onCompensate at '${step.element.id}', but got '${step.undo.event.id}' and '${id}'`);
      return { ...step, undo };
    });
  }

  #attach<In, After, Jobs>(event: make.Element, isInterrupting: boolean, branch: Branch<In>): Activity<After, Jobs, Before> {
    const boundary = { event, isInterrupting, steps: stepsOf(branch, event.id) };
    return this.#change((step) => ({ ...step, boundaries: [...(step.boundaries ?? []), boundary] }));
  }

  #change<After, Jobs>(changed: (last: make.Step) => make.Step): Activity<After, Jobs, Before> {
    return new Activity(this.steps.map((step, at) => (at < this.steps.length - 1 ? step : changed(step))));
  }
}

/** The branches of an exclusive or inclusive gateway. */
export class Conditions<V, After, J> {
  readonly #id: string;
  /** @internal */
  readonly paths: readonly make.Path[];
  /** For the compiler; never set. */
  declare readonly types?: { readonly variables: After; readonly jobs: J };

  /** @internal */
  constructor(id: string, paths: readonly make.Path[]) {
    this.#id = id;
    this.paths = paths;
  }

  /** A branch for a FEEL condition, such as `total > 1000`. Its label is the condition, unless `name` is given. */
  when<Own, Jobs>(condition: string, branch: Branch<V, Own, Jobs>, { name }: ElementOptions = {}): Conditions<V, After | Own, J | Jobs> {
    const expression = make.feel(condition, `a condition of '${this.#id}'`);
    const path = { condition: expression, name: name ?? expression.slice(1).trim(), steps: stepsOf(branch, this.#id) };
    return new Conditions(this.#id, [...this.paths, path]);
  }

  /** The branch for when no condition holds. Default: one without steps. */
  otherwise<Own = V, Jobs = never>(branch?: Branch<V, Own, Jobs>): Conditions<V, After | NoInfer<Own>, J | NoInfer<Jobs>> {
    if (this.paths.some(({ isDefault }) => isDefault)) throw new RangeError(`Expected one otherwise() in '${this.#id}', but got two`);
    return new Conditions(this.#id, [...this.paths, { isDefault: true, steps: branch ? stepsOf(branch, this.#id) : [] }]);
  }
}

/** The branches of an event-based gateway. Without `branch`, the flow goes on behind the gateway. */
export class Events<V, After, J> {
  /** @internal */
  readonly paths: readonly make.Path[];
  /** For the compiler; never set. */
  declare readonly types?: { readonly variables: After; readonly jobs: J };

  /** @internal */
  constructor(paths: readonly make.Path[]) {
    this.paths = paths;
  }

  /** A branch that begins with a message. */
  message<O = None, Own = With<V, O>, Jobs = never>(
    id: string,
    options: MessageOptions<V, O>,
    branch?: Branch<With<V, O>, Own, Jobs>,
  ): Events<V, After | NoInfer<Own>, J | NoInfer<Jobs>> {
    return this.#with(make.messageEvent('intermediateCatchEvent', id, options), branch);
  }

  /** A branch that begins with a timer. */
  timer<Own = V, Jobs = never>(
    id: string,
    options: TimerOptions,
    branch?: Branch<V, Own, Jobs>,
  ): Events<V, After | NoInfer<Own>, J | NoInfer<Jobs>> {
    return this.#with(make.timerEvent('intermediateCatchEvent', id, options), branch);
  }

  /** A branch that begins with a signal. */
  signal<O = None, Own = With<V, O>, Jobs = never>(
    id: string,
    options: SignalOptions<O> = {},
    branch?: Branch<With<V, O>, Own, Jobs>,
  ): Events<V, After | NoInfer<Own>, J | NoInfer<Jobs>> {
    return this.#with(events.signalEvent('intermediateCatchEvent', id, options), branch);
  }

  #with<In, All, Jobs>(element: make.Element, branch: Branch<In> | undefined): Events<V, All, Jobs> {
    return new Events([...this.paths, { steps: [{ element }, ...(branch ? stepsOf(branch, element.id) : [])] }]);
  }
}
