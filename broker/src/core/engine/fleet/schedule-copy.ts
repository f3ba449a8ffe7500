/**
 * The schedule of a fleet: the next due date of each timer start event. The home is the one cluster of a fleet that takes deployments,
 * fires timer start events and changes the list of clusters. The other clusters keep a copy of its schedule, so that one of them can
 * continue the timers if the home is lost.
 */
import type { Value } from '../../protocol/value-types.ts';
import type { StartTimer } from '../bpmn/lifecycle/start-schedule.ts';
import type { Processing } from '../processing/processing.ts';
import type { ProcessRow } from '../state/definitions.ts';
import type { State } from '../state/state.ts';

export type Schedule = Value<'FLEET'>['schedule'];

/** The latest version of each process, in the order of their deployment. */
export function latestProcesses({ definitions }: State): readonly ProcessRow[] {
  return [...definitions.table.entries()]
    .filter(([key, { value }]) => definitions.latest(value.tenantId, value.bpmnProcessId)?.value.processDefinitionKey === key)
    .sort(([left], [right]) => left - right)
    .map(([, row]) => row);
}

/** The home's present schedule, from the state of its partition 1. */
export function scheduleOf(state: State): Schedule {
  return latestProcesses(state).map(({ value: { processDefinitionKey } }) => ({
    processDefinitionKey,
    timers: state.timers.ofProcess(processDefinitionKey).flatMap((key) => {
      const timer = state.timers.get(key)?.value;
      return timer === undefined ? [] : { targetElementId: timer.targetElementId, dueDate: timer.dueDate, repetitions: timer.repetitions };
    }),
  }));
}

/** Merges schedules: all their process versions, each timer at its latest date. A timer that has ended in any of them has ended. */
export function furthestOf(...schedules: readonly Schedule[]): Schedule {
  const furthest = new Map<number, Schedule[number]['timers']>();
  for (const { processDefinitionKey, timers } of schedules.flat()) {
    const later = furthest.get(processDefinitionKey)?.flatMap((known) => {
      const other = timers.find(({ targetElementId }) => targetElementId === known.targetElementId);
      return other === undefined ? [] : other.dueDate > known.dueDate ? other : known;
    });
    furthest.set(processDefinitionKey, later ?? timers);
  }
  return [...furthest].sort(([left], [right]) => left - right).map(([processDefinitionKey, timers]) => ({ processDefinitionKey, timers }));
}

/** Replaces the copy. A schedule that comes late sets no timer back. */
export function keepSchedule(p: Processing, given: Schedule): void {
  const timed = given.filter(({ processDefinitionKey }) => timerEventsOf(p, processDefinitionKey).length > 0);
  const keys = new Set(timed.map(({ processDefinitionKey }) => processDefinitionKey));
  const known = p.state.fleet.schedule;
  const schedule = furthestOf(known, timed).filter(({ processDefinitionKey }) => keys.has(processDefinitionKey));
  if (JSON.stringify(schedule) !== JSON.stringify(known)) p.emit('FLEET', 'SCHEDULED', -1, { schedule });
}

/** The timers of a process in the copy. They are those of an earlier version if the home has failed just after a deployment. */
export function keptTimers(p: Processing, { value: latest }: ProcessRow): readonly StartTimer[] {
  const kept = p.state.fleet.schedule.findLast(({ processDefinitionKey }) => {
    const value = p.state.definitions.get(processDefinitionKey)?.value;
    return value?.tenantId === latest.tenantId && value.bpmnProcessId === latest.bpmnProcessId;
  });
  if (kept === undefined) return [];
  return timerEventsOf(p, kept.processDefinitionKey).map((event) => ({
    event,
    next: kept.timers.find(({ targetElementId }) => targetElementId === event.id),
  }));
}

/** Empty for a version that the cluster lacks. */
export function timerEventsOf(p: Processing, processDefinitionKey: number): readonly StartTimer['event'][] {
  if (p.state.definitions.get(processDefinitionKey) === undefined) return [];
  return p.models.process(processDefinitionKey).root.startEvents.filter(({ trigger }) => trigger?.kind === 'timer');
}
