/** Holds one value. It is a class because V8 would allocate a long-surviving object literal in the old generation (pretenuring). */
class Slot<V> {
  value: V | undefined;

  constructor(value: V) {
    this.value = value;
  }
}

/**
 * A map for what lives as long as one job.
 *
 * A long-lived `Map` of V8 leaves its former tables in the old generation, where they keep deleted values alive until the next
 * full collection. Here they keep only an empty slot. The broker's `TransientMap` renews its table only after 1,000 deletions,
 * which keeps too much when the values are as large as jobs.
 */
export class InFlight<K extends string | number, V> {
  readonly #slots = new Map<K, Slot<V>>();

  get size(): number {
    return this.#slots.size;
  }

  get(key: K): V | undefined {
    return this.#slots.get(key)?.value;
  }

  set(key: K, value: V): void {
    this.#slots.set(key, new Slot(value));
  }

  delete(key: K): void {
    const slot = this.#slots.get(key);
    if (slot === undefined) return;
    slot.value = undefined;
    this.#slots.delete(key);
  }

  /** The values as they are now, oldest first. */
  values(): readonly V[] {
    return Array.from(this.#slots.values(), ({ value }) => value as V);
  }
}
