/** A priority queue of due dates by name, for things that have no numeric key. */
import { Heap } from './heap.ts';

interface Entry {
  readonly name: string;
  readonly atMs: number;
}

/** An in-memory index, the earliest date first. Its order depends only on names and dates, so it is the same on every replica. */
export class DueDates {
  readonly #entries = new Map<string, Entry>();
  readonly #isCurrent = (entry: Entry): boolean => this.#entries.get(entry.name) === entry;
  readonly #heap = new Heap<Entry>((a, b) => a.atMs < b.atMs || (a.atMs === b.atMs && a.name < b.name), this.#isCurrent);

  /** Sets the due date of a name; undefined removes it. */
  set(name: string, atMs: number | undefined): void {
    const before = this.#entries.get(name);
    if (before?.atMs === atMs) return;
    if (atMs === undefined) this.#entries.delete(name);
    else {
      const entry = { name, atMs };
      this.#entries.set(name, entry);
      this.#heap.push(entry);
    }
    if (before !== undefined) this.#heap.dropSomeOutdated();
  }

  next(): number | undefined {
    return this.#first()?.atMs;
  }

  /** At most `max` names that are due at `nowMs`. They stay until they get another date. */
  due(nowMs: number, max: number): string[] {
    const taken: Entry[] = [];
    for (let entry = this.#first(); entry !== undefined && entry.atMs <= nowMs && taken.length < max; entry = this.#first()) {
      taken.push(entry);
      this.#heap.pop();
    }
    for (const entry of taken) this.#heap.push(entry);
    return taken.map(({ name }) => name);
  }

  #first(): Entry | undefined {
    for (;;) {
      const entry = this.#heap.peek();
      if (entry === undefined || this.#isCurrent(entry)) return entry;
      this.#heap.pop();
    }
  }
}
