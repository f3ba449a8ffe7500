/**
 * Prefetching: predicts which paged-out rows, those that are only in the store on disk, the next records will need, so that few reads load
 * them. No result depends on this. A step that needs an unforeseen row is undone, and repeated once the row is loaded.
 *
 * The core rows of a process instance are loaded together, as a page; others, such as timers and messages, one by one.
 */

import { NO_KEY } from '../../protocol/key.ts';
import type { AnyRecord } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { isInSequence } from './creations.ts';
import type { MissingRows, TableKeys } from './residency.ts';
import type { State } from './state.ts';

/** Returns what these records name and is not in memory; undefined without any. Once it is loaded, it may lead to further rows. */
export function missingRowsOf(state: State, records: readonly AnyRecord[]): MissingRows | undefined {
  const hasRows = state.hasPagedRows;
  if (!state.residency.isUsed && !hasRows) return undefined;
  const needs = new Needs(state, hasRows);
  for (const record of records) needs.add(record);
  return needs.missing();
}

/** Returns the first `max` paged-out rows of each table that are due. They become commands only when they are in memory. */
export function missingDueRows(
  { timers, jobs, messages, runIds, lastingRequests }: State,
  nowMs: number,
  max: number,
): MissingRows | undefined {
  const rows = [timers.paged, jobs.pagedDelays, messages.paged, runIds.paged, lastingRequests.paged]
    .filter(({ dates }) => dates.firstRank <= nowMs)
    .map(({ table, dates }) => ({ table: table.id, keys: dates.range(Number.NEGATIVE_INFINITY, nowMs, max) }));
  return rows.length === 0 ? undefined : { keys: [], queues: [], rows };
}

interface PagedTable {
  readonly table: { readonly id: number };
  has(key: number): boolean;
}

class Needs {
  readonly #state: State;
  /** Whether anything but pages is paged out. */
  readonly #hasRows: boolean;
  readonly #keys = new Set<number>();
  readonly #rows = new Map<number, Set<number>>();
  #lastInstance = -1;

  constructor(state: State, hasRows: boolean) {
    this.#state = state;
    this.#hasRows = hasRows;
  }

  add(record: AnyRecord): void {
    if (record.valueType === 'JOB' || record.valueType === 'JOURNAL' || record.valueType === 'USER_TASK') this.#instance(record.key);
    else if (record.valueType === 'PLAIN_RUN') this.#instance(record.key);
    else if (record.valueType === 'JOB_BATCH') for (const key of record.value.jobKeys) this.#page(key);
    else if (record.valueType === 'PROCESS_INSTANCE' && record.intent === 'CANCEL') this.#instance(record.key);
    else if (record.valueType === 'INCIDENT' && record.intent === 'RESOLVE') this.#incident(record.key);
    else if ('processInstanceKey' in record.value && typeof record.value.processInstanceKey === 'number')
      this.#instance(record.value.processInstanceKey);
    if (this.#hasRows) this.#named(record);
  }

  missing(): MissingRows | undefined {
    const rows = Array.from(this.#rows, ([table, keys]): TableKeys => ({ table, keys: [...keys] }));
    return this.#keys.size + rows.length === 0 ? undefined : { keys: [...this.#keys], queues: [], rows };
  }

  #named(record: AnyRecord): void {
    const { messages, creations, messageSubscriptions: subscriptions } = this.#state;
    if (record.valueType === 'MESSAGE' && record.intent === 'PUBLISH') this.#all(subscriptions.paged, subscriptions.pagedFor(record.value));
    else if (record.valueType === 'MESSAGE' || record.valueType === 'RUN_ID') this.#buffered(record.key);
    else if (record.valueType === 'MESSAGE_BATCH') for (const key of record.value.messageKeys) this.#buffered(key);
    else if (record.valueType === 'MESSAGE_SUBSCRIPTION') {
      this.#row(messages.paged, record.value.messageKey);
      this.#row(subscriptions.paged, record.key);
    } else if (record.valueType === 'PROCESS_INSTANCE_CREATION' && record.intent === 'ENQUEUE' && record.value.businessId !== '') {
      if (!isInSequence(record.value)) this.#all(creations.paged, creations.pagedWith(record.value));
      this.#reservedId(record.value);
    }
  }

  /** Returns the process instance of a job, an element instance or a user task, if it is in memory. */
  #page(key: number): number | undefined {
    const { residency, elements, jobs, plainRuns, userTasks } = this.#state;
    if (!this.#hasRows && !residency.isUnknown(key)) return undefined;
    const job = jobs.table.get(key) ?? plainRuns.get(key);
    const instance = (job?.value ?? elements.table.get(key) ?? userTasks.table.get(key)?.value)?.processInstanceKey;
    if (instance === undefined && residency.isUnknown(key)) this.#keys.add(key);
    return instance;
  }

  /** The page with this key, and then the other rows of its instance. */
  #instance(named: number): void {
    const instance = this.#page(named);
    if (!this.#hasRows || instance === undefined || instance === this.#lastInstance) return;
    this.#lastInstance = instance;
    const { pages, creations, timers, incidents, jobs, processMessageSubscriptions } = this.#state;
    const creation = this.#row(creations.paged, instance) ? undefined : creations.get(instance)?.value;
    if (creation !== undefined && creation.enqueued.runKey >= 0n) this.#reservedId(creation);
    for (const key of [instance, jobs.table.get(named)?.value.elementInstanceKey ?? named, ...pages.keysOf(instance)]) {
      this.#row(jobs.pagedDelays, key);
      for (const { paged, byElement } of [timers, incidents, processMessageSubscriptions]) this.#all(paged, byElement.paged.of(key));
    }
  }

  #incident(key: number): void {
    const { incidents } = this.#state;
    if (!this.#row(incidents.paged, key)) this.#instance(incidents.get(key)?.value.processInstanceKey ?? NO_KEY);
  }

  #buffered(key: number): void {
    if (!this.#row(this.#state.messages.paged, key)) this.#row(this.#state.runIds.paged, key);
  }

  #reservedId({ tenantId, businessId, enqueued: { idScope } }: Value<'PROCESS_INSTANCE_CREATION'>): void {
    for (const key of this.#state.runIds.pagedWith({ tenantId, idScope, businessId })) this.#buffered(key);
  }

  /** Returns whether the row is paged out. */
  #row(paged: PagedTable, key: number): boolean {
    const isMissing = paged.has(key);
    if (isMissing) this.#all(paged, [key]);
    return isMissing;
  }

  #all({ table: { id } }: PagedTable, keys: readonly number[]): void {
    for (const key of keys) this.#rows.set(id, (this.#rows.get(id) ?? new Set<number>()).add(key));
  }
}
