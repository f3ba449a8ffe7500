/**
 * Sizes V8's heap by what its collections cost. Left alone, V8 doubles the young generation whenever enough bytes have survived
 * in all, so any steady load ends at the largest size. And it lets the old generation grow to four times its live size.
 */
import { PerformanceObserver, performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/** Collections are costly when they take more than this part of the time in which the main thread works. */
const COLLECTION_SHARE_MAX = 0.08;
/** Working time from which that part is judged, in milliseconds. */
const WINDOW_MS = 1_000;
/** One long pause may be the machine's fault, so only this many costly windows in a row count. */
const COSTLY_WINDOWS_MIN = 2;
/** A smaller semi-space may always grow, in bytes. It is 4 MiB less what V8 keeps for itself. */
const SEMI_SPACE_BYTES_MIN = 3.5 * 1024 * 1024;
/** V8 halves a semi-space at least. Its usable bytes also vary a little between collections. */
const SHRUNK_SHARE_MAX = 0.75;
/** Growth of the old generation between two full collections, in percent of its live size. */
const OLD_GROWTH_PERCENT = { light: 50, heavy: 100 };

/** The main thread after a garbage collection. */
export interface Collection {
  readonly durationMs: number;
  /** How long the thread has worked since its start, with its collections. */
  readonly activeMs: number;
  readonly semiSpaceBytes: number;
}

/** What the next collections may do. */
export interface HeapGrowth {
  /** Factor for the size of the young generation; 1 keeps it. */
  readonly youngFactor: 1 | 2;
  readonly oldPercent: number;
}

/**
 * Keeps the heap small until its collections are costly. It may then grow until V8 shrinks the young generation, which it does
 * when the thread is nearly idle.
 */
export class HeapSizing {
  #semiSpaceBytes = 0;
  #sinceActiveMs = 0;
  #collectingMs = 0;
  #costlyWindows = 0;
  #isHeavy = false;

  collected({ durationMs, activeMs, semiSpaceBytes }: Collection): HeapGrowth {
    if (semiSpaceBytes < SHRUNK_SHARE_MAX * this.#semiSpaceBytes) this.#isHeavy = false;
    this.#semiSpaceBytes = semiSpaceBytes;
    this.#collectingMs += durationMs;
    if (activeMs - this.#sinceActiveMs >= WINDOW_MS) this.#endWindow(activeMs);
    if (this.#isHeavy) return { youngFactor: 2, oldPercent: OLD_GROWTH_PERCENT.heavy };
    return { youngFactor: semiSpaceBytes < SEMI_SPACE_BYTES_MIN ? 2 : 1, oldPercent: OLD_GROWTH_PERCENT.light };
  }

  #endWindow(activeMs: number): void {
    const isCostly = this.#collectingMs > COLLECTION_SHARE_MAX * (activeMs - this.#sinceActiveMs);
    this.#costlyWindows = isCostly ? this.#costlyWindows + 1 : 0;
    this.#isHeavy ||= this.#costlyWindows >= COSTLY_WINDOWS_MIN;
    this.#sinceActiveMs = activeMs;
    this.#collectingMs = 0;
  }
}

/**
 * Sizes the heaps of all threads by the collections of the main one, until the process ends. V8 reads the two flags only
 * when a collection sets the next limit, so they can change at any time.
 */
export function sizeHeapsByCost(): void {
  const sizing = new HeapSizing();
  const apply = (durationMs: number): void => {
    const activeMs = performance.eventLoopUtilization().active;
    const { youngFactor, oldPercent } = sizing.collected({ durationMs, activeMs, semiSpaceBytes: semiSpaceBytes() });
    // They are set even if they stay, because V8 raises the factor to 2 when a thread starts.
    setFlagsFromString(`--semi-space-growth-factor=${youngFactor} --heap-growing-percent=${oldPercent}`);
  };
  apply(0);
  new PerformanceObserver((list) => apply(list.getEntries().reduce((sum, { duration }) => sum + duration, 0))).observe({ type: 'gc' });
}

function semiSpaceBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space');
  return space === undefined ? 0 : space.space_used_size + space.space_available_size;
}
