/** Camunda's statistics of running instances: by process, by version, by error, and by the messages that they wait for. */

import { invalidRequest } from '../../http/problem-document.ts';
import type { Operation } from '../operation.ts';
import { flag, integer, key, nullable, object, text } from '../shape.ts';
import { grouped, statistic, sumOf } from './statistic-page.ts';

const counts = { activeInstancesWithIncidentCount: integer, activeInstancesWithoutIncidentCount: integer };
const definition = { processDefinitionId: text, processDefinitionKey: key, tenantId: text };

function hasInstances(group: Readonly<Record<keyof typeof counts, number>>): boolean {
  return group.activeInstancesWithIncidentCount + group.activeInstancesWithoutIncidentCount > 0;
}

export const instanceStatistics: readonly Operation[] = [
  statistic({
    id: 'getProcessDefinitionInstanceStatistics',
    path: '/process-definitions/statistics/process-instances',
    summary: 'Counts the running instances of each process that has some.',
    item: object({
      processDefinitionId: text,
      tenantId: text,
      latestProcessDefinitionName: nullable(text),
      hasMultipleVersions: flag,
      ...counts,
    }),
    filter: {},
    async groups(_filter, count) {
      const all = (await count('processInstances', {})).toSorted(
        (one, other) => other.processDefinitionVersion - one.processDefinitionVersion,
      );
      return grouped(all, (one) => [one.processDefinitionId, one.tenantId])
        .map((versions) => ({
          processDefinitionId: versions[0].processDefinitionId,
          tenantId: versions[0].tenantId,
          latestProcessDefinitionName: versions[0].processDefinitionName,
          hasMultipleVersions: versions.length > 1,
          activeInstancesWithIncidentCount: sumOf(versions, 'activeInstancesWithIncidentCount'),
          activeInstancesWithoutIncidentCount: sumOf(versions, 'activeInstancesWithoutIncidentCount'),
        }))
        .filter(hasInstances);
    },
    order: [
      ['processDefinitionId', 'ASC'],
      ['tenantId', 'ASC'],
    ],
  }),
  statistic({
    id: 'getProcessDefinitionInstanceVersionStatistics',
    path: '/process-definitions/statistics/process-instances-by-version',
    summary: 'Counts the running instances of each version of a process that has some.',
    item: object({ ...definition, processDefinitionName: nullable(text), processDefinitionVersion: integer, ...counts }),
    filter: { processDefinitionId: true, tenantId: false },
    async groups({ processDefinitionId, tenantId }, count) {
      if (typeof processDefinitionId !== 'string' || typeof (tenantId ?? '') !== 'string')
        throw invalidRequest("'filter.processDefinitionId' or 'filter.tenantId' is not a string: use an id");
      const versions = await count('processInstances', { processDefinitionId });
      return versions.filter((one) => hasInstances(one) && one.tenantId === (tenantId ?? one.tenantId));
    },
    order: [
      ['processDefinitionVersion', 'ASC'],
      ['tenantId', 'ASC'],
    ],
  }),
  statistic({
    id: 'getProcessDefinitionMessageSubscriptionStatistics',
    path: '/process-definitions/statistics/message-subscriptions',
    summary: 'Counts the open message subscriptions of the instances of each process definition.',
    item: object({ ...definition, processInstancesWithActiveSubscriptions: integer, activeSubscriptions: integer }),
    groups: (filter, count) => count('messageSubscriptions', { filter }),
    order: [['processDefinitionKey', 'ASC']],
  }),
  statistic({
    id: 'getProcessInstanceStatisticsByError',
    path: '/incidents/statistics/process-instances-by-error',
    summary: 'Counts the instances with an open incident, for each error. Messages that differ only in numbers are one error.',
    item: object({ errorHashCode: integer, errorMessage: text, activeInstancesWithErrorCount: integer }),
    filter: {},
    groups: async (_filter, count) =>
      grouped(await count('instancesByError', {}), ({ errorHashCode }) => [errorHashCode]).map((definitions) => ({
        errorHashCode: definitions[0].errorHashCode,
        errorMessage: definitions.map(({ errorMessage }) => errorMessage).reduce((first, one) => (one < first ? one : first)),
        activeInstancesWithErrorCount: sumOf(definitions, 'activeInstancesWithErrorCount'),
      })),
    order: [
      ['activeInstancesWithErrorCount', 'DESC'],
      ['errorHashCode', 'ASC'],
    ],
  }),
  statistic({
    id: 'getProcessInstanceStatisticsByDefinition',
    path: '/incidents/statistics/process-instances-by-definition',
    summary: 'Counts the instances with an open incident of one error, for each process definition.',
    item: object({ ...definition, processDefinitionName: text, processDefinitionVersion: integer, activeInstancesWithErrorCount: integer }),
    filter: { errorHashCode: true },
    async groups({ errorHashCode }, count) {
      if (typeof errorHashCode !== 'number')
        throw invalidRequest("'filter.errorHashCode' is not a number: use one of the statistic by error");
      const definitions = await count('instancesByError', { errorHashCode });
      return definitions.map(({ errorHashCode: _hash, errorMessage: _message, ...group }) => group);
    },
    order: [
      ['activeInstancesWithErrorCount', 'DESC'],
      ['processDefinitionKey', 'ASC'],
    ],
  }),
];
