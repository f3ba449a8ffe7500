/** Signals, compensation and event sub-processes as plain values, made from the checked options of the builder. */
import { inputMapping, required } from './names.ts';
import type { CompensateOptions, ElementOptions, EventSubProcessOptions, SignalOptions, ThrowSignalOptions } from './options.ts';
import { type Element, element, messageEvent, type Step, timerDefinition, timerEvent } from './steps.ts';
import { xml } from './xml.ts';

export function signalEvent(tag: string, id: string, options: SignalOptions<unknown>): Element {
  return { ...element(tag, id, options, ['signal', 'returns']), signal: required(options.signal ?? id, `the signal of '${id}'`) };
}

export function signalThrow(id: string, options: ThrowSignalOptions<Readonly<Record<string, string>>>): Element {
  const event = element('intermediateThrowEvent', id, options, ['signal', 'inputs']);
  const mapping = inputMapping(id, options.inputs ?? {});
  return { ...event, signal: required(options.signal ?? id, `the signal of '${id}'`), ...(mapping && { extensions: [mapping] }) };
}

export function compensationThrow(id: string, options: CompensateOptions<unknown>): Step {
  const event = element('intermediateThrowEvent', id, options, ['activity', 'returns']);
  const activity = options.activity === undefined ? undefined : required(options.activity, `the activity of '${id}'`);
  return { element: { ...event, detail: xml('bpmn:compensateEventDefinition', { activityRef: activity }) }, compensates: { activity } };
}

export function compensationBoundary(id: string, options: ElementOptions): Element {
  return { ...element('boundaryEvent', id, options), detail: xml('bpmn:compensateEventDefinition') };
}

const TRIGGERS = ['message', 'signal', 'error', 'duration', 'date', 'cycle'];

export function eventSubProcess(id: string, options: EventSubProcessOptions<never, unknown>, body: readonly Step[]): Step {
  const subProcess = element('subProcess', id, options, [...TRIGGERS, 'correlationKey', 'returns', 'interrupting']);
  const given = TRIGGERS.filter((name) => name in options);
  if (given.length !== 1)
    throw new RangeError(`Expected '${id}' to have one of the options ${TRIGGERS.join(', ')}, but got ${given.join(' and ') || 'none'}`);
  const { interrupting = true, ...rest } = options;
  if (!interrupting && 'error' in rest) throw new RangeError(`Expected '${id}' to interrupt, because an error always does`);
  if (interrupting && 'cycle' in rest)
    throw new RangeError(`Expected '${id}' to have interrupting: false, because a cycle repeats. To interrupt once, give a duration`);
  const event = { ...startEventOf(id, rest), name: '', attributes: { isInterrupting: interrupting ? undefined : 'false' } };
  return { element: { ...subProcess, attributes: { triggeredByEvent: 'true' } }, body, trigger: { event, isInterrupting: interrupting } };
}

function startEventOf(id: string, options: EventSubProcessOptions<never, unknown> | ElementOptions): Element {
  if ('message' in options)
    return messageEvent('startEvent', id, { ...options, message: required(options.message, `the message of '${id}'`) });
  if ('signal' in options) return signalEvent('startEvent', id, { ...options, signal: required(options.signal, `the signal of '${id}'`) });
  if ('duration' in options || 'date' in options) return timerEvent('startEvent', id, options);
  if ('cycle' in options) {
    const detail = timerDefinition('timeCycle', required(options.cycle, `the cycle of '${id}'`));
    return { ...element('startEvent', id, options, ['cycle']), detail };
  }
  const code = 'error' in options && options.error;
  const error = { code: code === true ? undefined : required(code, `the error of '${id}' as true, or its code`) };
  return { ...element('startEvent', id, options, ['error', 'returns']), error };
}

/** Throws RangeError if two events of one step or block wait for the same thing. */
export function refuseRivals(events: readonly Element[]): void {
  const owners = new Map<string, string>();
  for (const { id, message, signal, error } of events) {
    const code = error && (error.code === undefined ? 'every error' : `the error '${error.code}'`);
    const awaited = (message && `the message '${message.name}'`) ?? (signal && `the signal '${signal}'`) ?? code;
    if (awaited === undefined) continue;
    if (owners.has(awaited)) throw new RangeError(`Expected one handler for ${awaited}, but got '${owners.get(awaited)}' and '${id}'`);
    owners.set(awaited, id);
  }
}
