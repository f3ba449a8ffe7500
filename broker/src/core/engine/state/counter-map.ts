/**
 * A hash map from integers (the engine's keys) to values: open addressing with linear probing and backward-shift deletion (Knuth, TAOCP
 * volume 3, section 6.4, algorithm R). A built-in Map rehashes again and again under steady insertions and deletions; this one allocates
 * only when it is resized.
 */

/** Slots at first; a power of two. */
const SLOTS_MIN = 16;
/** A map with more slots than this shrinks as soon as most are empty. Smaller ones wait for a call of {@link CounterMap.fit}. */
const SLOTS_KEPT = 1024;
/** Odd number near 2^32 / golden ratio. Its multiples spread counters with a steady distance evenly (Fibonacci hashing). */
const SPREAD = 0x9e3779b1 | 0;

/** NaN marks an empty slot, so `key !== key` tests for one. */
const EMPTY = Number.NaN;

/** Map whose keys are safe integers. */
export class CounterMap<V> {
  #keys = new Float64Array(SLOTS_MIN).fill(EMPTY);
  #values: (V | undefined)[] = blank(SLOTS_MIN);
  #mask = SLOTS_MIN - 1;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: number): V | undefined {
    const slot = this.#find(key);
    return slot < 0 ? undefined : this.#values[slot];
  }

  /** Returns the value that the key had before. */
  set(key: number, value: V): V | undefined {
    const known = this.#find(key);
    if (known >= 0) {
      const before = this.#values[known];
      this.#values[known] = value;
      return before;
    }
    // At most half full, so that a search meets an empty slot soon.
    if (this.#size * 2 > this.#mask) this.#resize((this.#mask + 1) * 2);
    this.#insert(key, value);
    this.#size++;
    return undefined;
  }

  /** Returns the value that the key had; undefined if there was none. */
  delete(key: number): V | undefined {
    let hole = this.#find(key);
    if (hole < 0) return undefined;
    const keys = this.#keys;
    const values = this.#values;
    const before = values[hole];
    for (let slot = (hole + 1) & this.#mask; ; slot = (slot + 1) & this.#mask) {
      const other = keys[slot] as number;
      if (other !== other) break;
      // An entry moves into the hole if the hole lies on its probe path.
      const distance = (slot - this.#home(other)) & this.#mask;
      if (distance < ((slot - hole) & this.#mask)) continue;
      keys[hole] = other;
      values[hole] = values[slot];
      hole = slot;
    }
    keys[hole] = EMPTY;
    values[hole] = undefined;
    this.#size--;
    if (this.#mask >= SLOTS_KEPT) this.fit();
    return before;
  }

  /** Gives back memory if most slots are empty. */
  fit(): void {
    if (this.#mask >= SLOTS_MIN * 8 && this.#size * 16 < this.#mask) this.#resize((this.#mask + 1) / 4);
  }

  /** Not in slot order: another map that is filled in that order would get all its keys in one long probe sequence. */
  *entries(): Generator<[number, V]> {
    const stride = this.#home(1) | 1;
    for (let index = 0; index <= this.#mask; index++) {
      const slot = Math.imul(index, stride) & this.#mask;
      const key = this.#keys[slot] as number;
      if (key === key) yield [key, this.#values[slot] as V];
    }
  }

  #home(key: number): number {
    return Math.imul(key, SPREAD) >>> Math.clz32(this.#mask);
  }

  #find(key: number): number {
    const keys = this.#keys;
    for (let slot = this.#home(key); ; slot = (slot + 1) & this.#mask) {
      const found = keys[slot] as number;
      if (found === key) return slot;
      if (found !== found) return -1;
    }
  }

  #insert(key: number, value: V): void {
    let slot = this.#home(key);
    while (this.#keys[slot] === this.#keys[slot]) slot = (slot + 1) & this.#mask;
    this.#keys[slot] = key;
    this.#values[slot] = value;
  }

  #resize(slots: number): void {
    const keys = this.#keys;
    const values = this.#values;
    this.#keys = new Float64Array(slots).fill(EMPTY);
    this.#values = blank(slots);
    this.#mask = slots - 1;
    for (let slot = 0; slot < keys.length; slot++) {
      const key = keys[slot] as number;
      if (key === key) this.#insert(key, values[slot] as V);
    }
  }
}

/** A list of empty slots. */
export function blank<V>(slots: number): (V | undefined)[] {
  return Array<V | undefined>(slots).fill(undefined);
}
