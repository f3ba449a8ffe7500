/**
 * Groups open incidents into *causes*, which can be repaired together: by element and error, or only by element, for an outage that gives
 * several error messages.
 */
import { acrossVersions, messageOf, together } from '../../../broker/src/summaries/error-groups.ts';
import { link, type Query } from './address.ts';
import { type Filter, type Statistics, search, statistics } from './api.ts';
import { DEFAULT_TENANT } from './person.ts';
import { timeCondition } from './time-window.ts';
import { headOf } from './trace-in-message.ts';

/** Incidents with the same error at the same element. */
export type ErrorGroup = Statistics['errors']['item'] & { readonly tenantId: string };

/** Returns the groups of open incidents. Two tenants may have a process with the same id. */
export async function errorGroups(filter?: Filter<'incidents'>): Promise<readonly ErrorGroup[]> {
  const groups = await statistics('errors', { filter });
  const $in = [...new Set(groups.map(({ processDefinitionKey }) => processDefinitionKey))];
  if ($in.length === 0) return [];
  const { items } = await search('processDefinitions', { filter: { processDefinitionKey: { $in } }, page: { limit: $in.length } });
  const tenants = new Map(items.map(({ processDefinitionKey, tenantId }) => [processDefinitionKey, tenantId]));
  return groups.map((group) => ({ ...group, tenantId: tenants.get(group.processDefinitionKey) ?? DEFAULT_TENANT }));
}

/** What incidents are grouped by. */
export type Grouping = 'error' | 'element';

/** Incidents that are repaired together. */
export interface Cause
  extends Pick<
    ErrorGroup,
    | 'processDefinitionKey'
    | 'processDefinitionId'
    | 'tenantId'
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
  /** The URL of the incidents view with this cause selected. */
  readonly address: string;
}

/** Returns the URL of a cause. */
export function causeAddress(group: ErrorGroup, by: Grouping = 'error'): string {
  const { processDefinitionId, elementId, errorHashCode, errorType, tenantId } = group;
  const error = by === 'element' ? [] : [errorType, errorHashCode];
  const parts = [processDefinitionId, elementId, ...error, ...(tenantId === DEFAULT_TENANT ? [] : [tenantId])];
  return link('/incidents', { by: by === 'element' ? by : undefined, group: parts.join(' ') });
}

/** Returns which cause a URL chooses. It may name a version of the process by its key. */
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

/** Selects the incidents of the process, the tenant and the time window that the URL's query names. */
export function incidentFilter(query: Query): Filter<'incidents'> {
  return { processDefinitionId: query['process'], tenantId: query['tenant'], creationTime: timeCondition(query) };
}

/** Selects the open incidents that a cause has counted, within the filters of a URL. */
export function incidentsOf({ processDefinitionKeys, elementId, errors, lastCreationTime }: Cause, query: Query): Filter<'incidents'> {
  return {
    ...incidentFilter(query),
    creationTime: { ...timeCondition(query), $lte: lastCreationTime },
    processDefinitionKey: { $in: processDefinitionKeys },
    elementId,
    errorHashCode: { $in: errors.map(({ errorHashCode }) => errorHashCode) },
    errorType: { $in: errors.map(({ errorType }) => errorType) },
    state: 'ACTIVE',
  } as Filter<'incidents'>;
}

/** Returns the message of a group without its stack trace. */
export function errorText(group: Statistics['errors']['item']): string {
  return headOf(messageOf(group)) || group.errorType;
}
