/**
 * Passes the role of home from one cluster to another. The home is the one cluster of a fleet that takes deployments, fires timer start
 * events and changes the list of clusters.
 *
 * The succession is what the next home needs: the open timer start events, and the highest numbers of deleted process versions, which must
 * not be used again. If the former home was lost, the new one has only its own copy of the timers' due dates.
 */
import type { Value } from '../../protocol/value-types.ts';
import { continueTimer, openTimer } from '../bpmn/lifecycle/process-definition.ts';
import { formerTimers, startTimerKeys } from '../bpmn/lifecycle/start-schedule.ts';
import type { Processing } from '../processing/processing.ts';
import type { ProcessRow } from '../state/definitions.ts';
import { tenantNames } from '../state/tenant-names.ts';
import { keptTimers, latestProcesses, timerEventsOf } from './schedule-copy.ts';

type Succession = Value<'FLEET'>['succession'];

/** A new home without a copy of a timer cannot know whether it has fired. A date older than this is assumed to have fired. Milliseconds. */
const MISSED_DATE_MS_MAX = 24 * 3_600_000;

const idName = tenantNames();

/** Closes the timer start events of a cluster that stops being the home. Returns what the next one needs. */
export function giveUpHome(p: Processing): Omit<Succession, 'firstKey'> {
  const timers = startTimerKeys(p.state).flatMap((key) => {
    const row = p.state.timers.get(key);
    if (row === undefined) return [];
    const { processDefinitionKey, targetElementId, dueDate, repetitions } = p.emit('TIMER', 'CANCELED', key, row.value).value;
    return [{ processDefinitionKey, targetElementId, dueDate, repetitions }];
  });
  const { definitions } = p.state;
  const active = [...definitions.table.entries()].filter(([, { state }]) => state === 'ACTIVE');
  const kept = new Set(active.map(([, { value }]) => `${value.version} ${idName(value.tenantId, value.bpmnProcessId)}`));
  const deletedVersions = [...definitions.versions.entries()]
    .filter(([name, { highest }]) => !kept.has(`${highest} ${name}`))
    .map(([name, { highest }]) => ({ name, highest }))
    .sort((left, right) => (left.name < right.name ? -1 : 1));
  return { hasTimers: true, timers, deletedVersions };
}

/** Opens the timer start events of a cluster that becomes the home. Returns the succession with its timers and versions cleared. */
export function takeHome(p: Processing, { firstKey, hasTimers, timers }: Succession): Succession {
  const { definitions } = p.state;
  for (const timer of timers) {
    const definition = definitions.get(timer.processDefinitionKey);
    if (definition?.state === 'ACTIVE') p.emit('TIMER', 'CREATED', p.nextKey(), { ...timer, tenantId: definition.value.tenantId });
  }
  if (!hasTimers) for (const row of latestProcesses(p.state)) resumeTimers(p, row);
  return { firstKey, hasTimers: false, timers: [], deletedVersions: [] };
}

/** Opens the timer start events of a process at the due dates that this cluster has copied from the former home. */
function resumeTimers(p: Processing, row: ProcessRow): void {
  const events = timerEventsOf(p, row.value.processDefinitionKey);
  if (events.length === 0) return;
  const kept = formerTimers(events, keptTimers(p, row));
  for (const event of events) {
    const former = kept.get(event.id);
    if (former === undefined) openTimer(p, row, event, p.nowMs - MISSED_DATE_MS_MAX);
    else continueTimer(p, row, event, former);
  }
}
