/** Says the same facts about everything that runs twice: from the state of an engine, and from the answers of a history. */
import type { State } from '../../../broker/src/core/engine/state/state.ts';
import { wireKey } from '../../../broker/src/core/protocol/key.ts';
import type { CollectionName, Item } from '../../../broker/src/shell/downstream/read-model/collections.ts';
import type { Filter, ReadModel } from '../../../broker/src/shell/downstream/read-model/queries.ts';
import { answered } from './direct-read-model.ts';

const keyOf = (counter: number): string | null => (counter < 0 ? null : String(wireKey(1, counter)));
const fact = (...parts: readonly unknown[]): string => JSON.stringify(parts);
/** The engine writes the offset before the name of a zone. */
const dateOf = (text: string): string | null => (text === '' ? null : new Date(text.replace(/\[.*/, '')).toISOString());

export function factsOfState(state: State): readonly string[] {
  const rowsOf = <R>(table: { entries(): Iterable<readonly [number, R]> }) => [...table.entries()];
  const incidents = rowsOf(state.incidents.table);
  /** An element instance and everything around it, up to the instance that nobody called. */
  const around = (key: number): readonly number[] => {
    const row = state.elements.get(key);
    return row === undefined ? [] : [key, ...around(row.flowScopeKey < 0 ? row.parentElementInstanceKey : row.flowScopeKey)];
  };
  const counts = new Map<string, number>();
  const elements = rowsOf(state.elements.table).map(([key, row]) => {
    const below = incidents.filter(([, { value }]) => around(value.elementInstanceKey).includes(key)).map(([one]) => keyOf(one));
    const common = [keyOf(key), keyOf(row.processDefinitionKey), keyOf(around(key).at(-1) ?? -1), below.length > 0, below.sort()];
    if (row.flowScopeKey < 0) return fact('instance', ...common, row.bpmnProcessId, keyOf(row.parentProcessInstanceKey));
    const place = `${keyOf(row.processDefinitionKey)} ${row.elementId}`;
    if (row.elementType !== 'MULTI_INSTANCE_BODY') counts.set(place, (counts.get(place) ?? 0) + 1);
    return fact('element', ...common, row.elementId, keyOf(row.flowScopeKey));
  });
  const openJobs = rowsOf(state.jobs.table).filter(([, job]) => job.state !== 'ERROR_THROWN');
  return [
    ...elements,
    ...[...counts].map((count) => fact('count', ...count)),
    ...rowsOf(state.variables.table).map(([key, { scopeKey, name, value }]) => fact('variable', keyOf(key), keyOf(scopeKey), name, value)),
    ...incidents.map(([key, { value: v }]) =>
      fact('incident', keyOf(key), keyOf(v.processDefinitionKey), keyOf(v.elementInstanceKey), v.errorMessage),
    ),
    ...openJobs.map(([key, { value: v }]) =>
      fact('job', keyOf(key), keyOf(v.processDefinitionKey), state.elements.get(v.elementInstanceKey)?.elementId, v.type, v.retries),
    ),
    ...rowsOf(state.userTasks.table).map(([key, { state: now, value: v }]) => {
      const attributes = [v.assignee, v.candidateGroupsList, v.priority, dateOf(v.dueDate), dateOf(v.followUpDate)];
      return fact('task', keyOf(key), keyOf(v.processDefinitionKey), v.elementId, now, ...attributes);
    }),
    ...rowsOf(state.timers.table).map(([key, { value: v }]) =>
      fact('timer', keyOf(key), keyOf(v.processDefinitionKey), v.targetElementId, v.dueDate),
    ),
    fact('subscriptions', state.processMessageSubscriptions.table.size),
  ].sort();
}

export async function factsOfHistory(readModel: ReadModel): Promise<readonly string[]> {
  const all = async <C extends CollectionName>(collection: C, filter: Filter<C>): Promise<readonly Item<C>[]> =>
    answered(await readModel.search(collection, { filter, page: { limit: 10_000 } })).items;
  const below = async (hasIncident: boolean, filter: Filter<'incidents'>): Promise<readonly unknown[]> => [
    hasIncident,
    hasIncident ? (await all('incidents', { ...filter, state: 'ACTIVE' })).map(({ incidentKey }) => incidentKey).sort() : [],
  ];
  const facts: string[] = [];
  const scopes = ['0'];
  for (const { processInstanceKey: key, ...one } of await all('processInstances', { state: 'ACTIVE' })) {
    const common = [
      key,
      one.processDefinitionKey,
      one.rootProcessInstanceKey,
      ...(await below(one.hasIncident, { ancestorProcessInstanceKey: key })),
    ];
    facts.push(fact('instance', ...common, one.processDefinitionId, one.parentProcessInstanceKey));
    scopes.push(key);
  }
  for (const { elementInstanceKey: key, ...one } of await all('elementInstances', { state: 'ACTIVE' })) {
    const common = [
      key,
      one.processDefinitionKey,
      one.rootProcessInstanceKey,
      ...(await below(one.hasIncident, { ancestorElementInstanceKey: key })),
    ];
    facts.push(fact('element', ...common, one.elementId, one.elementInstanceScopeKey));
    scopes.push(key);
  }
  for (const { processDefinitionKey } of await all('processDefinitions', {}))
    for (const { elementId, active } of answered(await readModel.statistics('elements', { processDefinitionKey })).items)
      if (active !== 0) facts.push(fact('count', `${processDefinitionKey} ${elementId}`, active));
  for (const v of await all('variables', { scopeKey: { $in: scopes } }))
    facts.push(fact('variable', v.variableKey, v.scopeKey, v.name, v.value));
  for (const v of await all('incidents', { state: 'ACTIVE' }))
    facts.push(fact('incident', v.incidentKey, v.processDefinitionKey, v.elementInstanceKey, v.errorMessage));
  for (const v of await all('jobs', { endTime: { $exists: false } }))
    facts.push(fact('job', v.jobKey, v.processDefinitionKey, v.elementId, v.type, v.retries));
  for (const v of await all('userTasks', { completionDate: { $exists: false } })) {
    const attributes = [v.assignee ?? '', v.candidateGroups, v.priority, v.dueDate, v.followUpDate];
    facts.push(fact('task', v.userTaskKey, v.processDefinitionKey, v.elementId, v.state, ...attributes));
  }
  for (const v of await all('timers', {}))
    facts.push(fact('timer', v.timerKey, v.processDefinitionKey, v.elementId, Date.parse(v.dueDate)));
  const waiting = answered(await readModel.statistics('messageSubscriptions', {})).items;
  return [
    ...facts,
    fact(
      'subscriptions',
      waiting.reduce((sum, one) => sum + one.activeSubscriptions, 0),
    ),
  ].sort();
}
