/** Finds what an action with many items is done with. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { BATCH_ITEMS_MAX, type BatchOperationType, LARGE_BATCH_LEVEL } from '../../../../core/protocol/values/batch-operation.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, QuestionOptions, QuestionProblem, ReadModel } from '../../../downstream/read-model/questions.ts';
import { both, pickFromAll } from '../../../downstream/read-model/whole-searches.ts';

/** Items are looked up by so many keys with one question. */
const KEYS_PER_QUESTION = 5_000;

/** An item takes about a third of this while it is listed and in the state. The rest of the heap is for other work. */
const HEAP_BYTES_PER_ITEM = 1_024;

/** Returns the most items of one operation. `level`: that of the cluster; undefined at a proxy. */
export function itemsMaxOf(level: number | undefined, heapBytes: number): number {
  return Math.max(BATCH_ITEMS_MAX, (level ?? 0) >= LARGE_BATCH_LEVEL ? Math.floor(heapBytes / HEAP_BYTES_PER_ITEM) : 0);
}

/** One thing to act on. */
export interface BatchItem {
  /** Key of an incident or a process instance. */
  readonly itemKey: string;
  readonly processInstanceKey: string;
  readonly processDefinitionId: string;
  readonly tenantId: string;
  /** The job of an incident that cannot be resolved before the job has new tries. */
  readonly jobKey?: string | undefined;
}

/** Which items somebody has chosen. The two filters apply to open incidents and running instances; for a deletion, to finished ones. */
export interface Choice {
  readonly instances?: Filter<'processInstances'> | undefined;
  /** Only for RESOLVE_INCIDENT, in place of instances. */
  readonly incidents?: Filter<'incidents'> | undefined;
  /** The same: exactly these. */
  readonly incidentKeys?: readonly string[] | undefined;
  /** Only so many items are wanted, so it does not matter if too many match. */
  readonly limit?: number | undefined;
}

type Items = readonly BatchItem[] | QuestionProblem;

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
  options: QuestionOptions,
): Promise<Items> {
  const { instances = {}, incidents, incidentKeys, limit = Number.POSITIVE_INFINITY } = choice;
  const wanted = Math.min(limit, itemsMax + 1);
  const bounded = (items: Items): Items => (!isProblem<QuestionProblem>(items) && items.length > itemsMax ? tooMany(itemsMax) : items);
  const incidentsOf = async (filters: readonly Filter<'incidents'>[]): Promise<Items> =>
    bounded(await openIncidents(readModel, filters, wanted, options));
  const isRetry = type === 'RESOLVE_INCIDENT';
  if (isRetry && incidents !== undefined) return await incidentsOf([incidents]);
  if (isRetry && incidentKeys !== undefined)
    return await incidentsOf(inPieces(incidentKeys).map((some) => ({ incidentKey: { $in: some } })));
  // In the order of keys, a move with a limit would take all its instances from one partition.
  const sort = type === 'MOVE_PROCESS_INSTANCE' ? ([{ field: 'startDate' }] as const) : [];
  const search = { filter: both(instances, ELIGIBLE[type] ?? RUNNING), sort, pick: instanceItem };
  const found = bounded(await pickFromAll(readModel, 'processInstances', search, isRetry ? itemsMax + 1 : wanted, options));
  if (isProblem<QuestionProblem>(found) || !isRetry) return found;
  const keys = found.map(({ processInstanceKey }) => processInstanceKey);
  return await incidentsOf(inPieces(keys).map((some) => ({ ancestorProcessInstanceKey: { $in: some } })));
}

/** Cuts keys into those of one question. */
export function inPieces(keys: readonly string[]): readonly (readonly string[])[] {
  return Array.from({ length: Math.ceil(keys.length / KEYS_PER_QUESTION) }, (_, index) =>
    keys.slice(index * KEYS_PER_QUESTION, (index + 1) * KEYS_PER_QUESTION),
  );
}

async function openIncidents(
  readModel: ReadModel,
  filters: readonly Filter<'incidents'>[],
  wanted: number,
  options: QuestionOptions,
): Promise<Items> {
  // Two filters can find the same incident: one by a caller, and one by the instance that it called.
  const items = new Map<string, BatchItem>();
  for (const filter of filters) {
    const search = { filter: both(filter, { state: 'ACTIVE' }), pick: incidentItem };
    const found = await pickFromAll(readModel, 'incidents', search, wanted, options);
    if (isProblem<QuestionProblem>(found)) return found;
    for (const item of found) items.set(item.itemKey, item);
    if (items.size >= wanted) break;
  }
  return [...items.values()].slice(0, wanted);
}

function instanceItem({ processInstanceKey, processDefinitionId, tenantId }: Item<'processInstances'>): BatchItem {
  return { itemKey: processInstanceKey, processInstanceKey, processDefinitionId, tenantId };
}

function incidentItem({ incidentKey, processInstanceKey, processDefinitionId, tenantId, errorType, jobKey }: Item<'incidents'>): BatchItem {
  const exhausted = errorType.endsWith('NO_RETRIES') ? (jobKey ?? undefined) : undefined;
  return { itemKey: incidentKey, processInstanceKey, processDefinitionId, tenantId, jobKey: exhausted };
}

function tooMany(itemsMax: number): QuestionProblem {
  const cause = itemsMax > BATCH_ITEMS_MAX ? ', for which the broker has no memory' : '';
  return { kind: 'invalid', problem: `the filter matches more than ${itemsMax} items${cause}: choose fewer, and the others later` };
}
