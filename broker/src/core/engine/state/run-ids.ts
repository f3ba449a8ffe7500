/**
 * The id reservations: rows that keep a second enqueued job from taking an id or a sequence name. Old releases stored a reservation as a
 * buffered message. Until it is migrated to this table, under the same key, it is found among the messages.
 */

import { NO_KEY } from '../../protocol/key.ts';
import { isReservation, messageNamed, reservationOfMessage } from '../../protocol/legacy-reservations.ts';
import type { TenantUse } from '../../protocol/shared-limit.ts';
import type { IdReservation, ReservationName } from '../../protocol/values/run-id.ts';
import { groupName } from './group-index.ts';
import { DueIndex } from './heap.ts';
import type { Messages } from './messages.ts';
import { PagedIndex, PagedRows } from './paged-rows.ts';
import { RankedKeys } from './ranked-keys.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

export interface ReservationRow {
  readonly value: IdReservation;
}

export class RunIds {
  readonly table: Table<number, ReservationRow>;
  readonly paged: PagedRows<number, ReservationRow>;
  readonly deadlines: DueIndex<ReservationRow>;
  /** The number of reservations of each tenant, including those that are still messages. */
  readonly use: TenantUse;
  /** Due at once while messages are left to migrate. So the migration needs no cursor, and goes on under any leader. */
  readonly migration: { next(): number | undefined };
  readonly #byName: PagedIndex<string, ReservationRow>;
  readonly #messages: Messages;
  /** Of the messages that are reservations, in memory or not. */
  readonly #legacyKeys = new RankedKeys<number>(Uint8Array);

  constructor(undoLog: UndoLog, residency: Residency, messages: Messages) {
    const deadlineOf = ({ value }: ReservationRow): number => value.deadline;
    this.table = new Table('run-ids', undoLog);
    this.use = messages.reservedIds;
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
      if (value === undefined || (before && after) || messages.paged.isMoving || !isReservation(value)) return;
      this.use.add(value.tenantId, after ? 1 : -1);
      this.#legacyKeys[after ? 'add' : 'delete'](0, key);
    });
  }

  get(key: number): IdReservation | undefined {
    const reservation = this.table.get(key)?.value;
    const legacy = reservation === undefined && this.#legacyKeys.size > 0 ? this.#messages.get(key) : undefined;
    return legacy === undefined ? reservation : reservationOfMessage(legacy.value);
  }

  /**
   * The key of a reservation; -1 without one. If one that is leaving for another cluster has a newer one beside it, the newer one counts.
   */
  keyOf(name: ReservationName): number {
    const key = this.table.size === 0 ? -1 : (this.#byName.keys(nameOf(name)).at(-1) ?? NO_KEY);
    if (this.#legacyKeys.size === 0) return key;
    const legacyKey = this.#messages.keyOfId(messageNamed(name)) ?? NO_KEY;
    return legacyKey > key && this.#legacyKeys.has(0, legacyKey) ? legacyKey : key;
  }

  /** The keys of the paged-out rows that {@link keyOf} needs, messages included. */
  pagedWith(name: ReservationName): readonly number[] {
    const keys = this.paged.size === 0 ? [] : this.#byName.paged.of(nameOf(name));
    return this.#legacyKeys.size === 0 ? keys : [...keys, ...this.#messages.pagedWithId(messageNamed(name))];
  }

  /** Stores a reservation. It replaces a message with the same key, which migrates it. */
  put(key: number, value: IdReservation): void {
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

  /** The lowest `max` keys of the reservations that are messages. */
  legacyKeys(max: number): readonly number[] {
    return this.#legacyKeys.range(0, 0, max);
  }

  migrate(keys: readonly number[]): void {
    const { paged } = this.#messages;
    paged.require(keys.filter((key) => paged.has(key)));
    for (const key of keys) {
      const reservation = this.get(key);
      if (reservation !== undefined) this.put(key, reservation);
    }
  }
}

function nameOf({ tenantId, idScope, businessId }: ReservationName): string {
  return groupName(tenantId, idScope, businessId);
}
