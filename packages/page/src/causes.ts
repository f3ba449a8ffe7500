/** Why instances stand still: incidents, grouped by their error, or by element when one outage has several texts. */
import { acrossVersions, messageOf, together } from '../../../broker/src/summaries/error-groups.ts';
import { link, type Query } from './address.ts';
import type { Filter, Statistics } from './api.ts';
import { timeCondition } from './time-window.ts';
import { headOf } from './trace-in-message.ts';

/** Incidents with the same error at the same element. */
export type ErrorGroup = Statistics['errors']['item'];

/** What incidents are grouped by. */
export type Grouping = 'error' | 'element';

/** Incidents that are repaired together. */
export interface Cause
  extends Pick<
    ErrorGroup,
    | 'processDefinitionKey'
    | 'processDefinitionId'
    | 'elementId'
    | 'incidentCount'
    | 'processInstanceCount'
    | 'firstCreationTime'
    | 'lastCreationTime'
    | 'lastCompletionTime'
  > {
  /** The largest first. */
  readonly errors: readonly [ErrorGroup, ...ErrorGroup[]];
  /** The versions of the process that have these incidents. */
  readonly processDefinitionKeys: readonly string[];
  /** The address where it is chosen. */
  readonly address: string;
}

/** Returns the address of a cause. */
export function causeAddress({ processDefinitionId, elementId, errorHashCode, errorType }: ErrorGroup, by: Grouping = 'error'): string {
  const place = [processDefinitionId, elementId];
  return by === 'element'
    ? link('/incidents', { by, group: place.join(' ') })
    : link('/incidents', { group: [...place, errorType, errorHashCode].join(' ') });
}

/** Returns which cause an address chooses. It may name a version of the process by its key. */
export function wantedCause({ by, group }: Query, groups: readonly ErrorGroup[]): string | undefined {
  if (group === undefined) return undefined;
  const [process, ...rest] = group.split(' ');
  const id = groups.find(({ processDefinitionKey }) => processDefinitionKey === process)?.processDefinitionId ?? process;
  return link('/incidents', { by, group: [id, ...rest].join(' ') });
}

/** Groups the errors of all versions of a process. The largest cause comes first. */
export function causesOf(groups: readonly ErrorGroup[], by: Grouping): readonly Cause[] {
  return [...Map.groupBy(groups, (group) => causeAddress(group, by))]
    .map(([address, found]) => ({
      ...found.reduce(together),
      errors: acrossVersions(found) as Cause['errors'],
      processDefinitionKeys: [...new Set(found.map(({ processDefinitionKey }) => processDefinitionKey))],
      address,
    }))
    .sort((left, right) => right.incidentCount - left.incidentCount);
}

/** Selects the incidents of the process and the time that an address has. */
export function incidentFilter(query: Query): Filter<'incidents'> {
  return { processDefinitionId: query['process'], tenantId: query['tenant'], creationTime: timeCondition(query) };
}

/** Selects the open incidents of a cause, within the filters of an address. */
export function incidentsOf({ processDefinitionKeys, elementId, errors }: Cause, query: Query): Filter<'incidents'> {
  return {
    ...incidentFilter(query),
    processDefinitionKey: { $in: processDefinitionKeys },
    elementId,
    errorHashCode: { $in: errors.map(({ errorHashCode }) => errorHashCode) },
    errorType: { $in: errors.map(({ errorType }) => errorType) },
    state: 'ACTIVE',
  } as Filter<'incidents'>;
}

/** Returns the message of a group without its stack trace. */
export function errorText(group: ErrorGroup): string {
  return headOf(messageOf(group)) || group.errorType;
}
