/** A program of the builder as plain data, and the calls of the builder that it stands for. */
import {
  type Activity,
  defineProcess,
  type EventSubProcessOptions,
  type Events,
  type Flow,
  type ProcessDefinition,
  variables,
} from '@millrace/bpmn';

export type Variables = Readonly<Record<string, unknown>>;
export type Block = readonly Statement[];

export interface Handler {
  readonly id: string;
  readonly on: 'error' | 'timer' | 'message' | 'signal';
  /** The code of the error, or the variable with the correlation key. */
  readonly text: string | undefined;
  readonly interrupting: boolean;
  readonly body: Block;
}

export interface ForEach {
  readonly collection: string;
  readonly element: string;
  readonly sequential: boolean;
  readonly output?: { readonly element: string; readonly collection: string };
  readonly shared?: readonly string[];
}

export type Work =
  /** `codes`: the errors that something catches. `decides`: the variable that ends a loop. */
  | {
      readonly kind: 'task';
      readonly inputs: Readonly<Record<string, string>>;
      readonly codes: readonly string[];
      readonly decides?: string;
    }
  | { readonly kind: 'userTask' }
  | { readonly kind: 'call' | 'subProcess'; readonly body: Block }
  | { readonly kind: 'forEach'; readonly options: ForEach; readonly body: Block };

/** A timer, or with `key` a message, or a signal. */
export interface Event {
  readonly id: string;
  readonly key: string | undefined;
  readonly isSignal?: boolean;
}

export type Statement = { readonly id: string } & (
  | (Work & { readonly handlers: readonly Handler[]; readonly undo?: Block })
  /** Only at the start of a process, sub-process or pass. */
  | ({ readonly kind: 'eventSubProcess' } & Handler)
  | { readonly kind: 'compensate'; readonly activity?: string }
  | { readonly kind: 'throwSignal'; readonly signal: string; readonly inputs: Readonly<Record<string, string>> }
  | { readonly kind: 'script'; readonly expression: string; readonly result: string }
  | { readonly kind: 'decision'; readonly result: string }
  | ({ readonly kind: 'event' } & Event)
  | { readonly kind: 'race'; readonly branches: readonly (Event & { readonly body: Block })[] }
  /** The last branch has no condition. */
  | { readonly kind: 'exclusive' | 'inclusive'; readonly branches: readonly { readonly condition?: string; readonly body: Block }[] }
  | { readonly kind: 'parallel'; readonly branches: readonly { readonly body: Block }[] }
  | { readonly kind: 'loop'; readonly until: string; readonly body: Block }
  | { readonly kind: 'end' | 'terminate' }
  | { readonly kind: 'throw'; readonly code: string }
);

/** Whether any path leads to the end of a block. */
export function goesOn(block: Block): boolean {
  const last = block.at(-1);
  if (last === undefined) return true;
  return 'branches' in last ? last.branches.some(({ body }) => goesOn(body)) : !['end', 'terminate', 'throw'].includes(last.kind);
}

type AnyFlow = Flow<Variables, unknown>;
type AnyActivity = Activity<Variables, unknown, Variables>;

/** `signal` starts the process. */
export function define(id: string, body: Block, signal?: string): ProcessDefinition<Variables> {
  const options = { variables: variables<Variables>() };
  return defineProcess(id, signal === undefined ? options : { ...options, start: { signal } }, branchOf(body));
}

function branchOf(block: Block): (flow: AnyFlow) => AnyFlow {
  return (flow) => block.reduce((built, statement) => add(built, statement) as AnyFlow, flow);
}

const HOUR = { duration: '1h' } as const;

function add(flow: AnyFlow, statement: Statement): unknown {
  const { id } = statement;
  if ('handlers' in statement) {
    const activity = statement.handlers.reduce(attach, addWork(flow, id, statement) as AnyActivity);
    return statement.undo ? activity.onCompensate(`${id}-undo`, branchOf(statement.undo)) : activity;
  }
  switch (statement.kind) {
    case 'eventSubProcess':
      return flow.eventSubProcess(id, triggerOf(statement), branchOf(statement.body));
    case 'compensate':
      return flow.compensate(id, statement.activity === undefined ? {} : { activity: statement.activity });
    case 'throwSignal':
      return flow.throwSignal(id, { signal: statement.signal, inputs: statement.inputs });
    case 'script':
      return flow.scriptTask(id, { expression: statement.expression, resultVariable: statement.result });
    case 'decision':
      return flow.businessRuleTask(id, { decisionId: 'pair', resultVariable: statement.result });
    case 'event':
      if (statement.isSignal) return flow.signal(id);
      return statement.key === undefined ? flow.timer(id, HOUR) : flow.message(id, { correlationKey: statement.key });
    case 'race':
      return flow.eventBasedGateway(id, (events) => statement.branches.reduce((all, one) => addEvent(all, one) as never, events));
    case 'exclusive':
    case 'inclusive':
      return flow[`${statement.kind}Gateway`](id, (gateway) =>
        statement.branches.reduce(
          (all, { condition, body }) =>
            (condition === undefined ? all.otherwise(branchOf(body)) : all.when(condition, branchOf(body))) as never,
          gateway,
        ),
      );
    case 'parallel':
      return flow.parallelGateway(
        id,
        statement.branches.map(({ body }) => branchOf(body)),
      );
    case 'loop':
      return flow.loop(id, { until: statement.until }, branchOf(statement.body));
    case 'throw':
      return flow.throwError(id, { code: statement.code });
    default:
      return flow.end(id, { terminate: statement.kind === 'terminate' });
  }
}

function addEvent(events: Events<Variables, never, never>, { id, key, isSignal, body }: Event & { readonly body: Block }): unknown {
  if (isSignal) return events.signal(id, {}, branchOf(body));
  return key === undefined ? events.timer(id, HOUR, branchOf(body)) : events.message(id, { correlationKey: key }, branchOf(body));
}

function triggerOf({ id, on, text, interrupting }: Handler): EventSubProcessOptions<Variables, unknown> {
  if (on === 'error') return { error: text ?? true };
  if (on === 'timer') return { ...HOUR, interrupting };
  return on === 'signal' ? { signal: id, interrupting } : { message: id, correlationKey: text ?? '', interrupting };
}

function addWork(flow: AnyFlow, id: string, work: Work): unknown {
  if (work.kind === 'task') return flow.serviceTask(id, { inputs: work.inputs });
  if (work.kind === 'userTask') return flow.userTask(id);
  if (work.kind === 'forEach') return flow.forEach(id, { ...work.options, lostUpdates: 'warn' }, branchOf(work.body));
  return work.kind === 'call' ? flow.callActivity(id, define(`${id}-process`, work.body)) : flow.subProcess(id, branchOf(work.body));
}

function attach(activity: AnyActivity, { id, on, text, interrupting, body }: Handler): AnyActivity {
  if (on === 'error') return activity.onError(id, text === undefined ? {} : { code: text }, branchOf(body));
  if (on === 'timer') return activity.onTimer(id, { ...HOUR, interrupting }, branchOf(body));
  if (on === 'signal') return activity.onSignal(id, { interrupting }, branchOf(body));
  return activity.onMessage(id, { correlationKey: text ?? '', interrupting }, branchOf(body));
}
