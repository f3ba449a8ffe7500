/** The journals of jobs. Each entry is a row of its own, so a step costs the same at any length of its journal. */
import { utf8Length } from '../../protocol/text-encoding.ts';
import type { Value } from '../../protocol/value-types.ts';
import { PagedMap } from './paged-map.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

export type Entry = Value<'JOURNAL_ENTRY'>;

export interface EntryRow {
  readonly value: Entry;
}

/** What an entry needs in a message besides its texts, at most. */
const ENTRY_OVERHEAD_BYTES = 32;

/** What an entry counts towards the limits of its journal and its instance. */
export function entryBytes({ name, value, failureType, failureMessage, failureCode, target, correlationKey }: Entry): number {
  const others = failureType + failureMessage + failureCode + target + correlationKey;
  return ENTRY_OVERHEAD_BYTES + utf8Length(name) + utf8Length(value) + utf8Length(others);
}

type Identity = Pick<Entry, 'kind' | 'name' | 'occurrence'>;

function idOf({ kind, name, occurrence }: Identity): string {
  return `${kind} ${occurrence} ${name}`;
}

/** The entries of one job. It is derived from their rows, in whatever order they come and go. */
export class Journal {
  readonly #keys = new Map<string, number>();
  readonly #open = new Map<number, Entry>();
  readonly #settled = new Map<number, Entry>();
  #bytes = 0;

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

  /** When the next sleep or wait is over; Infinity if none will be. */
  get nextDueDate(): number {
    let next = Number.POSITIVE_INFINITY;
    for (const { dueDate } of this.#open.values()) if (dueDate >= 0 && dueDate < next) next = dueDate;
    return next;
  }

  has(entry: Identity): boolean {
    return this.#keys.has(idOf(entry));
  }

  /** The keys of all entries, the oldest first. */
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

  add(key: number, entry: Entry): void {
    this.#keys.set(idOf(entry), key);
    if (entry.order === 0) this.#open.set(key, entry);
    else this.#settled.set(entry.order, entry);
    this.#bytes += entryBytes(entry);
  }

  remove(key: number, entry: Entry): void {
    this.#keys.delete(idOf(entry));
    if (entry.order === 0) this.#open.delete(key);
    else this.#settled.delete(entry.order);
    this.#bytes -= entryBytes(entry);
  }
}

const EMPTY = new Journal();

/** Entries are paged out with their instance. So read the job or its element first, which loads them. */
export class Journals {
  readonly entries: Table<number, EntryRow>;
  /** The instances that entries have called, until they end. One that is being canceled may outlive its entry. */
  readonly calls: Table<number, { readonly entryKey: number }>;
  readonly #byJob = new PagedMap<number, Journal>();

  constructor(undoLog: UndoLog) {
    this.entries = new Table('journal-entries', undoLog);
    this.calls = new Table('journal-calls', undoLog);
    this.entries.watch((key, before, after) => {
      const { jobKey } = ((after ?? before) as EntryRow).value;
      let journal = this.#byJob.get(jobKey);
      if (journal === undefined && after === undefined) return;
      if (journal === undefined) this.#byJob.set(jobKey, (journal = new Journal()));
      if (before !== undefined) journal.remove(key, before.value);
      if (after !== undefined) journal.add(key, after.value);
      else if (journal.size === 0) this.#byJob.delete(jobKey);
    });
  }

  /** Ask again after a change: an empty journal is not the one that gets the first entry. */
  of(jobKey: number): Omit<Journal, 'add' | 'remove'> {
    return this.entries.size === 0 ? EMPTY : (this.#byJob.get(jobKey) ?? EMPTY);
  }

  /** The entry with this key, if it is open. */
  openEntry(key: number): Entry | undefined {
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
    // Taking it apart entry by entry would cost as much as building it. An undo builds it anew.
    this.#byJob.delete(jobKey);
    for (const key of journal.keys()) this.entries.delete(key);
  }
}
