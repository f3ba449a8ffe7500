/** Keys in ascending order. */

/** A sorted set that is small in memory, and fast when keys come at the end and go at the front. */
export class SortedKeys {
  readonly #keys: number[];
  /** The keys before this index are gone. */
  #start = 0;

  constructor(key: number) {
    this.#keys = [key];
  }

  get size(): number {
    return this.#keys.length - this.#start;
  }

  first(max: number): number[] {
    return this.#keys.slice(this.#start, this.#start + max);
  }

  add(key: number): void {
    const at = this.#placeOf(key);
    if (at === this.#keys.length) this.#keys.push(key);
    else if (this.#start === 0 || !this.#isNearFront(at)) this.#keys.splice(at, 0, key);
    else {
      this.#keys.copyWithin(this.#start - 1, this.#start, at);
      this.#start--;
      this.#keys[at - 1] = key;
    }
  }

  delete(key: number): void {
    const at = this.#placeOf(key);
    if (this.#keys[at] !== key) return;
    if (!this.#isNearFront(at)) return void this.#keys.splice(at, 1);
    this.#keys.copyWithin(this.#start + 1, this.#start, at);
    if (++this.#start <= this.size) return;
    this.#keys.splice(0, this.#start);
    this.#start = 0;
  }

  #isNearFront(at: number): boolean {
    return at - this.#start < this.#keys.length - at;
  }

  #placeOf(key: number): number {
    let [low, high] = [this.#start, this.#keys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#keys[middle] as number) < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
