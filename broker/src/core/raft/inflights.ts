/**
 * Flow control of a Raft leader for one follower: the append packets that are sent and not yet acknowledged, limited in number and in
 * bytes.
 */

/** A ring that grows up to its limit. */
export class Inflights {
  readonly #packetsMax: number;
  readonly #bytesMax: number;
  #lastIndexes: number[] = [];
  #sizes: number[] = [];
  #start = 0;
  #count = 0;
  #bytes = 0;

  constructor(packetsMax: number, bytesMax: number) {
    this.#packetsMax = packetsMax;
    this.#bytesMax = bytesMax;
  }

  get count(): number {
    return this.#count;
  }

  get isFull(): boolean {
    return this.#count >= this.#packetsMax || this.#bytes >= this.#bytesMax;
  }

  /** Notes a packet by the last index in it. */
  add(lastIndex: number, bytes: number): void {
    if (this.#count === this.#lastIndexes.length) this.#grow();
    const at = (this.#start + this.#count) % this.#lastIndexes.length;
    this.#lastIndexes[at] = lastIndex;
    this.#sizes[at] = bytes;
    this.#count++;
    this.#bytes += bytes;
  }

  /** Frees all packets whose entries have arrived. */
  freeUpTo(index: number): void {
    while (this.#count > 0 && (this.#lastIndexes[this.#start] as number) <= index) {
      this.#bytes -= this.#sizes[this.#start] as number;
      this.#start = (this.#start + 1) % this.#lastIndexes.length;
      this.#count--;
    }
  }

  clear(): void {
    this.#start = 0;
    this.#count = 0;
    this.#bytes = 0;
  }

  #grow(): void {
    const order = (from: readonly number[]): number[] => [...from.slice(this.#start), ...from.slice(0, this.#start)];
    const more = Math.max(4, this.#count);
    this.#lastIndexes = [...order(this.#lastIndexes), ...Array.from({ length: more }, () => 0)];
    this.#sizes = [...order(this.#sizes), ...Array.from({ length: more }, () => 0)];
    this.#start = 0;
  }
}
