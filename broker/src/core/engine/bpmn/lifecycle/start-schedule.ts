/** Finds the open timer start events, and carries the progress of unchanged ones from one version of a process to the next. */
import type { ExecutableElement } from '../../../model/executable.ts';
import type { Value } from '../../../protocol/value-types.ts';
import type { Processing } from '../../processing/processing.ts';
import type { State } from '../../state/state.ts';

/** A timer start event of the version that is replaced. */
export interface StartTimer {
  readonly event: ExecutableElement;
  /** Undefined: it has fired for the last time. */
  readonly next: Pick<Value<'TIMER'>, 'dueDate' | 'repetitions'> | undefined;
}

/** Returns the timer start events of a version, before they are closed. */
export function startTimersOf(p: Processing, processDefinitionKey: number): readonly StartTimer[] {
  const open = p.state.timers.ofProcess(processDefinitionKey).flatMap((key) => p.state.timers.get(key)?.value ?? []);
  return p.models
    .process(processDefinitionKey)
    .root.startEvents.filter(({ trigger }) => trigger?.kind === 'timer')
    .map((event) => ({ event, next: open.find(({ targetElementId }) => targetElementId === event.id) }));
}

/**
 * Returns the former timer of each event that has one with the same text. Events with the same id are paired first. A modeler
 * gives a new id to an event that is drawn again, so the others are paired in the order of the file.
 */
export function formerTimers(events: readonly ExecutableElement[], former: readonly StartTimer[]): ReadonlyMap<string, StartTimer> {
  const pairs = new Map<string, StartTimer>();
  const free = new Map(former.map(({ event }): [string, StartTimer[]] => [textOf(event), []]));
  for (const timer of former) free.get(textOf(timer.event))?.push(timer);
  for (const needsSameId of [true, false]) {
    for (const event of events.filter(({ id }) => !pairs.has(id))) {
      const candidates = free.get(textOf(event)) ?? [];
      const at = candidates.findIndex((timer) => !needsSameId || timer.event.id === event.id);
      for (const timer of at < 0 ? [] : candidates.splice(at, 1)) pairs.set(event.id, timer);
    }
  }
  return pairs;
}

function textOf(event: ExecutableElement): string {
  return event.trigger?.kind === 'timer' ? `${event.trigger.timer} ${timerTextOf(event)}` : '';
}

/** The date, duration, cycle or expression of a timer event, as in the model. */
export function timerTextOf({ trigger }: ExecutableElement): string {
  if (trigger?.kind !== 'timer') return '';
  return trigger.value.kind === 'text' ? trigger.value.text : `=${trigger.value.expression.text}`;
}

/** The keys of the open timer start events. */
export function startTimerKeys({ definitions, timers }: State): readonly number[] {
  return [...definitions.table.entries()].flatMap(([key]) => timers.ofProcess(key)).sort((left, right) => left - right);
}
