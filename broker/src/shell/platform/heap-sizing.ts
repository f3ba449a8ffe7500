/**
 * Sizes V8's heap by what its collections cost. Left alone, V8 doubles the young generation whenever enough bytes have survived
 * in all, so any steady load ends at the largest size. And it lets the old generation grow to four times its live size.
 */
import { PerformanceObserver, performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/** One size of the heap. */
interface HeapStep {
  /** The young generation grows until a semi-space has so many MiB. */
  readonly semiSpaceMib: number;
  /** Growth of the old generation between two full collections, in percent of its live size. */
  readonly oldPercent: number;
  /** The next step follows when collections take more than this part of the time in which the main thread works. */
  readonly collectionShareMax: number;
}

const SMALLEST: HeapStep = { semiSpaceMib: 4, oldPercent: 50, collectionShareMax: 0.08 };
const LARGEST: HeapStep = { semiSpaceMib: Number.POSITIVE_INFINITY, oldPercent: 100, collectionShareMax: Number.POSITIVE_INFINITY };

/** Where most objects die young, a larger young generation makes collections much cheaper. */
export const DIRECT_GROWTH: readonly HeapStep[] = [SMALLEST, LARGEST];
/** In a cluster, the largest young generation saves little time for its memory, so it comes last. */
export const GRADUAL_GROWTH: readonly HeapStep[] = [
  SMALLEST,
  { semiSpaceMib: 8, oldPercent: 50, collectionShareMax: 0.08 },
  { semiSpaceMib: 8, oldPercent: 100, collectionShareMax: 0.14 },
  LARGEST,
];

/** In a small container, the largest young generation alone would take a third of the memory. */
export const LITTLE_GROWTH: readonly HeapStep[] = [{ semiSpaceMib: 8, oldPercent: 30, collectionShareMax: Number.POSITIVE_INFINITY }];

/** Working time from which the cost of collections is judged, in milliseconds. */
const WINDOW_MS = 1_000;
/** One long pause may be the machine's fault, so only this many costly windows in a row count. */
const COSTLY_WINDOWS_MIN = 2;
/** V8 halves or doubles a semi-space. Its usable bytes are a little below its size, and vary between collections. */
const SMALLER_SHARE_MAX = 0.75;
/** How often the flags are set while a thread starts, in milliseconds. */
const THREAD_START_INTERVAL_MS = 1;
const MIB = 1024 * 1024;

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
 * Keeps the heap small until its collections are costly. It then grows step by step, until V8 shrinks the young generation, which
 * it does when the thread is nearly idle.
 */
export class HeapSizing {
  readonly #steps: readonly HeapStep[];
  #semiSpaceBytes = 0;
  #sinceActiveMs = 0;
  #collectingMs = 0;
  #costlyWindows = 0;
  #stepIndex = 0;

  constructor(steps: readonly HeapStep[]) {
    this.#steps = steps;
  }

  collected({ durationMs, activeMs, semiSpaceBytes }: Collection): HeapGrowth {
    if (semiSpaceBytes < SMALLER_SHARE_MAX * this.#semiSpaceBytes) this.#stepIndex = 0;
    this.#semiSpaceBytes = semiSpaceBytes;
    this.#collectingMs += durationMs;
    if (activeMs - this.#sinceActiveMs >= WINDOW_MS) this.#endWindow(activeMs);
    const { semiSpaceMib, oldPercent } = this.#step;
    return { youngFactor: semiSpaceBytes < SMALLER_SHARE_MAX * semiSpaceMib * MIB ? 2 : 1, oldPercent };
  }

  get #step(): HeapStep {
    return this.#steps[this.#stepIndex] ?? LARGEST;
  }

  #endWindow(activeMs: number): void {
    const isCostly = this.#collectingMs > this.#step.collectionShareMax * (activeMs - this.#sinceActiveMs);
    this.#costlyWindows = isCostly ? this.#costlyWindows + 1 : 0;
    if (this.#costlyWindows >= COSTLY_WINDOWS_MIN) {
      this.#stepIndex++;
      this.#costlyWindows = 0;
    }
    this.#sinceActiveMs = activeMs;
    this.#collectingMs = 0;
  }
}

/**
 * Sizes the heaps of all threads by the collections of the main one, until the process ends. V8 reads the two flags only
 * when a collection sets the next limit, so they can change at any time.
 */
export function sizeHeapsByCost(steps: readonly HeapStep[]): void {
  const sizing = new HeapSizing(steps);
  const apply = (durationMs: number): void => {
    const activeMs = performance.eventLoopUtilization().active;
    const { youngFactor, oldPercent } = sizing.collected({ durationMs, activeMs, semiSpaceBytes: semiSpaceBytes() });
    setFlagsFromString(`--semi-space-growth-factor=${youngFactor} --heap-growing-percent=${oldPercent}`);
  };
  apply(0);
  new PerformanceObserver((list) => apply(list.getEntries().reduce((sum, { duration }) => sum + duration, 0))).observe({ type: 'gc' });
  // V8 raises the factor to 2 at some moment of a thread's start, and the next collection would use it.
  process.on('worker', (thread) => {
    const timer = setInterval(apply, THREAD_START_INTERVAL_MS, 0).unref();
    const started = (): void => {
      clearInterval(timer);
      apply(0);
    };
    thread.once('online', started).once('exit', started);
  });
}

function semiSpaceBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space');
  return space === undefined ? 0 : space.space_used_size + space.space_available_size;
}
