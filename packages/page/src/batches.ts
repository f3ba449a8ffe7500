/**
 * Starts and lists batch operations: actions on many instances or incidents. The broker carries them out, even when this page is closed.
 * The items of an operation are fixed when it begins.
 */
import { signal } from '@preact/signals';
import { type Filter, type Item, ownCommand, search } from './api.ts';
import { brokerNowMs } from './broker-clock.ts';

/** Items that the broker works on each second. */
export const ITEMS_PER_S = 50;

export type Batch = Item<'batchOperations'>;

/** The request for a batch operation. It selects either instances or incidents. */
export interface Wanted {
  readonly type: Batch['batchOperationType'];
  readonly instances?: Filter<'processInstances'>;
  readonly incidents?: Filter<'incidents'>;
  readonly incidentKeys?: readonly string[];
  /** Act on at most so many of the matches. */
  readonly limit?: number;
  /** The parameters of the operation type. Its member `label` describes the items for people. */
  readonly plan?: object;
}

/** A count for a confirmation dialog, and the request that its button then sends. */
export interface Counted {
  readonly n: number;
  /** The request, narrowed to what was counted, so that it leaves out items that begin to match later. */
  readonly wanted: Wanted;
}

/** Counts the instances that match, or their incidents. */
export async function counted({ instances, ...action }: Wanted): Promise<Counted> {
  const { total, itemKeys } = await ownCommand('/batch-operations', { ...action, instances, isPreview: true, withKeys: true });
  const [n, keys] = [Number(total), itemKeys as readonly string[] | undefined];
  if (keys === undefined) {
    // There are too many for the broker to list their keys, so the request is limited by start date and count instead.
    const startDate = { ...(instances?.startDate as object | undefined), $lte: new Date(brokerNowMs()).toISOString() };
    return { n, wanted: { ...action, instances: { ...instances, startDate }, limit: n } };
  }
  if (action.type === 'RESOLVE_INCIDENT') return { n, wanted: { ...action, incidentKeys: keys } };
  return { n, wanted: { ...action, instances: { ...instances, processInstanceKey: { $in: keys } } } };
}

/** Operations that this page has begun: they are shown until the reader closes them. */
const begun = signal<ReadonlySet<string>>(new Set());

/** Sets one variable. `json` stays as it is written, so that long numbers keep all digits. */
export async function beginToSet(wanted: Wanted, name: string, json: string): Promise<void> {
  JSON.parse(json);
  const plan = `{"variables":{${JSON.stringify(name)}:${json}}}`;
  await begin(`${JSON.stringify(wanted).slice(0, -1)},"plan":${plan}}`);
}

/** Starts a batch operation. A string is a request that is already JSON. */
export async function begin(wanted: Wanted | string): Promise<void> {
  const { batchOperationKey } = await ownCommand('/batch-operations', wanted);
  begun.value = new Set([...begun.value, String(batchOperationKey)]);
}

/** Takes an operation from the list. */
export function forget({ batchOperationKey }: Batch): void {
  begun.value = new Set([...begun.value].filter((key) => key !== batchOperationKey));
}

/** Operations that are shown at the same time. */
const SHOWN_MAX = 10;

/** A string that changes with the set of operations that this page has begun, so that a view knows when to ask again. */
export function shownKey(): string {
  return [...begun.value].join();
}

/** Returns the operations that are not finished, also those of others, and those that this page has begun. */
export async function shownBatches(): Promise<readonly Batch[]> {
  const isOpen: Filter<'batchOperations'> = { endDate: { $exists: false } };
  const isBegun = [...begun.value].map((batchOperationKey) => ({ batchOperationKey }));
  const about = {
    filter: { $or: [isOpen, ...isBegun] },
    sort: [{ field: 'startDate', order: 'DESC' }],
    page: { limit: SHOWN_MAX },
  } as const;
  return (await search('batchOperations', about)).items;
}

/** How many refused instances are shown for a move between clusters. Their reasons often differ; for other operations one is enough. */
const REFUSED_MOVES_MAX = 5;

/** Returns the first items of an operation that the broker has refused. */
export async function refusalsIn({
  batchOperationKey,
  batchOperationType,
  operationsFailedCount,
}: Batch): Promise<readonly Item<'batchOperationItems'>[]> {
  if (operationsFailedCount === 0) return [];
  const limit = batchOperationType === 'MOVE_PROCESS_INSTANCE' ? REFUSED_MOVES_MAX : 1;
  return (await search('batchOperationItems', { filter: { batchOperationKey, state: 'FAILED' }, page: { limit } })).items;
}
