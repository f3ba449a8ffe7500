/** Searches the history for the items (instances or incidents) that a new batch operation is to act on. */
import { RankedKeys } from '../../../../core/engine/state/ranked-keys.ts';
import { counterOfKey, partitionOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type BatchOperationType } from '../../../../core/protocol/values/batch-operation.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, QueryOptions, QueryProblem, ReadModel } from '../../../downstream/read-model/queries.ts';
import { both, visitAll } from '../../../downstream/read-model/whole-searches.ts';
import type { BatchItem, ChosenItems } from '../context/batch-types.ts';
import { ItemList, piecesOf } from './item-list.ts';

/** Items are looked up by so many keys with one query. */
export const KEYS_PER_QUERY = 5_000;

/** Which items somebody has chosen. The two filters apply to open incidents and running instances; for a deletion, to finished ones. */
export interface Choice {
  readonly instances?: Filter<'processInstances'> | undefined;
  /** Only for RESOLVE_INCIDENT, in place of instances. */
  readonly incidents?: Filter<'incidents'> | undefined;
  /** Only for RESOLVE_INCIDENT: exactly these incidents. */
  readonly incidentKeys?: readonly string[] | undefined;
  /** Only so many items are wanted, so it does not matter if too many match. */
  readonly limit?: number | undefined;
}

type Items = ChosenItems | QueryProblem;

const RUNNING: Filter<'processInstances'> = { state: { $in: ['ACTIVE', 'SUSPENDED'] } };

/** The instances that a type can act on, where these are not all that run. */
const ELIGIBLE: { readonly [T in BatchOperationType]?: Filter<'processInstances'> } = {
  DELETE_PROCESS_INSTANCE: { state: { $notIn: ['ACTIVE', 'SUSPENDED'] } },
  RESOLVE_INCIDENT: { ...RUNNING, hasIncident: true },
  SUSPEND_PROCESS_INSTANCE: { state: 'ACTIVE' },
  MOVE_PROCESS_INSTANCE: { ...RUNNING, parentProcessInstanceKey: { $exists: false } },
  RESUME_PROCESS_INSTANCE: { isSuspendedItself: true },
};

/** Returns the items, the oldest first, or refuses more than `itemsMax`. `options` say what the caller may change. */
export async function chosenItems(
  readModel: ReadModel,
  type: BatchOperationType,
  choice: Choice,
  itemsMax: number,
  options: QueryOptions,
): Promise<Items> {
  const { instances = {}, incidents, incidentKeys, limit = Number.POSITIVE_INFINITY } = choice;
  const wanted = Math.min(limit, itemsMax + 1);
  const bounded = (items: Items): Items => (!isProblem<QueryProblem>(items) && items.length > itemsMax ? tooMany(itemsMax) : items);
  const incidentsOf = async (filters: Iterable<Filter<'incidents'>>): Promise<Items> =>
    bounded(await openIncidents(readModel, filters, wanted, options));
  const isRetry = type === 'RESOLVE_INCIDENT';
  if (isRetry && incidents !== undefined) return await incidentsOf([incidents]);
  if (isRetry && incidentKeys !== undefined)
    return await incidentsOf(inPieces(incidentKeys).map((some) => ({ incidentKey: { $in: some } })));
  // In the order of keys, a move with a limit would take all its instances from one partition.
  const sort = type === 'MOVE_PROCESS_INSTANCE' ? ([{ field: 'startDate' }] as const) : [];
  const listed = new ItemList();
  const visit = (instance: Item<'processInstances'>): void => listed.push(instanceItem(instance));
  const search = { filter: both(instances, ELIGIBLE[type] ?? RUNNING), sort, visit };
  const found = bounded((await visitAll(readModel, 'processInstances', search, isRetry ? itemsMax + 1 : wanted, options)) ?? listed);
  return isProblem<QueryProblem>(found) || !isRetry ? found : await incidentsOf(filtersWithin(found));
}

function* filtersWithin(instances: ChosenItems): Iterable<Filter<'incidents'>> {
  for (const some of piecesOf(instances, KEYS_PER_QUERY)) yield { ancestorProcessInstanceKey: { $in: some.map(({ itemKey }) => itemKey) } };
}

/** Cuts keys into those of one query. */
export function inPieces(keys: readonly string[]): readonly (readonly string[])[] {
  return [...piecesOf(keys, KEYS_PER_QUERY)];
}

async function openIncidents(
  readModel: ReadModel,
  filters: Iterable<Filter<'incidents'>>,
  wanted: number,
  options: QueryOptions,
): Promise<Items> {
  // Two filters can find the same incident: one through a parent instance, and one through the instance that it called.
  const seen = new RankedKeys<number>(Uint16Array);
  const items = new ItemList();
  const visit = (incident: Item<'incidents'>): void => {
    const key = BigInt(incident.incidentKey);
    seen.add(partitionOfKey(key), counterOfKey(key));
    if (items.length < Math.min(seen.size, wanted)) items.push(incidentItem(incident));
  };
  for (const filter of filters) {
    const problem = await visitAll(readModel, 'incidents', { filter: both(filter, { state: 'ACTIVE' }), visit }, wanted, options);
    if (problem !== undefined) return problem;
    if (items.length >= wanted) break;
  }
  return items;
}

function instanceItem({ processInstanceKey, processDefinitionId, tenantId }: Item<'processInstances'>): BatchItem {
  return { itemKey: processInstanceKey, processInstanceKey, processDefinitionId, tenantId };
}

function incidentItem({ incidentKey, processInstanceKey, processDefinitionId, tenantId, errorType, jobKey }: Item<'incidents'>): BatchItem {
  const exhausted = errorType.endsWith('NO_RETRIES') ? (jobKey ?? undefined) : undefined;
  return { itemKey: incidentKey, processInstanceKey, processDefinitionId, tenantId, jobKey: exhausted };
}

function tooMany(itemsMax: number): QueryProblem {
  return { kind: 'invalid', problem: `the filter matches more than ${itemsMax} items: choose fewer, and the others later` };
}
