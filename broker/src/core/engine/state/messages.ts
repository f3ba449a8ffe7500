/** Published messages while they are buffered: by name and correlation key, by id, by deadline. */

import { hasReservationName } from '../../protocol/legacy-reservations.ts';
import { TenantUse } from '../../protocol/shared-limit.ts';
import type { Value } from '../../protocol/value-types.ts';
import { LEAVING } from '../../protocol/values/message.ts';
import { GroupIndex, groupName, OrderedGroups } from './group-index.ts';
import { DueIndex } from './heap.ts';
import { type PagedGroups, PagedRows, ROWS_AHEAD } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** One buffered message. */
export interface MessageRow {
  readonly value: Value<'MESSAGE'>;
  /** Processes it was given to: a message goes once to each process id. */
  readonly processIds: readonly string[];
}

/** Whether a process has had a message, or another cluster has it for that process. */
export function isSpentFor({ value, processIds }: MessageRow, bpmnProcessId: string): boolean {
  return processIds.includes(bpmnProcessId) || (value.onlyProcessId !== '' && value.onlyProcessId !== bpmnProcessId);
}

/**
 * Milliseconds for which a message is there for new subscriptions. One without a time to live can have a later deadline: it waits
 * for subscriptions that were busy with an earlier message.
 */
export function timeLeft(message: Value<'MESSAGE'> | undefined, nowMs: number): number {
  return message === undefined || message.timeToLive <= 0 ? 0 : Math.max(0, message.deadline - nowMs);
}

/** If a search skips more messages that a process has had, it remembers where to begin next time. Few groups are longer. */
const SCANNED_MAX = 16;

/**
 * Published messages until their time to live ends. A message is correlated once to each process
 * id.
 */
export class Messages {
  /** The number of reserved job ids. `run-ids.ts` counts them; the member is here because released programs read it here. */
  readonly reservedIds = new TenantUse();
  readonly table: Table<number, MessageRow>;
  readonly paged: PagedRows<number, MessageRow>;
  readonly deadlines: DueIndex<MessageRow>;
  readonly #byName = new OrderedGroups<number>((a, b) => a - b);
  readonly #byId = new GroupIndex<string, number>();
  readonly #pagedByName: PagedGroups<number>;
  /** Without the id reservations that old releases stored as messages. Each of those is alone in its group, and is found by that. */
  readonly #pagedById: PagedGroups<number>;
  /**
   * By group and process id: every message with a lower key was given to the process. Only of
   * groups in which many were.
   */
  readonly #correlatedBelow = new Map<string, Map<string, number>>();

