/**
 * A map for what comes and goes all the time, such as open calls.
 *
 * The maps of V8 cost much there. When a map has no room left, it gets a new table, and the old table points to
 * the new one, for the sake of iterators. Once one of them is in the old generation, the chain keeps all later
 * tables alive until the next full garbage collection, with every entry that was deleted meanwhile. So each
 * short-lived object is copied twice, by several threads. Seen on Node 20.
 */

/** Deleted entries after which the map is made anew, besides as many as it has. */
const DELETED_MAX = 1_000;

/** Has entries in the order in which they were added. A key must not be changed while it is in the map. */
export class TransientMap<K, V> {
  #entries = new Map<K, V>();
  #deleted = 0;

  get size(): number {
    return this.#entries.size;
  }

  get(key: K): V | undefined {
    return this.#entries.get(key);
  }

  set(key: K, value: V): void {
    this.#entries.set(key, value);
  }

  delete(key: K): void {
    if (!this.#entries.delete(key) || ++this.#deleted < DELETED_MAX + this.#entries.size) return;
    // A copy has a table of its own, to which no older one points.
    this.#entries = new Map(this.#entries);
    this.#deleted = 0;
  }

  /** All entries as they are now. The map may change while the caller goes through them. */
  entries(): readonly (readonly [K, V])[] {
    return [...this.#entries];
  }
}
