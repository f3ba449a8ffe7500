/** For tests that short-lived objects are freed by young garbage collections. */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

function oldBytes(): number {
  return getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space')?.space_used_size ?? 0;
}

/** Watches the old generation. What is alive when the watch begins is moved there, and does not count. */
export class OldGeneration {
  /** The most that it has grown by, after any {@link collectYoung}. */
  grownBytes = 0;
  readonly #collect: (options?: { readonly type: 'minor' }) => void;
  readonly #startBytes: number;

  constructor() {
    setFlagsFromString('--expose-gc');
    this.#collect = runInNewContext('gc') as () => void;
    this.#collect();
    this.#collect();
    this.#startBytes = oldBytes();
  }

  collectYoung(): void {
    this.#collect({ type: 'minor' });
    this.grownBytes = Math.max(this.grownBytes, oldBytes() - this.#startBytes);
  }
}
