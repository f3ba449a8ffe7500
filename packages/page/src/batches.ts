/**
 * Actions with many instances or incidents. The broker works on them, also when this page is closed. What
 * they act on is fixed when they begin.
 */
import { signal } from '@preact/signals';
import { type Filter, type Item, ownCommand, search } from './api.ts';

/** Items that the broker works on each second. */
export const ITEMS_PER_S = 50;

export type Batch = Item<'batchOperations'>;

/** What to do, and with what. Either instances or incidents. */
export interface Wanted {
  readonly type: Batch['batchOperationType'];
  readonly instances?: Filter<'processInstances'>;
  readonly incidents?: Filter<'incidents'>;
  /** Only the first ones. */
  readonly limit?: number;
  /** What belongs to the type. `label`: what people call the items. */
  readonly plan?: object;
}

/** Returns how many items there are at present. */
export async function countOf(wanted: Wanted): Promise<number> {
  return Number((await ownCommand('/batch-operations', { ...wanted, isPreview: true }))['total']);
}

/** Operations that this page has begun: they are shown until the reader closes them. */
const begun = signal<ReadonlySet<string>>(new Set());

/** Sets one variable. `json` stays as it is written, so that long numbers keep all digits. */
export async function beginToSet(instances: Filter<'processInstances'>, name: string, json: string): Promise<void> {
  JSON.parse(json);
  const plan = `{"variables":{${JSON.stringify(name)}:${json}}}`;
  await begin(`{"type":"ADD_VARIABLE","instances":${JSON.stringify(instances)},"plan":${plan}}`);
}

/** Lets the broker begin. A text is a request that is already JSON. */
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

/** What changes when another operation is to be shown. */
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

/** Refused instances of a move that are named. They have different reasons, which those of other operations seldom have. */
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
