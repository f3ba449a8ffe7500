/** Finds what an action with many items is done with. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { BATCH_ITEMS_MAX, type BatchOperationType } from '../../../../core/protocol/values/batch-operation.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, QuestionOptions, QuestionProblem, ReadModel, Search } from '../../../downstream/read-model/questions.ts';
import { allItems, both } from '../../../downstream/read-model/whole-searches.ts';

/** Items are looked up by so many keys with one question. */
const KEYS_PER_QUESTION = 5_000;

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
  /** Only so many items are wanted, so it does not matter if too many instances match. */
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

/** Returns the items, the oldest first. `options` say what the caller may change. */
export async function chosenItems(
  readModel: ReadModel,
  type: BatchOperationType,
  { instances = {}, incidents, incidentKeys, limit }: Choice,
  options: QuestionOptions,
): Promise<Items> {
  if (type === 'RESOLVE_INCIDENT' && incidents !== undefined) return await openIncidents(readModel, [incidents], options);
  if (type === 'RESOLVE_INCIDENT' && incidentKeys !== undefined) {
    const filters = inPieces(incidentKeys).map((some) => ({ incidentKey: { $in: some } }));
    return await openIncidents(readModel, filters, options);
  }
  const fixed = ELIGIBLE[type] ?? RUNNING;
  // In the order of keys, a move with a limit would take all its instances from one partition.
  const sort = type === 'MOVE_PROCESS_INSTANCE' ? ([{ field: 'startDate' }] as const) : [];
  const search = { filter: both(instances, fixed), sort };
  const found = await all(readModel, 'processInstances', search, options, type === 'RESOLVE_INCIDENT' ? undefined : limit);
  if (isProblem<QuestionProblem>(found)) return found;
  if (type !== 'RESOLVE_INCIDENT')
    return found.map(({ processInstanceKey, processDefinitionId, tenantId }) => ({
      itemKey: processInstanceKey,
      processInstanceKey,
      processDefinitionId,
      tenantId,
    }));
  const keys = found.map(({ processInstanceKey }) => processInstanceKey);
  const filters = inPieces(keys).map((some) => ({ ancestorProcessInstanceKey: { $in: some } }));
  return await openIncidents(readModel, filters, options);
}

/** Cuts keys into those of one question. */
export function inPieces(keys: readonly string[]): readonly (readonly string[])[] {
  return Array.from({ length: Math.ceil(keys.length / KEYS_PER_QUESTION) }, (_, index) =>
    keys.slice(index * KEYS_PER_QUESTION, (index + 1) * KEYS_PER_QUESTION),
  );
}

async function openIncidents(readModel: ReadModel, filters: readonly Filter<'incidents'>[], options: QuestionOptions): Promise<Items> {
  // Two filters can find the same incident: one by a caller, and one by the instance that it called.
  const items = new Map<string, BatchItem>();
  for (const filter of filters) {
    const found = await all(readModel, 'incidents', { filter: both(filter, { state: 'ACTIVE' }) }, options);
    if (isProblem<QuestionProblem>(found)) return found;
    for (const { incidentKey, processInstanceKey, processDefinitionId, tenantId, errorType, jobKey } of found)
      items.set(incidentKey, {
        itemKey: incidentKey,
        processInstanceKey,
        processDefinitionId,
        tenantId,
        jobKey: errorType.endsWith('NO_RETRIES') ? (jobKey ?? undefined) : undefined,
      });
    if (items.size > BATCH_ITEMS_MAX) return tooMany;
  }
  return [...items.values()];
}

const tooMany: QuestionProblem = {
  kind: 'invalid',
  problem: `the filter matches more than ${BATCH_ITEMS_MAX} items: choose fewer, and the others later`,
};

async function all<C extends 'processInstances' | 'incidents'>(
  readModel: ReadModel,
  collection: C,
  search: Pick<Search<C>, 'filter' | 'sort'>,
  options: QuestionOptions,
  limit = Number.POSITIVE_INFINITY,
): Promise<readonly Item<C>[] | QuestionProblem> {
  const found = await allItems(readModel, collection, search, Math.min(limit, BATCH_ITEMS_MAX + 1), options);
  return !isProblem<QuestionProblem>(found) && found.length > BATCH_ITEMS_MAX ? tooMany : found;
}
