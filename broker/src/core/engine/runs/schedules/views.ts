/** What callers see of schedules, and the processor of SCHEDULE_LIST. */
import type { Value } from '../../../protocol/value-types.ts';
import { isAllowed, type ScheduleScopes, type ScheduleValue, type ScheduleView, scheduleName } from '../../../protocol/values/schedule.ts';
import { startTimerKeys, timerTextOf } from '../../bpmn/lifecycle/start-schedule.ts';
import type { Processing, Processors } from '../../processing/processing.ts';
import { isFailing } from '../../state/schedule-index.ts';
import type { State } from '../../state/state.ts';
import { ERROR_LENGTH_MAX } from './schedule-draft.ts';

type Asked = Value<'SCHEDULE_LIST'>;

const START_TIMERS_MAX = 1_000;

export function viewOf(state: State, value: ScheduleValue, scopes: ScheduleScopes, withVariables: boolean): ScheduleView {
  const { scheduleId, tenantId, progress } = value;
  const { isPaused, nextMs, skipped, waiting, pausedByKey } = progress;
  const settings = withVariables ? value.settings : { ...value.settings, variables: '' };
  const lastRun = lastRunOf(state, value, scopes);
  return { scheduleId, tenantId, settings, isPaused, nextMs, skipped, waiting: waiting.length, lastRun, pausedByKey };
}

function lastRunOf(
  { incidents, partition }: State,
  { progress: { lastRun, runKey } }: ScheduleValue,
  scopes: ScheduleScopes,
): ScheduleView['lastRun'] {
  if (runKey < 0) return lastRun;
  const incident = incidents.firstIn(runKey)?.value;
  const isHidden = incident !== undefined && !isAllowed(scopes, incident.tenantId, incident.bpmnProcessId);
  const message = isHidden ? 'the incident is in a called process that the rules of --access hide' : incident?.errorMessage;
  const error = partition.isBanned(runKey) ? 'it is banned after an error of the engine' : message;
  return error === undefined ? lastRun : { ...lastRun, state: 'INCIDENT', error: error.slice(0, ERROR_LENGTH_MAX) };
}

export const scheduleListCommands: Processors<'SCHEDULE_LIST'> = {
  LIST(p, { value: asked }) {
    const found = firstMatches(p.state, asked, asked.pageSize + 1);
    const views = found.slice(0, asked.pageSize);
    const startTimers = asked.after === '' && !asked.isFailing && p.state.ownsDefinitions ? startTimersOf(p, asked) : [];
    p.answer(
      p.compose('SCHEDULE_LIST', 'LISTED', -1, { pageSize: asked.pageSize, views, hasMore: found.length > views.length, startTimers }),
    );
    return undefined;
  },
};

function isWanted(asked: Asked, tenantId: string, processId: string): boolean {
  return (asked.tenantId === '' || asked.tenantId === tenantId) && isAllowed(asked.scopes, tenantId, processId);
}

function firstMatches(state: State, asked: Asked, count: number): readonly ScheduleView[] {
  const found: ScheduleView[] = [];
  for (const prefix of prefixesOf(asked))
    for (const name of state.schedules.index.namesAfter(asked.after > prefix ? asked.after : prefix, asked.isFailing)) {
      if (!name.startsWith(prefix)) break;
      const value = state.schedules.named(name) as ScheduleValue;
      if (!isWanted(asked, value.tenantId, value.settings.processId)) continue;
      const view = viewOf(state, value, asked.scopes, false);
      if ((!asked.isFailing || isFailing(view)) && found.push(view) === count) return found;
    }
  return found;
}

/** The name prefixes of the wanted tenants, sorted. The name of a schedule begins with its tenant id. */
function prefixesOf({ tenantId, scopes }: Asked): readonly string[] {
  if (tenantId !== '') return [scheduleName(tenantId, '')];
  if (scopes.length === 0 || scopes.some(({ isAnyTenant }) => isAnyTenant)) return [''];
  return [...new Set(scopes.flatMap(({ tenantIds }) => tenantIds))].map((id) => scheduleName(id, '')).sort();
}

function startTimersOf(p: Processing, asked: Asked): Asked['startTimers'] {
  const timers = startTimerKeys(p.state).flatMap((key) => {
    const timer = p.state.timers.get(key)?.value;
    const processId = timer && p.state.definitions.get(timer.processDefinitionKey)?.value.bpmnProcessId;
    return timer === undefined || processId === undefined || !isWanted(asked, timer.tenantId, processId) ? [] : { ...timer, processId };
  });
  return timers.slice(0, START_TIMERS_MAX).map(({ processId, tenantId, processDefinitionKey, targetElementId: elementId, dueDate }) => {
    const timer = timerTextOf(p.models.element(processDefinitionKey, elementId)).slice(0, ERROR_LENGTH_MAX);
    return { processId, tenantId, elementId, timer, dueAtMs: dueDate };
  });
}
