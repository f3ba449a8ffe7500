/** The steps of a process as plain values, made from the checked options of the builder. */
import { readDurationMs } from '@millrace/proto/duration';
import { inputMapping, reading, required } from './names.ts';
import type {
  DecisionOptions,
  ElementOptions,
  ForEachOptions,
  MessageOptions,
  ScriptOptions,
  ServiceTaskOptions,
  TimerOptions,
  UserTaskOptions,
} from './options.ts';
import { type Xml, xml } from './xml.ts';

/** One BPMN element. */
export interface Element {
  readonly tag: string;
  readonly id: string;
  /** Empty: no label. */
  readonly name: string;
  readonly attributes?: Xml['attributes'];
  readonly extensions?: readonly (Xml | undefined)[];
  /** An event definition that refers to nothing, or loop characteristics. */
  readonly detail?: Xml;
  readonly message?: { readonly name: string; readonly subscription?: Xml };
  /** The name of a signal. */
  readonly signal?: string;
  /** Without a code, a catch event takes every error. */
  readonly error?: { readonly code: string | undefined };
}

/** One way out of a gateway. */
export interface Path {
  readonly condition?: string;
  readonly isDefault?: boolean;
  readonly name?: string;
  readonly steps: readonly Step[];
}

/** A boundary event and what follows it. */
export interface Boundary {
  readonly event: Element;
  readonly isInterrupting: boolean;
  readonly steps: readonly Step[];
}

/** An element with all that belongs to it. */
export interface Step {
  readonly element: Element;
  readonly boundaries?: readonly Boundary[];
  /** The content of a sub-process. */
  readonly body?: readonly Step[];
  /** The ways out of a gateway. */
  readonly paths?: readonly Path[];
  /** What a gateway repeats until the condition holds. */
  readonly loop?: { readonly until: string; readonly steps: readonly Step[] };
  /** The definition that a call activity starts. */
  readonly called?: object;
  /** The start event of an event sub-process. */
  readonly trigger?: Omit<Boundary, 'steps'>;
  /** The compensation boundary event of an activity, and its handler. */
  readonly undo?: Omit<Boundary, 'isInterrupting'>;
  /** What a compensation throw event undoes. Without an activity: its whole block. */
  readonly compensates?: { readonly activity: string | undefined };
}

/** An XML name, in the ASCII subset that modelers accept. */
const ID = /^[A-Za-z_][\w.-]*$/;

/** Makes an element. Throws RangeError for an invalid id, and for an option that is not in `known`. */
export function element(tag: string, id: string, options: ElementOptions, known: readonly string[] = []): Element {
  if (typeof id !== 'string' || !ID.test(id))
    throw new RangeError(
      `Expected an id of letters, digits, '-', '_' and '.' that begins with a letter, but got ${JSON.stringify(id)}. Other text goes into the options name, type or message`,
    );
  const names = ['name', ...known];
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined) throw new RangeError(`Expected the options of '${id}' to be among ${names.join(', ')}, but got '${unknown}'`);
  const words = id
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .replace(/[-_.]+/g, ' ')
    .trim();
  return { tag, id, name: options.name ?? words.charAt(0).toUpperCase() + words.slice(1).toLowerCase() };
}

/** A FEEL expression as the broker reads it. Throws RangeError when it is missing. */
export function feel(expression: string, what: string): string {
  const text = required(expression, what).trim();
  return text.startsWith('=') ? text : `=${text}`;
}

type Strings = Readonly<Record<string, string>>;

export function serviceTask(id: string, options: ServiceTaskOptions<string, unknown, Strings, Strings>): Element {
  const task = element('serviceTask', id, options, ['type', 'returns', 'attempts', 'retries', 'backoff', 'headers', 'inputs']);
  const { type = id, attempts, retries = attempts, backoff, headers = {}, inputs = {} } = options;
  if (attempts !== undefined && options.retries !== undefined)
    throw new RangeError(`Expected either attempts or retries of '${id}', but got both. They mean the same`);
  if (retries !== undefined && !(Number.isInteger(retries) && retries >= 1))
    throw new RangeError(
      `Expected the ${attempts === undefined ? 'retries' : 'attempts'} of '${id}' to be a whole number from 1, but got ${retries}`,
    );
  const mapping = inputMapping(id, inputs);
  const constants = Object.entries(headers).map(([key, value]) => xml('zeebe:header', { key, value: String(value) }));
  const taskHeaders = constants.length === 0 ? undefined : xml('zeebe:taskHeaders', {}, ...constants);
  const definition = xml('zeebe:taskDefinition', { type: required(type, `the job type of '${id}'`), retries: retries?.toString() });
  const result = mapping && xml('millrace:propagateResult');
  const waits = backoff === undefined ? undefined : storedBackoff(id, backoff);
  return { ...task, extensions: [definition, mapping, taskHeaders, result, waits] };
}

const DAY_MS = 86_400_000;
const BACKOFF_MS_MAX = 365 * DAY_MS;

function storedBackoff(id: string, backoff: { readonly from: string; readonly to: string }): Xml {
  const { from, to, ...rest } = { ...backoff };
  const [fromMs, toMs] = [readDurationMs(String(from)) ?? 0, readDurationMs(String(to)) ?? 0];
  if (fromMs < 1 || toMs < fromMs || toMs > BACKOFF_MS_MAX || Object.keys(rest).length > 0)
    throw new RangeError(
      `Expected the backoff of '${id}' to be like { from: '1s', to: '1h' }, with 1ms <= from <= to <= 365d, but got ${JSON.stringify(backoff)}`,
    );
  return xml('millrace:backoff', { from: isoDuration(id, from), to: isoDuration(id, to) });
}