  constructor(undoLog: UndoLog, residency: Residency) {
    this.table = new Table('messages', undoLog);
    this.paged = new PagedRows(this.table, residency, { dateOf: ({ value }) => value.deadline });
    this.#pagedByName = this.paged.groupedBy(({ value }) => [groupOf(value)]);
    this.#pagedById = this.paged.groupedBy(({ value }) => (value.messageId === '' || hasReservationName(value) ? [] : [idName(value)]));
    this.deadlines = new DueIndex(this.table, (row) => row.value.deadline, this.paged.dates);
    this.table.watch((key, before, after) => {
      const value = (after ?? before)?.value;
      if (value === undefined) return;
      if (after !== undefined && this.#correlatedBelow.size > 0) this.#uncorrelated(key, after);
      if (before !== undefined && after !== undefined) return;
      const group = groupOf(value);
      if (after === undefined) this.#leave(group, key);
      else this.#byName.add(group, key);
      if (value.messageId === '' || (value.timeToLive <= 0 && value.openAt < 0)) return;
      const id = idName(value);
      if (after !== undefined) this.#byId.add(id, key);
      else this.#byId.remove(id, key);
    });
  }

  get(key: number): MessageRow | undefined {
    return this.table.get(key);
  }

  /**
   * The oldest message of a name and correlation key that a process has not had, and that is not
   * past its deadline. `isWanted` decides about those without a time to live.
   */
  oldestFor(
    bpmnProcessId: string,
    of: Pick<Value<'MESSAGE'>, 'tenantId' | 'name' | 'correlationKey'>,
    nowMs: number,
    isWanted?: (key: number, row: MessageRow) => boolean,
  ): number | undefined {
    const group = groupOf(of);
    const keys = this.#byName.of(group);
    const fromKey = this.#correlatedBelow.get(group)?.get(bpmnProcessId) ?? 0;
    const from = this.#byName.placeOf(group, fromKey);
    const [firstPaged] = this.#pagedByName.of(group, 1, fromKey);
    const end = firstPaged === undefined ? keys.length : this.#byName.placeOf(group, firstPaged);
    let at = from;
    while (at < end && this.table.get(keys[at])?.processIds.includes(bpmnProcessId) === true) at++;
    const passed = at - from > SCANNED_MAX ? at : from;
    if (passed > from) this.#remember(group, bpmnProcessId, (keys[passed - 1] as number) + 1);
    for (; at < end; at++) {
      const key = keys[at] as number;
      const row = this.table.get(key);
      if (row === undefined || row.value.deadline <= nowMs || isSpentFor(row, bpmnProcessId)) continue;
      if (row.value.timeToLive > 0 || isWanted?.(key, row) === true) return key;
    }
    if (firstPaged === undefined) return undefined;
    // The skipped messages leave the memory again. Otherwise the first search after a restart would load all that the process has had.
    for (const key of keys.slice(from, passed)) this.paged.pageOut(key);
    this.paged.require(this.#pagedByName.of(group, ROWS_AHEAD, firstPaged));
    return undefined;
  }

  /** Whether a message with the same id, name and correlation key is buffered. */
  hasId(value: Value<'MESSAGE'>): boolean {
    return this.keyOfId(value) !== undefined;
  }

  /** The key of the message that {@link hasId} finds. */
  keyOfId(value: Value<'MESSAGE'>): number | undefined {
    if (value.messageId === '') return undefined;
    if (this.paged.size > 0) this.paged.require(this.pagedWithId(value));
    return this.#byId.keys(idName(value)).at(-1);
  }

  /** The paged-out rows that {@link keyOfId} needs. */
  pagedWithId(value: Value<'MESSAGE'>): readonly number[] {
    return hasReservationName(value) ? this.#pagedByName.of(groupOf(value)) : this.#pagedById.of(idName(value));
  }

  /** The keys of the messages with the same name and correlation key, the oldest first. Each is loaded when its turn comes. */
  *alike(value: Value<'MESSAGE'>): Iterable<number> {
    const group = groupOf(value);
    const keys = [...this.#pagedByName.of(group), ...this.#byName.of(group)].sort((one, other) => one - other);
    for (const [index, key] of keys.entries()) {
      this.paged.requireFrom(keys, index);
      const row = this.get(key);
      if (row !== undefined && groupOf(row.value) === group) yield key;
    }
  }

  /** Marks a message that is on its way to another cluster. No process gets it here any more, but its id stays taken. */
  markLeaving(key: number): void {
    const row = this.table.get(key);
    if (row !== undefined) this.table.put(key, { ...row, value: { ...row.value, onlyProcessId: LEAVING } });
  }

  /** The message was given to a process. */
  correlate(key: number, bpmnProcessId: string): void {
    const row = this.table.get(key);
    if (row === undefined || row.processIds.includes(bpmnProcessId)) return;
    this.table.put(key, { ...row, processIds: [...row.processIds, bpmnProcessId] });
  }

  /** The process could not take it: another of its instances may. */
  uncorrelate(key: number, bpmnProcessId: string): void {
    const row = this.table.get(key);
    if (row !== undefined) this.table.put(key, { ...row, processIds: row.processIds.filter((id) => id !== bpmnProcessId) });
  }

  #remember(group: string, bpmnProcessId: string, below: number): void {
    const known = this.#correlatedBelow.get(group);
    if (known === undefined) this.#correlatedBelow.set(group, new Map([[bpmnProcessId, below]]));
    else known.set(bpmnProcessId, below);
  }

  /** Lowers the remembered search start when a process can get a message again: it has rejected it, or the step was undone. */
  #uncorrelated(key: number, { value, processIds }: MessageRow): void {
    const remembered = this.#correlatedBelow.get(groupOf(value));
    for (const [id, below] of remembered ?? []) if (key < below && !processIds.includes(id)) remembered?.set(id, key);
  }

  #leave(group: string, key: number): void {
    this.#byName.remove(group, key);
    if (this.#correlatedBelow.size > 0 && this.#byName.of(group).length + this.#pagedByName.of(group, 1).length === 0)
      this.#correlatedBelow.delete(group);
  }
}

/** Names the messages that are alike. */
export function groupOf({ tenantId, name, correlationKey }: Pick<Value<'MESSAGE'>, 'tenantId' | 'name' | 'correlationKey'>): string {
  return groupName(tenantId, name, correlationKey);
}

function idName(value: Value<'MESSAGE'>): string {
  return groupName(value.tenantId, value.name, value.correlationKey, value.messageId);
}
