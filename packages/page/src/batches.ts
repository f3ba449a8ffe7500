/**
 * Actions with many instances or incidents. The broker works on them, also when this page is closed. What
 * they act on is fixed when they begin.
 */
import { signal } from '@preact/signals';
import { type Filter, type Item, ownCommand, search } from './api.ts';
import { brokerNowMs } from './broker-clock.ts';

/** Items that the broker works on each second. */
export const ITEMS_PER_S = 50;

export type Batch = Item<'batchOperations'>;

/** What to do, and with what. Either instances or incidents. */
export interface Wanted {
  readonly type: Batch['batchOperationType'];
  readonly instances?: Filter<'processInstances'>;
  readonly incidents?: Filter<'incidents'>;
  readonly incidentKeys?: readonly string[];
  /** Only the first ones. */
  readonly limit?: number;
  /** What belongs to the type. `label`: what people call the items. */
  readonly plan?: object;
}

/** What a dialog shows, and what its button then acts on. */
export interface Counted {
  readonly n: number;
  /** It leaves out what matches only later. */
  readonly wanted: Wanted;
}

/** Counts the instances that match, or their incidents. */
export async function counted({ instances, ...action }: Wanted): Promise<Counted> {
  const { total, itemKeys } = await ownCommand('/batch-operations', { ...action, instances, isPreview: true, withKeys: true });
  const [n, keys] = [Number(total), itemKeys as readonly string[] | undefined];
  if (keys === undefined) {
    // The broker lists no keys for so many.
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
