/** For tests that short-lived objects are freed before they reach the old generation. */
import { setImmediate } from 'node:timers/promises';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

function collector(): (options?: { readonly type: 'minor' }) => void {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as () => void;
}

/** Whether nothing refers to an object, one turn of the event loop after its use. */
export async function isFreedAfter(use: (object: Record<string, never>) => unknown): Promise<boolean> {
  // A function of its own, because this one would keep the object while it waits.
  const used = await (async () => {
    const object = {};
    await use(object);
    return new WeakRef(object);
  })();
  await setImmediate();
  collector()();
  return used.deref() === undefined;
}

function oldBytes(): number {
  return getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space')?.space_used_size ?? 0;
}

/** Watches the old generation. What is alive when the watch begins is moved there, and does not count. */
export class OldGeneration {
  /** The most that it has grown by, after any {@link collectYoung}. */
  grownBytes = 0;
  readonly #collect = collector();
  readonly #startBytes: number;

  constructor() {
    this.#collect();
    this.#collect();
    this.#startBytes = oldBytes();
  }

  collectYoung(): void {
    this.#collect({ type: 'minor' });
    this.grownBytes = Math.max(this.grownBytes, oldBytes() - this.#startBytes);
  }
}
