/**
 * Finds what a running process instance may still need from outside the broker, given its active elements. `millrace deploy --check` uses
 * it to warn when new models drop something that old instances depend on.
 */
import type { ExecutableElement, ModelText } from '../../core/model/executable.ts';

/** A job type to serve, a message or signal to send, or a process that is called. */
export interface Need {
  readonly kind: 'job type' | 'message' | 'signal' | 'process';
  /** An expression is given as in the model, with `=`. */
  readonly name: string;
}

const WAITING: ReadonlySet<ExecutableElement['type']> = new Set([
  'START_EVENT',
  'INTERMEDIATE_CATCH_EVENT',
  'BOUNDARY_EVENT',
  'RECEIVE_TASK',
]);

/** What one element needs. */
export function needsOf({ type, job, trigger, calledElement, executionListeners, taskListeners }: ExecutableElement): readonly Need[] {
  const need = (kind: Need['kind'], name: ModelText): Need => ({
    kind,
    name: name.kind === 'text' ? name.text : `=${name.expression.text}`,
  });
  const needs = [...(job === undefined ? [] : [job]), ...executionListeners, ...taskListeners].map((one) => need('job type', one.type));
  if (calledElement !== undefined) needs.push(need('process', calledElement.processId));
  if ((trigger?.kind === 'message' || trigger?.kind === 'signal') && WAITING.has(type)) needs.push(need(trigger.kind, trigger.name));
  return needs;
}

/**
 * The elements that are active or can still run while an instance is at `start`. Every condition is assumed to be possible. An active scope
 * is not entered again from its beginning, because its active children represent what remains of it. The exceptions are a scope that
 * repeats, and one that may still wait for a start listener.
 */
export function stillAhead(start: ExecutableElement): ReadonlySet<ExecutableElement> {
  const entered = new Set<ExecutableElement>();
  const ahead = new Set<ExecutableElement>();
  const waiting: ExecutableElement[] = [];
  const enter = (element: ExecutableElement | undefined): void => {
    if (element === undefined || entered.has(element)) return;
    entered.add(element);
    waiting.push(element);
  };
  const goOn = (element: ExecutableElement): void => {
    ahead.add(element);
    const { outgoing, boundaryEvents, eventSubProcesses, trigger, scope } = element;
    for (const next of [...outgoing.map(({ target }) => target), ...boundaryEvents, ...eventSubProcesses]) enter(next);
    if (trigger?.kind === 'link') enter(trigger.target);
    // What has completed is not known here, so all of the scope may be compensated.
    if (trigger?.kind === 'compensation' && element.type !== 'BOUNDARY_EVENT')
      for (const handler of handlersIn(scope?.type === 'EVENT_SUB_PROCESS' ? scope.scope : scope)) enter(handler);
  };
  for (let active: ExecutableElement | undefined = start; active !== undefined; active = active.scope) {
    const mayBegin = active.loop !== undefined || active.adHoc !== undefined || (active === start && hasStartListener(active));
    if (mayBegin) enter(active);
    else goOn(active);
  }
  for (const element of waiting) {
    goOn(element);
    for (const child of element.children) enter(child);
  }
  return ahead;
}

const hasStartListener = ({ executionListeners }: ExecutableElement): boolean => executionListeners.some(({ event }) => event === 'start');

function handlersIn(scope: ExecutableElement | undefined): readonly ExecutableElement[] {
  return (scope?.children ?? []).flatMap((child) => [...(child.forCompensation ? [child] : []), ...handlersIn(child)]);
}