export function userTask(id: string, options: UserTaskOptions<unknown>): Element {
  const { assignee, candidateGroups, formId } = options;
  const extensions = [
    xml('zeebe:userTask'),
    (assignee ?? candidateGroups) === undefined ? undefined : xml('zeebe:assignmentDefinition', { assignee, candidateGroups }),
    formId === undefined ? undefined : xml('zeebe:formDefinition', { formId }),
  ];
  return { ...element('userTask', id, options, ['assignee', 'candidateGroups', 'formId', 'returns']), extensions };
}

export function scriptTask(id: string, options: ScriptOptions<string>): Element {
  const task = element('scriptTask', id, options, ['expression', 'resultVariable']);
  const expression = feel(options.expression, `the expression of '${id}'`);
  const resultVariable = required(options.resultVariable, `the resultVariable of '${id}'`);
  return { ...task, extensions: [xml('zeebe:script', { expression, resultVariable })] };
}

export function businessRuleTask(id: string, options: DecisionOptions<string>): Element {
  const task = element('businessRuleTask', id, options, ['decisionId', 'resultVariable']);
  const resultVariable = required(options.resultVariable, `the resultVariable of '${id}'`);
  return { ...task, extensions: [xml('zeebe:calledDecision', { decisionId: options.decisionId ?? id, resultVariable })] };
}

export function callActivity(id: string, processId: string, options: ElementOptions): Element {
  const called = { processId: required(processId, `the process that '${id}' calls`), propagateAllChildVariables: 'true' };
  return {
    ...element('callActivity', id, options, ['returns']),
    extensions: [xml('zeebe:calledElement', called), xml('millrace:returnChanges')],
  };
}

export function multiInstance(id: string, options: ForEachOptions<string, string, string>): Element {
  const subProcess = element('subProcess', id, options, ['collection', 'element', 'sequential', 'output', 'shared', 'lostUpdates']);
  const { output, shared = [] } = options;
  const loop = xml('zeebe:loopCharacteristics', {
    ...reading('inputCollection', required(options.collection, `the collection of '${id}'`)),
    inputElement: required(options.element, `the element of '${id}'`),
    outputCollection: output && required(output.collection, `the output collection of '${id}'`),
    ...(output && reading('outputElement', required(output.element, `the output element of '${id}'`))),
  });
  if (!Array.isArray(shared) || shared.some((name) => name === options.element || name === 'loopCounter'))
    throw new RangeError(`Expected shared of '${id}' to be a list without its element and loopCounter, but got ${JSON.stringify(shared)}`);
  const names = shared.map((name) => xml('millrace:shared', { name: required(name, `each shared variable of '${id}'`) }));
  const isSequential = options.sequential ? 'true' : undefined;
  const detail = xml('bpmn:multiInstanceLoopCharacteristics', { isSequential }, xml('bpmn:extensionElements', {}, loop));
  const writeThrough = options.shared === undefined ? xml('millrace:writeThrough') : undefined;
  return { ...subProcess, extensions: [xml('millrace:isolatePasses', {}, ...names), writeThrough], detail };
}

export function messageEvent(
  tag: string,
  id: string,
  options: Omit<MessageOptions<unknown, unknown>, 'correlationKey'> & { readonly correlationKey: string },
): Element {
  const event = element(tag, id, options, ['message', 'correlationKey', 'returns']);
  const subscription = xml(
    'zeebe:subscription',
    reading('correlationKey', required(options.correlationKey, `the correlationKey of '${id}'`)),
  );
  return { ...event, message: { name: required(options.message ?? id, `the message of '${id}'`), subscription } };
}

export function timerEvent(tag: string, id: string, options: TimerOptions): Element {
  const event = element(tag, id, options, ['duration', 'date']);
  if ('duration' in options === 'date' in options) throw new RangeError(`Expected the timer '${id}' to have either a duration or a date`);
  const detail =
    'duration' in options
      ? timerDefinition('timeDuration', isoDuration(id, options.duration))
      : timerDefinition('timeDate', required(options.date, `the date of '${id}'`));
  return { ...event, detail };
}

export function timerDefinition(kind: 'timeDuration' | 'timeDate' | 'timeCycle', value: string): Xml {
  return xml('bpmn:timerEventDefinition', {}, xml(`bpmn:${kind}`, { 'xsi:type': 'bpmn:tFormalExpression' }, value));
}

function isoDuration(id: string, duration: string): string {
  if (typeof duration === 'string' && /^[P=]/.test(duration)) return duration;
  const ms = readDurationMs(String(duration));
  if (ms === undefined)
    throw new RangeError(`Expected the duration of '${id}' to be like '90s', '3d', 'P1M' or '=delay', but got ${JSON.stringify(duration)}`);
  // A single whole unit stays as it is written.
  const [, amount, unit] = /^(\d+)([smhd])$/.exec(duration) ?? [];
  if (unit !== undefined) return unit === 'd' ? `P${amount}D` : `PT${amount}${unit.toUpperCase()}`;
  // Timers count days by the calendar, so whole days and weeks must not become seconds.
  const daysMs = readDurationMs(/^(?:\s*\d+\s*[wd][a-z]*)+/.exec(duration)?.[0] ?? '') ?? 0;
  const time = `T${(ms - daysMs) / 1_000}S`;
  return daysMs === 0 ? `P${time}` : `P${daysMs / DAY_MS}D${ms > daysMs ? time : ''}`;
}
