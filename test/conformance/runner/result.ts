/**
 * Describes in one short line what a step of a scenario came to. The line stands below the step,
 * after `->`. The trace has all details.
 */
import type { TraceEvent } from './normalise.ts';
import type { TracedStep } from './trace.ts';

/** The events shown after the elements, each with the word behind the names; in this order. */
const SHOWN_EVENTS: Readonly<Record<string, string>> = {
  'PROCESS_INSTANCE ELEMENT_TERMINATED': 'terminated',
  'PROCESS_INSTANCE ELEMENT_MIGRATED': 'migrated',
  'INCIDENT RESOLVED': 'resolved',
  'JOURNAL_ENTRY WITHDRAWN': 'withdrawn',
  'JOB UNPARKED': 'unparked',
  'JOB TIMED_OUT': 'timed out',
  'JOB RECURRED_AFTER_BACKOFF': 'can be activated again',
  'JOB CREATED': 'created',
  'USER_TASK CREATED': 'created',
  'INCIDENT CREATED': 'created',
  'PROCESS_INSTANCE ELEMENT_COMPLETED': 'completed',
};

/** The result of a step in words; empty when nothing happened that a reader is shown. */
export function resultOf(step: TracedStep): string {
  const { status, answer, events } = step;
  const parts = status === 'OK' || status === 'PENDING' ? answerParts(answer) : [`rejected: ${status}`];
  const elements = events.filter(isElementEntered).map(shortName);
  if (elements.length > 0) parts.push(elements.join(', '));
  for (const [kind, word] of Object.entries(SHOWN_EVENTS)) {
    const names = events.filter((event) => `${event[0]} ${event[1]}` === kind && isShown(event)).map(nameWithType);
    if (names.length > 0) parts.push(`${names.join(', ')} ${word}`);
  }
  return parts.join('; ');
}

/**
 * What the answer says beyond the events: activated jobs, the result of a decision, versions after
 * the first.
 */
function answerParts(answer: unknown): string[] {
  if (Array.isArray(answer)) {
    const entries = answer as readonly (string | { readonly key: string })[];
    if (entries.length === 0) return ['no jobs'];
    const names = entries.map((entry) => (typeof entry === 'string' ? entry : entry.key));
    const shown = names.filter((name) => !name.endsWith(':v1'));
    return shown.length === 0 ? [] : [shown.join(', ')];
  }
  if (typeof answer !== 'object' || answer === null) return [];
  if ('decisionOutput' in answer) return [String(answer.decisionOutput)];
  return 'variables' in answer ? [`answered with ${String(answer.variables)}`] : [];
}

function isElementEntered([valueType, intent, , fields]: TraceEvent): boolean {
  if (valueType !== 'PROCESS_INSTANCE' || intent !== 'ELEMENT_ACTIVATING') return false;
  return fields['bpmnElementType'] !== 'PROCESS' || fields['parentElementInstanceKey'] !== undefined;
}

/**
 * Of the elements that complete only the process is shown: the others are entered and left all the
 * time.
 */
function isShown([, intent, , fields]: TraceEvent): boolean {
  return intent !== 'ELEMENT_COMPLETED' || fields['bpmnElementType'] === 'PROCESS';
}

function nameWithType(event: TraceEvent): string {
  const type = event[0] === 'INCIDENT' && event[1] === 'CREATED' ? ` (${String(event[3]['errorType'])})` : '';
  return event[0] === 'PROCESS_INSTANCE' ? shortName(event) : `${event[2]}${type}`;
}

/** The first instance of an element goes by the element's id. */
function shortName([, , name]: TraceEvent): string {
  return name.replace(/#1$/, '');
}
