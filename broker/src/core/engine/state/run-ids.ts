/** The ids and sequences that runs hold. Until a hold is migrated, it is a message with the same key, and is found there. */
import { holdOfMessage, isHold, messageNamed } from '../../protocol/legacy-holds.ts';
import type { TenantUse } from '../../protocol/shared-limit.ts';
import { type Hold, type HoldName } from '../../protocol/values/run-id.ts';
import { groupName } from './group-index.ts';
import { DueIndex } from './heap.ts';
import type { Messages } from './messages.ts';
import { PagedIndex, PagedRows } from './paged-rows.ts';
import { RankedKeys } from './ranked-keys.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

export interface HoldRow {
  readonly value: Hold;
}

export class RunIds {
  readonly table: Table<number, HoldRow>;
  readonly paged: PagedRows<number, HoldRow>;
  readonly deadlines: DueIndex<HoldRow>;
  /** With the holds that are messages. */
  readonly use: TenantUse;
  /** Due at once while messages are left to migrate. So the migration keeps no place, and goes on under any leader. */
  readonly migration: { next(): number | undefined };
  readonly #byName: PagedIndex<string, HoldRow>;
  readonly #messages: Messages;
  /** Of the messages that are holds, in memory or not. */
  readonly #legacyKeys = new RankedKeys<number>(Uint8Array);

  constructor(undoLog: UndoLog, residency: Residency, messages: Messages) {
    const deadlineOf = ({ value }: HoldRow): number => value.deadline;
    this.table = new Table('run-ids', undoLog);
    this.use = messages.heldIds;
    this.paged = new PagedRows(this.table, residency, {
      dateOf: deadlineOf,
      tenants: { use: this.use, of: ({ value }) => value.tenantId },
    });
    this.deadlines = new DueIndex(this.table, deadlineOf, this.paged.dates);
    this.migration = { next: () => (this.#legacyKeys.size > 0 ? 0 : undefined) };
    this.#byName = new PagedIndex(this.paged, ({ value }) => [nameOf(value)]);
    this.#messages = messages;
    messages.table.watch((key, before, after) => {
      const value = (after ?? before)?.value;
      if (value === undefined || (before && after) || messages.paged.isMoving || !isHold(value)) return;
      this.use.add(value.tenantId, after ? 1 : -1);
      this.#legacyKeys[after ? 'add' : 'delete'](0, key);
    });
  }

  get(key: number): Hold | undefined {
    const hold = this.table.get(key)?.value;
    const legacy = hold === undefined && this.#legacyKeys.size > 0 ? this.#messages.get(key) : undefined;
    return legacy === undefined ? hold : holdOfMessage(legacy.value);
  }

  /** -1 without a hold. One that is leaving may have a newer one beside it, and then that counts. */
  keyOf(name: HoldName): number {
    const key = this.table.size === 0 ? -1 : (this.#byName.keys(nameOf(name)).at(-1) ?? -1);
    if (this.#legacyKeys.size === 0) return key;
    const legacyKey = this.#messages.keyOfId(messageNamed(name)) ?? -1;
    return legacyKey > key && this.#legacyKeys.has(0, legacyKey) ? legacyKey : key;
  }

  /** The keys of the paged-out rows that {@link keyOf} needs, messages included. */
  pagedWith(name: HoldName): readonly number[] {
    const keys = this.paged.size === 0 ? [] : this.#byName.paged.of(nameOf(name));
    return this.#legacyKeys.size === 0 ? keys : [...keys, ...this.#messages.pagedWithId(messageNamed(name))];
  }

  /** A message with the key is migrated by this. */
  put(key: number, value: Hold): void {
    if (this.#legacyKeys.size > 0) this.#messages.table.delete(key);
    this.table.put(key, { value });
  }

  delete(key: number): void {
    if (this.#legacyKeys.size > 0) this.#messages.table.delete(key);
    this.table.delete(key);
  }

  markLeaving(key: number): void {
    const row = this.table.get(key);
    if (row !== undefined) this.table.put(key, { value: { ...row.value, isLeaving: true } });
  }

  /** The lowest `max` keys of the holds that are messages. */
  legacyKeys(max: number): readonly number[] {
    return this.#legacyKeys.range(0, 0, max);
  }

  migrate(keys: readonly number[]): void {
    const { paged } = this.#messages;
    paged.require(keys.filter((key) => paged.has(key)));
    for (const key of keys) {
      const hold = this.get(key);
      if (hold !== undefined) this.put(key, hold);
    }
  }
}

function nameOf({ tenantId, idScope, businessId }: HoldName): string {
  return groupName(tenantId, idScope, businessId);
}
