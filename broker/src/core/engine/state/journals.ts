/**
 * The journals of jobs, as rows and as in-memory indexes. A journal records the steps, sleeps, waits and calls of a job's handler as
 * entries, so that a replay gets their results again. Each entry is a row of its own, so a step costs the same at any length of its
 * journal.
 *
 * An entry is open (`order` 0) until it has its result, and then settled (`order` from 1). Rows with a negative `order` are no entries:
 * they are bookkeeping rows (marks), unread messages, or the inputs and outcomes of a fan-out, an entry that calls many child jobs. In an
 * undo, the handler compensates the finished steps of a failed or canceled job.
 */

import { utf8Length } from '../../protocol/text-encoding.ts';
import type { Value } from '../../protocol/value-types.ts';
import { isUndoable } from '../../protocol/values/journal.ts';
import { FanOuts, isFanOutPayload } from './fan-outs.ts';
import { Mailbox } from './mailbox.ts';
import { PagedMap } from './paged-map.ts';
import { PagedRows } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { rowBytes } from './row-bytes.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

export type Entry = Value<'JOURNAL_ENTRY'>;

export interface EntryRow {
  readonly value: Entry;
}

/** What an entry needs in a message besides its texts, at most. */
const ENTRY_OVERHEAD_BYTES = 32;

/** What an entry counts towards the limits of its journal and its instance. */
export function entryBytes(entry: Entry): number {
  const { name, value, failureType, failureMessage, failureCode, target, correlationKey, keptValue, races } = entry;
  const others = failureType + failureMessage + failureCode + target + correlationKey + keptValue + (races.length > 0 ? races.join() : '');
  return ENTRY_OVERHEAD_BYTES + utf8Length(name) + utf8Length(value) + utf8Length(others);
}

type Identity = Pick<Entry, 'kind' | 'name' | 'occurrence'>;

function idOf({ kind, name, occurrence }: Identity): string {
  return `${kind} ${occurrence} ${name}`;
}

/** A mark can name the same step as an entry, so its id includes its form. */
function rowIdOf(row: Entry): string {
  return row.order < 0 ? `${row.form} ${idOf(row)}` : idOf(row);
}

const NO_FAN_OUTS = new FanOuts();
const NO_MESSAGES = new Mailbox();

/** The entries of one job. It is derived from their rows, in whatever order they come and go. */
export class Journal {
  readonly #keys = new Map<string, number>();
  readonly #open = new Map<number, Entry>();
  readonly #settled = new Map<number, Entry>();
  #bytes = 0;
  #fanOuts: FanOuts | undefined;
  #undoing: Entry | undefined;
  #undoMarks = 0;
  #undoableCount = 0;
  #receiveCount = 0;
  #edition = 0;
  #keptChildBytes = 0;
  #marks: Map<number, Entry> | undefined;
  /** For each race between entries, by name: the number of settled entries that decide it. */
  #decided: Map<string, number> | undefined;

  /** Its format: 2027 for all new journals, and 0 for old or empty ones. */
  get edition(): number {
    return this.#edition;
  }

  /** Whether its format is fixed, which it is from the first entry on. The marks of started or failed steps do not count. */
  get hasBegun(): boolean {
    return this.#edition + this.#open.size + this.#settled.size > 0;
  }

  get fanOuts(): Omit<FanOuts, 'count' | 'weigh'> {
    return this.#fanOuts ?? NO_FAN_OUTS;
  }

  /** The entry that says why the run ends when its steps are undone. */
  get undoing(): Entry | undefined {
    return this.#undoing;
  }

  /** Whether a step with an undo has ended, or may be running. */
  get mayUndo(): boolean {
    return this.#undoMarks + this.#undoableCount > 0;
  }

  get undoableCount(): number {
    return this.#undoableCount;
  }

  /** Its entries and marks. */
  get size(): number {
    return this.#keys.size;
  }

  get openCount(): number {
    return this.#open.size;
  }

