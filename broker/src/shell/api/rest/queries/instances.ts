/** Queries about process instances, and about their elements, variables, incidents, jobs and subscriptions. */
import type { Filter } from '../../../downstream/read-model/queries.ts';
import { type Operation, writeJson } from '../operation.ts';
import { integer, key, list, object, text } from '../shape.ts';
import { type Asker, ask, search } from './ask.ts';
import { get } from './get.ts';

/** Fields that only Millrace has. */
const OURS = {
  processInstances: ['isEndUnknown'],
  elementInstances: ['elementInstanceScopeKey'],
  incidents: ['resolutionTime'],
  jobs: ['tags', 'failureCount', 'failedWorkers', 'timeoutCount', 'attempt', 'isParked', 'phase', 'phaseStartTime'],
} as const;

/** Selects the incidents of an instance and of all instances that it called. */
async function incidentsBelow(processInstanceKey: string, ask: Asker): Promise<Filter<'incidents'>> {
  await ask.get('processInstances', processInstanceKey);
  return { ancestorProcessInstanceKey: processInstanceKey };
}

const sequenceFlow = object({
  sequenceFlowId: text,
  processInstanceKey: key,
  rootProcessInstanceKey: key,
  processDefinitionKey: key,
  processDefinitionId: text,
  elementId: text,
  tenantId: text,
});
/** Most sequence flows of one answer: a model has fewer. */
const FLOWS_MAX = 10_000;

export const elementCounts = object({ elementId: text, active: integer, canceled: integer, incidents: integer, completed: integer });

const treeQueries: readonly Operation[] = [
  {
    id: 'getProcessInstanceCallHierarchy',
    method: 'GET',
    path: '/process-instances/{processInstanceKey}/call-hierarchy',
    summary: 'Returns the instances from the one that nobody called down to this one.',
    answer: list(object({ processInstanceKey: key, processDefinitionKey: key, processDefinitionName: text })).schema,
    run: async (request, _body, context) => {
      const { processInstanceKey = '' } = request.path;
      const found = await ask(request, context, (readModel, options) =>
        readModel.statistics('callHierarchy', { processInstanceKey }, options),
      );
      const entries = found.items.map((item) => ({
        processInstanceKey: item.processInstanceKey,
        processDefinitionKey: item.processDefinitionKey,
        processDefinitionName: item.processDefinitionName ?? item.processDefinitionId,
      }));
      return { body: writeJson(entries) };
    },
  },
  {
    id: 'getProcessInstanceSequenceFlows',
    method: 'GET',
    path: '/process-instances/{processInstanceKey}/sequence-flows',
    summary: 'Returns the sequence flows that an instance has taken.',
    answer: object({ items: list(sequenceFlow) }).schema,
    run: async (request, _body, context) => {
      const filter = { processInstanceKey: request.path['processInstanceKey'] };
      const found = await ask(request, context, (readModel, options) =>
        readModel.search('sequenceFlows', { filter, page: { limit: FLOWS_MAX } }, options),
      );
      return { body: writeJson({ items: found.items }) };
    },
  },
  {
    id: 'getProcessInstanceStatistics',
    method: 'GET',
    path: '/process-instances/{processInstanceKey}/statistics/element-instances',
    summary: 'Counts the element instances of an instance, for each element.',
    answer: object({ items: list(elementCounts) }).schema,
    run: async (request, _body, context) => {
      const { processInstanceKey = '' } = request.path;
      const found = await ask(request, context, (readModel, options) => readModel.statistics('elements', { processInstanceKey }, options));
      return { body: writeJson({ items: found.items.map(countsOf) }) };
    },
  },
];

/** The counts of an element as the API has them. */
export function countsOf({
  elementId,
  active,
  canceled,
  incidents,
  completed,
}: Readonly<{ elementId: string; active: number; canceled: number; incidents: number; completed: number }>): object {
  return { elementId, active, canceled, incidents, completed };
}

export const instanceQueries: readonly Operation[] = [
  search({
    id: 'searchProcessInstances',
    path: '/process-instances/search',
    summary: 'Searches process instances, also by variables.',
    collection: 'processInstances',
    without: OURS.processInstances,
  }),
  get({
    id: 'getProcessInstance',
    path: '/process-instances/{processInstanceKey}',
    summary: 'Returns a process instance. After a move, it has another key than the one that was asked for.',
    collection: 'processInstances',
    without: OURS.processInstances,
  }),
  ...treeQueries,
  search({
    id: 'searchProcessInstanceIncidents',
    path: '/process-instances/{processInstanceKey}/incidents/search',
    summary: 'Searches the incidents of an instance and of all instances that it called.',
    collection: 'incidents',
    without: OURS.incidents,
    condition: ({ processInstanceKey = '' }, ask) => incidentsBelow(processInstanceKey, ask),
  }),
  search({
    id: 'searchElementInstances',
    path: '/element-instances/search',
    summary: 'Searches element instances: every run of an element.',
    collection: 'elementInstances',
    without: OURS.elementInstances,
  }),
  get({
    id: 'getElementInstance',
    path: '/element-instances/{elementInstanceKey}',
    summary: 'Returns an element instance.',
    collection: 'elementInstances',
    without: OURS.elementInstances,
  }),
  search({
    id: 'searchElementInstanceIncidents',
    path: '/element-instances/{elementInstanceKey}/incidents/search',
    summary: 'Searches the incidents of an element instance, of the elements inside it and of the instances that they called.',
    collection: 'incidents',
    without: OURS.incidents,
    condition: ({ elementInstanceKey }) => ({ ancestorElementInstanceKey: elementInstanceKey }),
  }),
  search({ id: 'searchVariables', path: '/variables/search', summary: 'Searches variables.', collection: 'variables' }),
  get({
    id: 'getVariable',
    path: '/variables/{variableKey}',
    summary: 'Returns a variable with its full value.',
    collection: 'variables',
    without: ['isTruncated'],
  }),
  search({
    id: 'searchIncidents',
    path: '/incidents/search',
    summary: 'Searches incidents.',
    collection: 'incidents',
    without: OURS.incidents,
  }),
  get({
    id: 'getIncident',
    path: '/incidents/{incidentKey}',
    summary: 'Returns an incident.',
    collection: 'incidents',
    without: OURS.incidents,
  }),
  search({ id: 'searchJobs', path: '/jobs/search', summary: 'Searches jobs.', collection: 'jobs', without: OURS.jobs }),
  search({
    id: 'searchMessageSubscriptions',
    path: '/message-subscriptions/search',
    summary: 'Searches the elements that wait for a message.',
    collection: 'messageSubscriptions',
  }),
  search({
    id: 'searchCorrelatedMessageSubscriptions',
    path: '/correlated-message-subscriptions/search',
    summary: 'Searches the messages that reached an element.',
    collection: 'correlatedMessageSubscriptions',
  }),
];
