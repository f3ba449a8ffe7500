/**
 * Gives unused memory back when the process nears its limit. The memory budget bounds what a broker uses, but neither the allocator
 * nor V8 knows the limit of the whole process. A process with room only trims the allocator at each new peak.
 */
import { getHeapStatistics } from 'node:v8';
import { isProblem } from '../../core/protocol/problem.ts';
import { openAllocator } from './allocator.ts';
import { collectGarbage } from './collect-garbage.ts';
import type { Logger } from './logger.ts';
import type { Timers } from './timers.ts';

/** Shares of the limit from which the allocator is trimmed, and from which dead buffers are collected. */
const TRIMMED_FROM = 1 / 2;
const COLLECTED_FROM = 3 / 4;
/** A process that keeps this share after a trim warns, and again only after it was below {@link COLLECTED_FROM}. */
const WARNED_FROM = 0.9;
const NEAR_LIMIT =
  "the process is near its memory limit, and may be killed. Each partition's store takes up to 64 MiB beside the memory budget: raise the container's memory and --max-old-space-size, or spread the partitions over more brokers";
/** A trim or a collection is repeated only after a growth by this share of the limit, so memory that is really in use causes no work. */
const GROWTH_MIN = 1 / 24;
/**
 * A process with room trims when it is so much larger than ever before, which happens only a few times in its life. V8's compilers
 * alone leave up to 90 MiB of free memory in the arenas when the first load arrives.
 */
const PEAK_FACTOR = 1.2;
/** Time between two looks, in milliseconds. */
const POLL_MS = { withRoom: 1_000, nearLimit: 50 };

export interface ProcessMemory {
  residentBytes(): number;
  /** Of the main thread's buffers, dead or alive. V8 lets them grow by 64 MiB between two full collections. */
  bufferBytes(): number;
  readonly collectGarbage: typeof collectGarbage;
  readonly openAllocator: typeof openAllocator;
}

const ownMemory: ProcessMemory = {
  residentBytes() {
    try {
      return process.memoryUsage.rss();
    } catch {
      // It needs a free file descriptor.
      return 0;
    }
  },
  bufferBytes: () => getHeapStatistics().external_memory,
  collectGarbage,
  openAllocator,
};

/** Runs until the process ends, and does not keep it alive. */
export function reclaimMemory(limitBytes: number, timers: Pick<Timers, 'schedule'>, log: Logger, memory = ownMemory): void {
  const [resident, buffers] = [new Growth(GROWTH_MIN * limitBytes), new Growth(GROWTH_MIN * limitBytes)];
  let allocator: ReturnType<typeof openAllocator>;
  let isTight = false;
  let hasWarned = false;
  let peakBytes = 0;
  const trimAtPeak = (bytes: number): void => {
    peakBytes ||= bytes;
    if (bytes <= PEAK_FACTOR * peakBytes) return;
    peakBytes = bytes;
    allocator ??= memory.openAllocator();
    if (!isProblem(allocator)) allocator?.trim();
  };
  const trim = (): void => {
    allocator ??= memory.openAllocator();
    if (!isTight) {
      isTight = true;
      if (isProblem(allocator)) log.warn({ limitBytes }, allocator.problem);
      else allocator?.tighten();
    }
    if (!isProblem(allocator)) allocator?.trim();
    const residentBytes = memory.residentBytes();
    resident.beginAt(residentBytes);
    if (hasWarned || residentBytes < WARNED_FROM * limitBytes) return;
    hasWarned = true;
    log.warn({ residentBytes, limitBytes }, NEAR_LIMIT);
  };
  const look = (): boolean => {
    const bytes = memory.residentBytes();
    if (bytes < COLLECTED_FROM * limitBytes) hasWarned = false;
    if (bytes < TRIMMED_FROM * limitBytes) {
      trimAtPeak(bytes);
      return false;
    }
    const collects = buffers.isLarge(memory.bufferBytes()) && bytes >= COLLECTED_FROM * limitBytes;
    if (collects) {
      memory.collectGarbage();
      buffers.beginAt(memory.bufferBytes());
      // Another thread frees the buffers, so the next look trims.
      resident.beginAt(0);
    } else if (resident.isLarge(bytes)) trim();
    return true;
  };
  const lookLater = (isNearLimit: boolean): void => {
    timers.schedule(isNearLimit ? POLL_MS.nearLimit : POLL_MS.withRoom, () => lookLater(look()));
  };
  lookLater(false);
}

/** How far a size has risen above its lowest value. */
class Growth {
  readonly #largeBytes: number;
  #lowestBytes = 0;

  constructor(largeBytes: number) {
    this.#largeBytes = largeBytes;
  }

  isLarge(bytes: number): boolean {
    this.#lowestBytes = Math.min(this.#lowestBytes, bytes);
    return bytes - this.#lowestBytes >= this.#largeBytes;
  }

  beginAt(bytes: number): void {
    this.#lowestBytes = bytes;
  }
}