  get settledCount(): number {
    return this.#settled.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The part of {@link bytes} that holds the saved progress of child jobs, for a retry. It has a limit of its own. */
  get keptChildBytes(): number {
    return this.#keptChildBytes;
  }

  /** When the next sleep or wait is over; Infinity if none will be. */
  get nextDueDate(): number {
    let next = Number.POSITIVE_INFINITY;
    for (const { dueDate } of this.#open.values()) if (dueDate >= 0 && dueDate < next) next = dueDate;
    return next;
  }

  has(entry: Identity): boolean {
    return this.#keys.has(idOf(entry));
  }

  keyOf(entry: Identity): number | undefined {
    return this.#keys.get(idOf(entry));
  }

  /** The key of the mark that names an entry. */
  markKeyOf(form: Entry['form'], named: Identity): number | undefined {
    return this.#marks && this.#keys.get(`${form} ${idOf(named)}`);
  }

  /** The oldest first. */
  marks(form: Entry['form']): (readonly [number, Entry])[] {
    return this.#marks === undefined ? [] : [...this.#marks].filter(([, mark]) => mark.form === form).sort(([one], [other]) => one - other);
  }

  /** Whether an open entry is a fan-out that may have completed children to undo, perhaps from before a manual retry. */
  hasChildrenToUndo({ hasUndo, form, fanOutNumber }: Entry): boolean {
    return hasUndo && form === 'FAN_OUT' && (this.#keptChildBytes > 0 || (this.fanOuts.get(fanOutNumber)?.completed ?? 0) > 0);
  }

  isDecided(race: string): boolean {
    return (this.#decided?.get(race) ?? 0) > 0;
  }

  /** The keys of its entries, and of the inputs and children of its fan-outs. */
  rowKeys(): number[] {
    return this.#fanOuts === undefined ? this.keys() : this.keys().concat(this.#fanOuts.keys());
  }

  /** The instances that its open entries wait for. */
  calledKeys(): number[] {
    return this.open()
      .flatMap(([, { calledInstanceKey, fanOutNumber }]) => [calledInstanceKey, ...(this.fanOuts.get(fanOutNumber)?.running ?? [])])
      .filter((key) => key >= 0)
      .sort((one, other) => one - other);
  }

  /** The instances that it has canceled, and that its undo waits for. */
  endingKeys(): number[] {
    return this.marks('ENDING_CHILD').map(([, { calledInstanceKey }]) => calledInstanceKey);
  }

  /** Those of {@link open} that are receives. */
  receives(): (readonly [number, Entry])[] {
    return this.#receiveCount === 0 ? [] : this.open().filter(([, { form }]) => form === 'RECEIVE');
  }

  settledAt(order: number): Entry | undefined {
    return this.#settled.get(order);
  }

  /** The keys of all entries and marks, the oldest first. */
  keys(): number[] {
    return [...this.#keys.values()].sort((one, other) => one - other);
  }

  /** The open entries with their keys, the oldest first. */
  open(): (readonly [number, Entry])[] {
    return [...this.#open].sort(([one], [other]) => one - other);
  }

  /** The settled entries after the first `known`, in their order. */
  settledAfter(known: number): Entry[] {
    const entries: Entry[] = [];
    for (let order = known + 1; order <= this.#settled.size; order++) entries.push(this.#settled.get(order) as Entry);
    return entries;
  }

  /** See {@link FanOuts.weigh}. */
  weigh(bytes: number, isMoving: boolean): void {
    this.#fanOuts?.weigh(bytes, isMoving);
  }

  add(key: number, entry: Entry): void {
    if (entry.form !== 'PLAIN' && !this.#countForm(key, entry, 1)) return;
    this.#keys.set(rowIdOf(entry), key);
    if (entry.order < 0) (this.#marks ??= new Map()).set(key, entry);
    else if (entry.order === 0) this.#open.set(key, entry);
    else this.#settled.set(entry.order, entry);
    this.#count(entry, 1);
  }

  remove(key: number, entry: Entry): void {
    if (entry.form !== 'PLAIN' && !this.#countForm(key, entry, -1)) return;
    this.#keys.delete(rowIdOf(entry));
    if (entry.order < 0) this.#marks?.delete(key);
    else if (entry.order === 0) this.#open.delete(key);
    else this.#settled.delete(entry.order);
    this.#count(entry, -1);
  }

  #count(entry: Entry, sign: 1 | -1): void {
    this.#bytes += sign * entryBytes(entry);
    if (!entry.decidesRace || entry.order === 0) return;
    const race = entry.races.at(-1) ?? '';
    (this.#decided ??= new Map()).set(race, (this.#decided.get(race) ?? 0) + sign);
  }

  /** Returns whether the row is a part of the journal. */
  #countForm(key: number, entry: Entry, sign: 1 | -1): boolean {
    const { form } = entry;
    if (isUndoable(entry)) this.#undoableCount += sign;
    if (entry.fanOutNumber > 0) (this.#fanOuts ??= new FanOuts()).count(key, entry, entryBytes(entry), sign);
    else if (form === 'UNDOING') this.#undoing = sign > 0 ? entry : undefined;
    else if (form === 'EDITION') this.#edition = sign > 0 ? Number(entry.value) : 0;
    else if (form === 'KEPT_CHILD') this.#keptChildBytes += sign * entryBytes(entry);
    else if (form === 'UNDO') this.#undoMarks += sign;
    else if (form === 'RECEIVE' && entry.order === 0) this.#receiveCount += sign;
    return form !== 'INPUTS' && form !== 'CHILD';
  }
}

const EMPTY = new Journal();

/**
 * Entries leave the memory (are paged out) with their instance. So read the job or its element first, which loads them. The inputs and
 * outcomes of large fan-outs are paged out one by one instead, and their journal goes on counting them.
 */
export class Journals {
  readonly entries: Table<number, EntryRow>;
  readonly paged: PagedRows<number, EntryRow>;
  /** The instances that entries have called, until they end. One that is being canceled may outlive its entry. */
  readonly calls: Table<number, { readonly entryKey: number }>;
  readonly #byJob = new PagedMap<number, Journal>();
  readonly #mailboxes = new PagedMap<number, Mailbox>();
  #pageableBytes = 0;

  /** `hasPage`: whether the store keeps the rows of an instance in a page, and so not in their table. */
  constructor(undoLog: UndoLog, residency: Residency, hasPage: (instanceKey: number) => boolean) {
    this.entries = new Table('journal-entries', undoLog);
    this.paged = new PagedRows(this.entries, residency, {
      // This looks at all fan-outs, not at the size of the row's own. While a broker loads its rows, that would keep the first MiB of each.
      stays: ({ value }) => this.#pageableBytes === 0 || !isFanOutPayload(value) || hasPage(value.processInstanceKey),
      pageableBytes: () => this.#pageableBytes,
    });
    this.calls = new Table('journal-calls', undoLog);
    this.entries.watch((key, before, after) => {
      const { jobKey, form, processInstanceKey, fanOutNumber } = ((after ?? before) as EntryRow).value;
      if (form === 'MESSAGE') return this.#messageChanged(processInstanceKey, key, before?.value, after?.value);
      let journal = this.#byJob.get(jobKey);
      if (journal === undefined && after === undefined) return;
      if (journal === undefined) this.#byJob.set(jobKey, (journal = new Journal()));
      if (fanOutNumber > 0) this.#fanOutChanged(journal, key, before, after);
      else replace(journal, key, before, after);
      if (after === undefined && journal.size + journal.fanOuts.sums.rows === 0) this.#byJob.delete(jobKey);
    });
  }

  /** Ask again after a change: an empty journal is not the one that gets the first entry. */
  of(jobKey: number): Omit<Journal, 'add' | 'remove' | 'weigh'> {
    return this.entries.size === 0 ? EMPTY : (this.#byJob.get(jobKey) ?? EMPTY);
  }

  /** The entry with this key, if it is open. */
  openEntry(key: number | undefined): Entry | undefined {
    const entry = this.entries.get(key)?.value;
    return entry?.order === 0 ? entry : undefined;
  }

  /** Whether a job has called this instance. Then its parent element is that of the job, and no call activity. */
  isCalled(instanceKey: number): boolean {
    return this.calls.size > 0 && this.calls.has(instanceKey);
  }

  removeJob(jobKey: number): void {
    const journal = this.of(jobKey);
    if (journal.size === 0) return;
    const keys = this.loaded(journal.rowKeys());
    // The index is dropped as a whole, because removing each entry would cost as much as adding it. A rollback of the step rebuilds it.
    this.#byJob.delete(jobKey);
    this.#pageableBytes -= journal.fanOuts.pageableBytes;
    for (const key of keys) this.entries.delete(key);
  }

  /** Returns the keys if all their rows are in memory. Otherwise it stops the step, and they are read together. */
  loaded(keys: number[]): number[] {
    if (this.paged.size > 0) this.paged.require(keys.filter((key) => this.paged.has(key)));
    return keys;
  }

  /** The unread messages of an instance. They belong to the instance, so they outlast the job when its handler restarts the run. */
  mailboxOf(instanceKey: number): Omit<Mailbox, 'add' | 'remove'> {
    return this.#mailboxes.size === 0 ? NO_MESSAGES : (this.#mailboxes.get(instanceKey) ?? NO_MESSAGES);
  }

  removeMailbox(instanceKey: number): void {
    const mailbox = this.mailboxOf(instanceKey);
    if (mailbox.size > 0) for (const key of mailbox.keys().reverse()) this.entries.delete(key);
  }

  #fanOutChanged(journal: Journal, key: number, before: EntryRow | undefined, after: EntryRow | undefined): void {
    const { isMoving } = this.paged;
    const weightOf = (row: EntryRow | undefined): number => (row !== undefined && isFanOutPayload(row.value) ? rowBytes(key, row) : 0);
    this.#pageableBytes -= journal.fanOuts.pageableBytes;
    if (!isMoving) replace(journal, key, before, after);
    journal.weigh(weightOf(after) - weightOf(before), isMoving);
    this.#pageableBytes += journal.fanOuts.pageableBytes;
  }

  #messageChanged(instanceKey: number, key: number, before: Entry | undefined, after: Entry | undefined): void {
    const mailbox = this.#mailboxes.get(instanceKey) ?? new Mailbox();
    if (before !== undefined) mailbox.remove(key, before, entryBytes(before));
    if (after !== undefined) mailbox.add(key, after, entryBytes(after));
    if (mailbox.size === 0) this.#mailboxes.delete(instanceKey);
    else this.#mailboxes.set(instanceKey, mailbox);
  }
}

function replace(journal: Journal, key: number, before: EntryRow | undefined, after: EntryRow | undefined): void {
  if (before !== undefined) journal.remove(key, before.value);
  if (after !== undefined) journal.add(key, after.value);
}
